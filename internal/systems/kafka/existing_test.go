package kafka

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/codec"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestSecretsAreNoFlags(t *testing.T) {
	for property, refused := range map[string]bool{
		"sasl.password=x": true, "sasl.jaas.config=x": true, "ssl.key.pem=x": true, "ssl.keystore.key=x": true, "sasl.oauthbearer.client.secret=x": true,
		"ssl.key.pem = x": true, "sasl.username=x": false, "ssl.key.location=x": false, "ssl.ca.location=x": false,
	} {
		k := NewExisting()
		k.bootstrap, k.properties = []string{"broker1:9092"}, systems.Repeated{"security.protocol=SSL", property}
		if err := k.Check(systems.Connected); strings.Contains(fmt.Sprint(err), "other users can see flags") != refused {
			t.Errorf("%s: %v", property, err)
		}
	}
}

func TestWhichErrorsMayFollowAnAppend(t *testing.T) {
	for err, unknown := range map[*kerr.Error]bool{
		kerr.NotEnoughReplicasAfterAppend: true, kerr.KafkaStorageError: true, kerr.UnknownServerError: true, kerr.NotLeaderForPartition: true,
		kerr.RequestTimedOut: true, kerr.NotEnoughReplicas: false, kerr.TopicAuthorizationFailed: false,
	} {
		if codec.Code(err.Code).Unknown() != unknown {
			t.Errorf("%s: want unknown to be %v", err.Message, unknown)
		}
	}
}

func TestForeignBrokers(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	for _, mode := range []Mode{KRaft, ZooKeeper} {
		t.Run(string(mode), func(t *testing.T) {
			if _, err := Find(t.Context(), mode, "", ""); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			c, err := Launch(ctx, Options{Mode: mode, Dir: t.TempDir(), Brokers: 2, Controllers: 1, Partitions: 1, SessionTimeout: 18 * time.Second})
			must(t, err)
			defer func() { must(t, c.Close()) }()
			k := NewExisting()
			k.bootstrap = []string{c.ClientAddr("b2")}
			foreign, err := k.Start(ctx, systems.Connected, "", systems.Needs{})
			must(t, err)
			sendAndPoll(ctx, t, foreign)
			moveAndAsk(ctx, t, foreign.(*existing))
			copyATopic(ctx, t, c)
			inheritAndRemove(ctx, t, c)
		})
	}
}

// inheritAndRemove changes the defaults of a cluster, creates topics with and without flags, and
// removes them by name.
func inheritAndRemove(ctx context.Context, t *testing.T, c *Cluster) {
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
		{Name: minInSyncSetting, Value: new("2")}, {Name: uncleanElectionSetting, Value: new("true")},
	}}}
	_, err := c.request(ctx, q)
	must(t, err)
	given, tries := NewExisting(), 0
	given.MinInSync, given.UncleanElection = 1, "false"
	for k, want := range map[*Existing]string{
		NewExisting(): "replicas=2 (from the cluster) and unclean.leader.election.enable=true (from the cluster) " + uncleanAdvice + "] ordered-lag",
		given:         "replicas=1 (set by this run) and unclean.leader.election.enable=false (set by this run)] exactly-once",
	} {
		k.bootstrap = []string{c.ClientAddr("b1")}
		must(t, systems.Await(ctx, c, "all nodes to know the defaults", func() error {
			running, err := k.Start(ctx, systems.Connected, "", systems.Needs{})
			must(t, err)
			tries++
			e, run := running.(*existing), fmt.Sprint("inherited", tries)
			_, err = e.Topic(ctx, run, 1, false)
			must(t, err)
			must(t, e.topic.Close())
			if found, err := e.RemoveData(ctx, run); !found || err != nil {
				t.Errorf("removing %s: %v, %v", e.DataOf(run), found, err)
			}
			if got := fmt.Sprint(e.Remarks(), " ", k.Describe().Workloads[0].Paths[0].Promise); !strings.HasSuffix(got, want) {
				return fmt.Errorf("%s, want %s", got, want)
			}
			return nil
		}))
	}
}
