package migrationtest

import (
	"fmt"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kadm"
)

// user is a login of a secure cluster.
type user struct {
	name, password string
}

// The users of brokers and controllers, who log in with SASL PLAIN.
var (
	// superUser may do everything. The nodes use it among themselves too.
	superUser = user{"admin", "admin-login-7f3a91"}
	// watcherUser has Describe on all topics and ClusterAction on the cluster, and nothing else.
	watcherUser = user{"watcher", "watcher-login-c52e08"}
	// limitedUser has only Describe on the topic orders.
	limitedUser = user{"limited", "limited-login-49bd66"}
)

// The users of ZooKeeper, who log in with SASL DIGEST-MD5.
var (
	// kafkaZooKeeperUser owns Kafka's znodes.
	kafkaZooKeeperUser = user{"kafka", "kafka-zookeeper-login-e81c24"}
	// otherZooKeeperUser can read only what Kafka opens to everyone, which excludes the configs of
	// users and brokers.
	otherZooKeeperUser = user{"reader", "reader-zookeeper-login-0a67df"}
)

// passwordEncoderSecret is the key with which Kafka encrypts password configs in ZooKeeper.
const passwordEncoderSecret = "encoder-secret-b3940e"

// securityProperties returns the settings that brokers and controllers have in a secure cluster.
func securityProperties() properties {
	return properties{
		"listener.security.protocol.map":       "CONTROLLER:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CLIENT:SASL_PLAINTEXT",
		"sasl.enabled.mechanisms":              "PLAIN",
		"sasl.mechanism.inter.broker.protocol": "PLAIN",
		"sasl.mechanism.controller.protocol":   "PLAIN",
		"super.users":                          "User:" + superUser.name,
		"allow.everyone.if.no.acl.found":       "false",
		"zookeeper.set.acl":                    "true",
		"password.encoder.secret":              passwordEncoderSecret,
	}
}

// securityArguments writes a node's JAAS file, and returns the arguments that Java needs in a secure cluster.
func (c *cluster) securityArguments(n *node) []string {
	c.t.Helper()
	const (
		digestModule = "org.apache.zookeeper.server.auth.DigestLoginModule required"
		plainModule  = "org.apache.kafka.common.security.plain.PlainLoginModule required"
	)
	var jaas string
	var arguments []string
	if n == c.zooKeeperServer {
		jaas = fmt.Sprintf("Server { %s%s; };\n", digestModule, jaasAccounts(kafkaZooKeeperUser, otherZooKeeperUser))
		arguments = []string{
			"-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
			"-Dzookeeper.sessionRequireClientSASLAuth=true",
		}
	} else {
		jaas = fmt.Sprintf("Client { %s%s; };\n", digestModule, jaasLogin(kafkaZooKeeperUser))
		jaas += fmt.Sprintf("KafkaServer { %s%s%s; };\n", plainModule, jaasLogin(superUser), jaasAccounts(superUser, watcherUser, limitedUser))
	}
	jaasPath := c.writeFile(filepath.Join(n.dir, "jaas.conf"), jaas)
	return append(arguments, "-Djava.security.auth.login.config="+jaasPath)
}

// jaasLogin returns the options of a login module that logs in as a user.
func jaasLogin(u user) string {
	return fmt.Sprintf(" username=%q password=%q", u.name, u.password)
}

// jaasAccounts returns the options of a login module that accepts some users.
func jaasAccounts(users ...user) string {
	var accounts string
	for _, u := range users {
		accounts += fmt.Sprintf(" user_%s=%q", u.name, u.password)
	}
	return accounts
}

// grantRights creates the ACLs of watcherUser and limitedUser.
func (c *cluster) grantRights() {
	c.t.Helper()
	c.createACLs(allow(watcherUser.name, kadm.OpDescribe).Topics("*"))
	c.createACLs(allow(watcherUser.name, kadm.OpClusterAction).Clusters())
	c.createACLs(allow(limitedUser.name, kadm.OpDescribe).Topics("orders"))
}

// clientProperties writes a client.properties that logs in to Kafka as a user, and returns its path.
func (c *cluster) clientProperties(u user) string {
	c.t.Helper()
	settings := properties{
		"security.protocol": "SASL_PLAINTEXT",
		"sasl.mechanism":    "PLAIN",
		"sasl.jaas.config":  "org.apache.kafka.common.security.plain.PlainLoginModule required" + jaasLogin(u) + ";",
	}
	return c.writeFile(filepath.Join(c.dir, "clients", u.name, "client.properties"), settings.String())
}
