package migrationtest

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

// This is the newest Kafka, which has no ZooKeeper, and newer versions of the log's records.
func TestABrokerOfKRaftThatIsCutOffOnlyLags(t *testing.T) {
	skipUnlessAskedFor(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := kafka.Launch(t.Context(), kafka.Options{Mode: kafka.KRaft, Dir: runtest.Store(t)})
	must(err)
	defer func() { must(c.Close()) }()
	controllers := []string{"c1", "c2", "c3"}
	var addresses []string
	for _, name := range controllers {
		addresses = append(addresses, c.ClientAddr(name))
	}
	addrFlag := "--addr=" + c.ClientAddr("b1")
	controllersFlag := "--controllers=" + strings.Join(addresses, ",")
	watchOnce(t, pass, addrFlag, controllersFlag).expectPhase(t, "kraft")

	for _, name := range controllers {
		must(c.Links().Cut("b3", name))
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(c.ClientAddr("b1")))
	must(err)
	defer client.Close()
	// An admin client might choose broker 3, which cannot pass the request on.
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "new", NumPartitions: 1, ReplicationFactor: 1}}
	response, err := request.RequestWith(t.Context(), client.SeedBrokers()[0])
	must(err)
	must(kerr.ErrorForCode(response.Topics[0].ErrorCode))
	for _, flag := range []string{controllersFlag, "--all-metadata"} {
		r := watchOnce(t, fail, addrFlag, flag, shortDelay)
		r.expectDifference(t, difference{"topic", "new", "lag", []string{"broker 3"}})
		r.expectNoDivergence(t)
	}
}
