# Do two instances of an application ever act as leader at once? See docs/own-system.md#test-an-election.
name: my-election

# zookeeper or etcd. stalemate starts it, and ${store} has the addresses of its servers.
store: etcd

# Replace this command with your application's. ${node} is the name of the instance.
instances: 3
command: python3 scheduler.py ${node} ${store}

# Regular expressions for what an instance prints. works is optional, and so is its group, the fencing token.
leads: became leader
resigns: lost leadership
works: ran a job with token (\d+)

# The first four are the default. expire-standbys tests the instances that wait for the lead.
faults: [isolate-leader, pause-leader, kill-leader, kill-store-leader, expire-standbys]
