import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.framework.state.SessionConnectionStateErrorPolicy;
import org.apache.curator.retry.ExponentialBackoffRetry;

/** Runs a job ten times a second while it holds a LeaderLatch. Arguments: ZooKeeper's servers, and perhaps -unsafe. */
public class Scheduler {
    public static void main(String[] args) throws Exception {
        var builder = CuratorFrameworkFactory.builder().connectString(args[0]).retryPolicy(new ExponentialBackoffRetry(1000, 3));
        if (args.length > 1 && args[1].equals("-unsafe")) {
            // Keep the lead when the connection is suspended, and give it up only when the session is taken for lost.
            builder.connectionStateErrorPolicy(new SessionConnectionStateErrorPolicy());
        }
        var client = builder.build();
        client.start();

        var latch = new LeaderLatch(client, "/scheduler");
        latch.addListener(new LeaderLatchListener() {
            public void isLeader() { log("became leader"); }
            public void notLeader() { log("lost leadership"); }
        });
        latch.start();
        while (true) {
            if (latch.hasLeadership()) {
                log("ran a job");
            }
            Thread.sleep(100);
        }
    }

    static void log(String text) {
        System.out.println(java.time.LocalTime.now() + " " + text);
    }
}
