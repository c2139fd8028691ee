package migrationtest

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"
)

// properties are the settings of a node or a client.
type properties map[string]string

// String returns the text of a Java properties file.
func (p properties) String() string {
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(p)) {
		fmt.Fprintf(&text, "%s=%s\n", key, p[key])
	}
	return text.String()
}

const (
	migrationFlag      = "zookeeper.metadata.migration.enable"
	aclAuthorizer      = "kafka.security.authorizer.AclAuthorizer"
	standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
)

// zooKeeperSessionTimeout lets brokers and controllers keep their sessions on a busy machine.
const zooKeeperSessionTimeout = 30 * time.Second

func (c *cluster) zooKeeperProperties() properties {
	c.t.Helper()
	host, port, err := net.SplitHostPort(c.zooKeeperAddress())
	c.must("split the address of ZooKeeper", err)
	return properties{
		"clientPortAddress":      host,
		"clientPort":             port,
		"dataDir":                c.zooKeeperServer.dataDir(),
		"tickTime":               "2000",
		"maxSessionTimeout":      "120000",
		"maxClientCnxns":         "0", // all clients have the same address
		"admin.enableServer":     "false",
		"4lw.commands.whitelist": "*",
		"preAllocSize":           "4096", // in KiB; the default makes a kept folder 64 MiB larger

		// ZooKeeper runs as a quorum of one. A standalone server of 3.8.4 accepts connections before it
		// has loaded its data, and then neither answers nor closes them, so reconnecting clients hang.
		"standaloneEnabled": "false",
		"server.1":          c.zooKeeperPeerAddress,
		"initLimit":         "30",
		"syncLimit":         "15",
	}
}

// commonProperties returns the settings of every broker and controller, in every phase.
func (c *cluster) commonProperties(n *node) properties {
	p := properties{
		"log.dirs":                       n.dataDir(),
		"inter.broker.listener.name":     "INTERNAL",
		"listener.security.protocol.map": "CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,CLIENT:PLAINTEXT",
		"super.users":                    "User:ANONYMOUS",

		"num.network.threads": "1",
		"num.io.threads":      "4",
		"background.threads":  "2",
		"log.cleaner.enable":  "false",

		// Metadata should change only when a test changes it or restarts a node.
		"auto.create.topics.enable":    "false",
		"auto.leader.rebalance.enable": "false",
		"offsets.topic.num.partitions": "1",

		// On a busy machine, a node may get no CPU for seconds. That must not count as a failure.
		"broker.session.timeout.ms":              "20000",
		"broker.heartbeat.interval.ms":           "1000",
		"initial.broker.registration.timeout.ms": "180000",
	}
	if c.options.Secure {
		maps.Copy(p, securityProperties())
	}
	return p
}

// zooKeeperClientProperties returns the settings of a node that connects to ZooKeeper at an address.
func (c *cluster) zooKeeperClientProperties(address string) properties {
	return properties{
		"zookeeper.connect":               address + c.options.Chroot,
		"zookeeper.session.timeout.ms":    fmt.Sprint(zooKeeperSessionTimeout.Milliseconds()),
		"zookeeper.connection.timeout.ms": "120000",
	}
}

// quorumProperties returns the settings of a node that is in the KRaft quorum or follows it.
func (c *cluster) quorumProperties() properties {
	var voters []string
	for _, member := range c.controllers {
		voters = append(voters, fmt.Sprintf("%d@%s", member.id, member.address))
	}
	p := properties{
		"controller.listener.names": "CONTROLLER",
		// The defaults cause needless elections on a busy machine.
		"controller.quorum.fetch.timeout.ms":    "8000",
		"controller.quorum.request.timeout.ms":  "5000",
		"controller.quorum.election.timeout.ms": "2000",
	}
	if c.isKRaftOnly {
		p["controller.quorum.bootstrap.servers"] = byHostName(strings.Join(c.controllerAddresses(), ","))
	} else {
		p["controller.quorum.voters"] = strings.Join(voters, ",")
	}
	return p
}

func (c *cluster) brokerProperties(b *broker) properties {
	p := c.commonProperties(b.node)
	p["listeners"] = fmt.Sprintf("INTERNAL://%s,CLIENT://%s", b.internalAddress, b.address)
	if b.mode != zooKeeperMode {
		maps.Copy(p, c.quorumProperties())
	}
	if b.mode == kraftMode {
		p["process.roles"] = "broker"
		p["node.id"] = fmt.Sprint(b.id)
		p["authorizer.class.name"] = standardAuthorizer
		return p
	}
	maps.Copy(p, c.zooKeeperClientProperties(c.zooKeeperAddress()))
	p["broker.id"] = fmt.Sprint(b.id)
	p["inter.broker.protocol.version"] = "3.9"
	p["authorizer.class.name"] = aclAuthorizer
	if b.mode == migratingMode {
		p[migrationFlag] = "true"
	}
	return p
}

func (c *cluster) controllerProperties(member *controller) properties {
	p := c.commonProperties(member.node)
	maps.Copy(p, c.quorumProperties())
	p["process.roles"] = "controller"
	p["node.id"] = fmt.Sprint(member.id)
	p["listeners"] = "CONTROLLER://" + member.address
	p["authorizer.class.name"] = standardAuthorizer
	if !member.isFinalized {
		maps.Copy(p, c.zooKeeperClientProperties(c.zooKeeperProxy.address()))
		p[migrationFlag] = "true"
	}
	if c.options.EarlySnapshots {
		p["metadata.log.max.snapshot.interval.ms"] = "5000"
	}
	maps.Copy(p, c.options.ControllerProperties)
	return p
}
