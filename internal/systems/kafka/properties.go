package kafka

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
)

// The configuration that all nodes share: small, quiet, and without changes of
// leaders except by clients and faults.
const shared = `listener.security.protocol.map=CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,CLIENT:PLAINTEXT
num.network.threads=1
num.io.threads=2
num.replica.fetchers=1
background.threads=2
num.recovery.threads.per.data.dir=1
auto.create.topics.enable=false
auto.leader.rebalance.enable=false
unclean.leader.election.enable=false
offsets.topic.num.partitions=1
transaction.state.log.num.partitions=1
group.initial.rebalance.delay.ms=0
min.insync.replicas=1
log.cleaner.enable=false
`

// place is where a node listens and how it is reached.
type place struct {
	number   int    // Kafka's id
	home     string // the path of its folder, as the node sees it
	internal string // host:port at which it listens for nodes
	inside   string // host:port at which nodes reach it
	listen   string // host:port at which it listens for clients; brokers only
	client   string // host:port at which this process reaches it
	// firstDirectory is the id of the log folder with which a voter of a dynamic quorum begins.
	firstDirectory string
	// configFolder is the folder within home that has its configuration. It is empty before an upgrade.
	configFolder string
}

func (p place) data() string       { return filepath.Join(p.home, "data") }
func (p place) properties() string { return filepath.Join(p.home, p.configFolder, propertiesFile) }
func (p place) logging() string    { return filepath.Join(p.home, p.configFolder, loggingFile) }

// The files in a node's folder that configure it.
const (
	propertiesFile = "server.properties"
	loggingFile    = "log4j.properties"
	metaFile       = "data/meta.properties"
)

// brokerProperties returns a broker's configuration. store are the addresses of
// ZooKeeper, or those of the quorum as storeAddresses lists them.
func brokerProperties(o Options, p place, store []string) string {
	var b strings.Builder
	b.WriteString(shared)
	// Groups and transactions survive the same faults as the topic.
	fmt.Fprintf(&b, "offsets.topic.replication.factor=%[1]d\ntransaction.state.log.replication.factor=%[1]d\ntransaction.state.log.min.isr=%[2]d\n", o.Replicas, min(2, o.Replicas))
	fmt.Fprintf(&b, "listeners=INTERNAL://%s,CLIENT://%s\n", p.internal, p.listen)
	fmt.Fprintf(&b, "advertised.listeners=INTERNAL://%s,CLIENT://%s\n", p.inside, p.client)
	fmt.Fprintf(&b, "inter.broker.listener.name=INTERNAL\nlog.dirs=%s\n", p.data())
	session := o.SessionTimeout.Milliseconds()
	// A follower is out of sync after the same silence after which a broker is dead.
	fmt.Fprintf(&b, "replica.lag.time.max.ms=%d\n", session)
	if o.Mode == ZooKeeper {
		fmt.Fprintf(&b, "broker.id=%d\nzookeeper.connect=%s\nzookeeper.session.timeout.ms=%d\nzookeeper.connection.timeout.ms=30000\nrequest.timeout.ms=%d\n",
			p.number, strings.Join(store, ","), session, o.PushTimeout.Milliseconds())
		return b.String() + o.Set.Lines("=")
	}
	fmt.Fprintf(&b, "process.roles=broker\nnode.id=%d\ncontroller.listener.names=CONTROLLER\n", p.number)
	fmt.Fprintf(&b, "broker.session.timeout.ms=%d\nbroker.heartbeat.interval.ms=%d\n", session, session/4)
	fmt.Fprintf(&b, "controller.socket.timeout.ms=%d\n", forwardingTimeout.Milliseconds())
	b.WriteString(quorum(o, store[:cmp.Or(o.BootstrapControllers, len(store))]))
	return b.String() + o.Set.Lines("=")
}

// controllerProperties returns the configuration of a controller of the quorum.
func controllerProperties(o Options, version string, p place, voters []string) string {
	var b strings.Builder
	b.WriteString(shared)
	fmt.Fprintf(&b, "process.roles=controller\nnode.id=%d\nlog.dirs=%s\n", p.number, p.data())
	// The leader of the quorum tells all nodes its advertised address (KIP-853), and that
	// must not bypass its proxy.
	fmt.Fprintf(&b, "listeners=CONTROLLER://%s\n", p.internal)
	if !newer("3.9", version) { // earlier controllers refuse the setting
		fmt.Fprintf(&b, "advertised.listeners=CONTROLLER://%s\n", p.inside)
	}
	b.WriteString("controller.listener.names=CONTROLLER\n")
	fmt.Fprintf(&b, "broker.session.timeout.ms=%d\n", o.SessionTimeout.Milliseconds())
	b.WriteString(quorum(o, voters))
	return b.String() + o.Set.Lines("=")
}

func quorum(o Options, controllers []string) string {
	key := "controller.quorum.voters"
	if o.DynamicQuorum {
		key = "controller.quorum.bootstrap.servers"
	}
	return fmt.Sprintf("%s=%s\ncontroller.quorum.election.timeout.ms=%d\ncontroller.quorum.fetch.timeout.ms=%d\n",
		key, strings.Join(controllers, ","), o.ElectionTimeout.Milliseconds(), o.FetchTimeout.Milliseconds())
}

// metaProperties marks a data folder as formatted for the cluster, as Kafka's
// storage tool does. If directory is empty, Kafka chooses the id of the folder.
func metaProperties(cluster string, number int, directory string) string {
	text := fmt.Sprintf("version=1\ncluster.id=%s\nnode.id=%d\n", cluster, number)
	if directory != "" {
		text += directoryIDKey + "=" + directory + "\n"
	}
	return text
}

const directoryIDKey = "directory.id"

// logging sends everything to the standard output, so that a node has a single log,
// which "stalemate check" reads too.
const (
	log4j1 = `log4j.rootLogger=INFO, stdout
log4j.appender.stdout=org.apache.log4j.ConsoleAppender
log4j.appender.stdout.layout=org.apache.log4j.PatternLayout
log4j.appender.stdout.layout.ConversionPattern=[%d] %p %m (%c)%n
log4j.logger.state.change.logger=TRACE
log4j.logger.org.apache.zookeeper=WARN
`
	log4j2 = `appender.out.type = Console
appender.out.name = out
appender.out.layout.type = PatternLayout
appender.out.layout.pattern = [%d] %p %m (%c)%n
rootLogger.level = INFO
rootLogger.appenderRef.out.ref = out
logger.state.name = state.change.logger
logger.state.level = TRACE
`
)

// javaArguments returns the arguments of a node, which follow those that
// Installation.command adds.
func javaArguments(o Options, in Installation, p place) []string {
	logging := "-Dlog4j.configuration=file:" + p.logging()
	if numbersOf(in.Version)[0] >= 4 {
		logging = "-Dlog4j2.configurationFile=" + p.logging()
	}
	return []string{
		fmt.Sprintf("-Xmx%dm", o.HeapMB),
		// Few cores for many nodes: what starts fastest disturbs least.
		"-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
		logging,
		"kafka.Kafka", p.properties(),
	}
}

// assignments spreads the partitions' replicas over the brokers.
func assignments(o Options) [][]int32 {
	out := make([][]int32, o.Partitions)
	for p := range out {
		out[p] = o.replicasFrom(int32(p) + 1)
	}
	return out
}
