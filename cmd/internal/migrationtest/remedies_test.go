package migrationtest

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// remedyCase is a cluster with the defect for which a remedy is meant.
type remedyCase struct {
	*cluster
	// With these flags, the watch prints the remedy and exits with exitCode.
	flags    []string
	exitCode int
}

// remedyCases has a case for each row of the table of remedies.
var remedyCases = map[kafkameta.Remedy]func(*testing.T) remedyCase{
	kafkameta.RestartToReloadACLs:  startWithARevokedACL,
	kafkameta.UnregisterBroker:     startWithALeftoverRegistration,
	kafkameta.DeleteIgnoredConfigs: startWithIgnoredConfigs,
}

func TestEveryRemedyHasACase(t *testing.T) {
	cases := slices.Sorted(maps.Keys(remedyCases))
	if !slices.Equal(cases, kafkameta.AllRemedies()) {
		t.Errorf("the remedies are %v, but there are cases for %v", kafkameta.AllRemedies(), cases)
	}
}

func TestRemediesWorkWhenFollowedToTheLetter(t *testing.T) {
	skipUnlessAskedFor(t)
	for remedy, startCase := range remedyCases {
		t.Run(string(remedy), func(t *testing.T) {
			c := startCase(t)
			printed := watchOnce(t, c.exitCode, append(c.flags, shortDelay)...).remedies()
			if len(printed) != 1 || !isTextOf(remedy, printed[0]) {
				t.Fatalf("the remedies are %q", printed)
			}
			before := c.readContents()
			stopGuard := c.guardSettings()
			c.follow(printed[0])
			expectCleanPass(t, c.flags...)
			stopGuard()
			c.expectContents(before)
		})
	}
}

func isTextOf(remedy kafkameta.Remedy, text string) bool {
	const anyValue = "VALUE"
	pattern := strings.ReplaceAll(regexp.QuoteMeta(remedy.Text(anyValue, anyValue)), anyValue, ".+")
	return regexp.MustCompile("^" + pattern + "$").MatchString(text)
}

var (
	restartText = regexp.MustCompile(`^Restart broker (\d+), with a controlled shutdown\.$`)
	commandText = regexp.MustCompile(`run: (.*)$`)
	// mainClasses has what Kafka's scripts run.
	mainClasses = map[string]string{"kafka-cluster.sh": clusterTool, "kafka-configs.sh": "kafka.admin.ConfigCommand"}
)

// follow does what the text of a remedy says, and nothing else.
func (c *cluster) follow(remedy string) {
	c.t.Helper()
	restart := restartText.FindStringSubmatch(remedy)
	command := commandText.FindStringSubmatch(remedy)
	switch {
	case restart != nil:
		id, err := strconv.ParseInt(restart[1], 10, 32)
		c.must("parse the broker's id", err)
		c.restartBroker(int32(id))
	case command != nil:
		for line := range strings.SplitSeq(command[1], " && ") {
			words := strings.Fields(line)
			c.runTool(mainClasses[words[0]], words[1:]...)
		}
	default:
		c.t.Fatalf("%q is neither a restart nor a command", remedy)
	}
}

// Broker 2 misses that an ACL is revoked, because Kafka deletes the notification while the broker is paused.
func startWithARevokedACL(t *testing.T) remedyCase {
	c := start(t, options{})
	c.fill(1, 2, 3)
	c.createPartition("unreplicated", 2)
	c.produce(c.broker(2), "unreplicated", kgo.AllISRAcks(), 10)
	revoked := allow("app", kadm.OpWrite).Topics("orders")
	c.createACLs(revoked)
	c.awaitOnAllBrokers("the ACL", func(ctx context.Context, b *broker) error { return b.errUnlessACLOf(ctx, "User:app", true) })

	c.must("pause broker 2", c.broker(2).process.Pause())
	deletion := kmsg.NewPtrDeleteACLsRequest()
	deletion.Filters = []kmsg.DeleteACLsRequestFilter{{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Principal: new("User:app"), Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	}}
	_, err := deletion.RequestWith(t.Context(), c.broker(1).direct)
	c.must("revoke the ACL", err)
	c.await("broker 3 to drop the ACL", func(ctx context.Context) error { return c.broker(3).errUnlessACLOf(ctx, "User:app", false) })
	notifications, _, err := c.zooKeeper.Children("/kafka-acl-changes")
	c.must("list the notifications", err)
	for _, name := range notifications {
		c.must("delete a notification", c.zooKeeper.Delete("/kafka-acl-changes/"+name, anyVersion))
	}
	c.must("resume broker 2", c.broker(2).process.Resume())
	return remedyCase{c, []string{c.addrFlag(), c.zooKeeperFlag()}, fail}
}

func (b *broker) errUnlessACLOf(ctx context.Context, principal string, shouldExist bool) error {
	acls, err := b.readACLs(ctx)
	exists := slices.ContainsFunc(acls, func(acl string) bool { return strings.Contains(acl, principal) })
	if err == nil && exists != shouldExist {
		err = fmt.Errorf("it has %q", acls)
	}
	return err
}

// Broker 3 is shut down for good, after its replicas have moved to the others.
func startWithALeftoverRegistration(t *testing.T) remedyCase {
	c := startKRaft(t, 1)
	c.fill(1, 2)
	c.moveReplicasOffBroker3()
	c.stopBroker(3)
	return remedyCase{c, c.viaBroker1(c.firstControllerFlag()), undecided}
}
