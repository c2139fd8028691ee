package migrationtest

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/stalemate-io/stalemate/cmd/internal/notify"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// Kafka 3.9 does not list fenced brokers. So a watch that starts after a broker was cut off cannot find it, which is the
// hardest case for a restart.
func TestServiceOnCall(t *testing.T) {
	t.Setenv("KAFKA_KRAFT_VERSION", "3.9.2")
	c := startKRaft(t, 1)
	c.createPartition("contested", 3, 1, 2)
	s := c.startService("--addr=" + c.broker(1).address)
	s.awaitMetric(`answer="holds"} 1`)
	s.awaitAlerts()

	// One deposed leader gives one event and one page, also after the comparison has confirmed its effects.
	const page = "KafkaDefect broker-3"
	heal := cut(c.broker(3).toControllers...)
	c.awaitUnlisted(3)
	c.produce(c.broker(3), "contested", kgo.LeaderAck(), 1)
	c.await("the comparison to confirm the deposed leader", func(ctx context.Context) error {
		return errUnlessBodyHas(ctx, s.prometheus+"/api/v1/query?query="+url.QueryEscape(`stalemate_kafka_metadata_differences{field="acting-leader"} > 0`), `"value"`)
	})
	s.awaitMetric(kafkameta.DeposedLeaderExplanation)
	event := s.awaitEvents("alarm broker-3")[0]
	if !slices.Equal(event.Nodes, []string{"broker 3"}) || event.Remedy != kafkameta.NoSafeRemedy {
		t.Errorf("the event is %+v", event)
	}
	first := s.awaitAlerts(page)[0]
	if first.Labels["severity"] != "page" || first.Labels["nodes"] != "broker 3" || first.Annotations["remedy"] != kafkameta.NoSafeRemedy {
		t.Errorf("the alert is %+v", first)
	}

	// After a restart, the watch admits that it cannot tell, and the page goes on.
	s.restart()
	if event := s.awaitEvents("unknown state")[0]; !strings.Contains(event.Text, "broker 3 was not asked") {
		t.Errorf("the event is %+v", event)
	}
	s.awaitMetric(`answer="undecided"} 1`)
	s.awaitMetric(fmt.Sprintf(`comparison_complete{cluster=%q} 0`, kraftClusterID))
	s.awaitAlerts(page, "KafkaUndecided state")

	// It also starts while all brokers are down.
	for _, b := range c.brokers {
		c.kill(b.node)
	}
	watchOnce(t, unusable, c.addrFlag())
	s.restart()
	s.awaitEvents("unknown state")
	s.awaitMetric(`verdict{cluster="",answer="undecided"} 1`)
	c.await("/healthz", func(ctx context.Context) error { return errUnlessBodyHas(ctx, s.address+"/healthz", "ok") })
	if last := s.awaitAlerts(page, "KafkaNeverReached ", "KafkaUndecided state")[0]; !last.ActiveAt.Equal(first.ActiveAt) {
		t.Errorf("the page ended in between: it began at %v, and again at %v", first.ActiveAt, last.ActiveAt)
	}

	// The alerts end once the watch has seen a healthy cluster. KafkaNeverReached lingers for some minutes.
	heal()
	c.startAllBrokers()
	c.awaitFullISRs()
	s.awaitMetric(`answer="holds"} 1`)
	s.awaitAlerts("KafkaNeverReached ")
	if events := s.events(); events[len(events)-1].Event != notify.Resolved {
		t.Errorf("the events are %+v", events)
	}
	s.stop()
}

func TestServiceOutlastsZooKeeperButNotWrongFlags(t *testing.T) {
	c := start(t, options{})
	wrongChroot := []string{c.zooKeeperFlag() + "/wrong"}
	refusedLogin := []string{"-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.mechanism=PLAIN", "-X", "sasl.username=a", "-X", "sasl.password=b"}
	for _, flags := range [][]string{wrongChroot, refusedLogin} {
		command := watchCommand(t, append(flags, c.addrFlag())...)
		printed, _ := command.CombinedOutput()
		t.Logf("%s", printed)
		if command.ProcessState.ExitCode() != unusable {
			t.Errorf("with %q, the watch ended with %v", flags, command.ProcessState)
		}
	}
	c.stopZooKeeper()
	s := c.startService(c.addrFlag(), c.zooKeeperFlag())
	s.awaitEvents("unknown state")
	c.startZooKeeper()
	s.awaitMetric(`answer="holds"} 1`)
	s.awaitEvents("unknown state", "resolved state")
	s.stop()
}

func TestServiceOutlastsTheController(t *testing.T) {
	c := startKRaft(t, 1)
	c.stopController(c.controllers[0].id)
	s := c.startService(c.addrFlag(), c.firstControllerFlag())
	s.awaitEvents("alarm no-active-controller")
	s.awaitAlerts("KafkaDefect no-active-controller")
	c.startController(c.controllers[0].id)
	s.awaitMetric(`answer="holds"} 1`)
	s.awaitEvents("alarm no-active-controller", "resolved no-active-controller")
	s.awaitAlerts()
	s.stop()
}
