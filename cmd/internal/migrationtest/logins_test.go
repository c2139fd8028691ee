package migrationtest

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

func TestLoginsPermissionsAndSecrets(t *testing.T) {
	c := start(t, options{Secure: true})
	secrets := c.secrets()
	// watchAs runs a watch of all copies, and checks that it reveals no secret.
	watchAs := func(t *testing.T, wantCode int, inKafka, inZooKeeper user, more ...string) result {
		t.Helper()
		passwordFile := c.writeFile(filepath.Join(t.TempDir(), "password"), inZooKeeper.password)
		flags := c.allCopies("--command-config="+c.clientProperties(inKafka), "--user="+inZooKeeper.name, "--password-file="+passwordFile)
		r := watchOnce(t, wantCode, append(flags, more...)...)
		for _, secret := range secrets {
			if strings.Contains(r.printed, secret) {
				t.Errorf("the output has the secret %q", secret)
			}
		}
		return r
	}
	c.run("a login that may not check the controller passes only if that is accepted", func(t *testing.T) {
		flags := []string{c.addrFlag(), "--command-config=" + c.clientProperties(limitedUser)}
		watchOnce(t, undecided, flags...).expectText(t, "UNDECIDED: this user lacks the ACL Describe on the cluster", "the ACL DescribeConfigs on the cluster")
		watchOnce(t, pass, append(flags, "--allow=unchecked-controller,unchecked-zookeeper")...)
	})
	c.run("a controller could not decrypt the passwords", func(t *testing.T) {
		member := c.controllers[0]
		settings := c.controllerProperties(member)
		delete(settings, "password.encoder.secret")
		c.formatController(member, c.clusterID())
		c.launch(member.node, "kafka.Kafka", settings)
		c.awaitQuorum()
		watchAs(t, fail, superUser, kafkaZooKeeperUser).expectCauses(t, "controller 3000 lacks password.encoder.secret, but broker 1 has encrypted passwords")
		c.stopControllers()
	})
	c.startControllers()
	c.enterHybrid()
	secrets = append(secrets, c.secrets()...)
	c.run("the least permissions leave the next step open, and the result names the others", func(t *testing.T) {
		watchAs(t, undecided, watcherUser, kafkaZooKeeperUser).expectText(t, "the next step cannot be judged", "because this user lacks the ACL Read",
			"not checked: the ACLs and replicas on disk, because this user lacks the ACL Describe on the cluster",
			"not checked: the voters of the quorum, because the controllers' login lacks the ACL Describe", "the ACL DescribeConfigs")
	})
	c.run("three more permissions leave nothing out", func(t *testing.T) {
		c.createACLs(allow(watcherUser.name, kadm.OpDescribe).Clusters())
		c.createACLs(allow(watcherUser.name, kadm.OpRead).Topics("*"))
		c.createACLs(allow(watcherUser.name, kadm.OpDescribeConfigs).Clusters())
		c.awaitZooKeeperCaughtUp()
		r := watchAs(t, pass, watcherUser, kafkaZooKeeperUser)
		r.expectReservations(t)
		r.expectText(t, "what the brokers do: topic ids on disk, acting leaders, replicas on disk, in-sync replicas", "- broker configs, ACLs")
	})
	c.run("a missing permission is no pass and no alarm", func(t *testing.T) {
		watchAs(t, undecided, watcherUser, otherZooKeeperUser).expectText(t, "quotas were not compared: an ACL of ZooKeeper hides /config/users")
		watchAs(t, unusable, limitedUser, kafkaZooKeeperUser).expectText(t, "ClusterAction")
		forControllers := "--controller-config=" + c.clientProperties(watcherUser)
		watchAs(t, undecided, limitedUser, kafkaZooKeeperUser, forControllers, shortDelay).expectText(t, "may not describe", "events")
		watchAs(t, undecided, limitedUser, kafkaZooKeeperUser, forControllers, "--topics=^orders$").expectText(t, "leave out --topics")
		watchAs(t, unusable, watcherUser, user{kafkaZooKeeperUser.name, "wrong"}).expectText(t, "does not accept this user or password")
		watchOnce(t, unusable, c.addrFlag(), c.zooKeeperFlag(), "--command-config="+c.clientProperties(watcherUser)).expectText(t, "requires a login")
	})
	c.run("differences beside secrets", func(t *testing.T) {
		c.must("delete the broker's configs", c.zooKeeper.Delete("/config/brokers/1", anyVersion))
		c.must("delete the user's configs", c.zooKeeper.Delete("/config/users/"+scramUser.name, anyVersion))
		r := watchAs(t, fail, watcherUser, kafkaZooKeeperUser)
		r.expectDifference(t, difference{"broker-config", "", "divergent", []string{"ZooKeeper"}})
		r.expectDifference(t, difference{"quota", "", "divergent", []string{"ZooKeeper"}})
		r.expectText(t, passwordConfigName)
	})
}
