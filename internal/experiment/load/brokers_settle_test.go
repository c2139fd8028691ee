package load

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// epochs are brokers that all name b1 as the leader, each in its own epoch.
type epochs map[protocol.ID]int32

func (epochs) Close() error { return nil }

func (e epochs) Call(_ context.Context, to protocol.ID, _ protocol.Message, _ time.Duration) (protocol.Message, error) {
	return &protocol.MetadataResponse{Leader: 1, LeaderEpoch: e[to], Offset: protocol.NoOffset}, nil
}

func TestSettlingEndsWithAgreementOrNamesTheDifference(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		brokers := epochs{"b1": 2, "b2": 2}
		c := &brokerWorkload{Env: &Env{}}
		c.Cluster.Can.Client = func(protocol.ID) protocol.Caller { return brokers }
		c.options.Brokers = protocol.IDs(protocol.Broker, 2)
		c.options.Partitions = protocol.Partitions("t", 1)
		c.options.Paths = []protocol.ReadPath{protocol.ReadBroker}
		c.Env.Settle = time.Minute
		must(t, c.Settle(t.Context()))

		brokers["b2"] = 1
		const want = "t-0 is led by b1/2 according to b1 (path broker), and by b1/1 according to b2 (path broker)"
		if err := c.Settle(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	})
}

func TestReadsWaitAsLongAsTheUserOrTheClusterSays(t *testing.T) {
	const s = time.Second
	for _, test := range []struct {
		timeout        time.Duration
		chosen         bool
		measured, want time.Duration
	}{{5 * s, false, 0, s}, {5 * s, false, 3 * s, 3 * s}, {5 * s, true, 3 * s, 5 * s}, {s / 2, true, 3 * s, s / 2}} {
		o := Options{Timeout: test.timeout, TimeoutChosen: test.chosen}
		if got := o.readTimeout(systems.Topic{ReadTimeout: test.measured}); got != test.want {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

func TestFinalReadsSayIfBrokersHadTooLittleTime(t *testing.T) {
	for _, test := range []struct {
		difference error
		unsettled  bool
		reads      int
	}{{nil, true, 2}, {errNoController, true, 0}, {errors.New("b1 is behind"), false, 2}} {
		c, history := recorded(&answering{answer: &protocol.MetadataResponse{Leader: 1}}, 1, time.Minute)
		c.moved = protocol.Partitions("t", 1)
		c.options.Controllers = []protocol.ID{"c1"}
		c.options.Paths = []protocol.ReadPath{protocol.ReadQuorum}
		c.difference = test.difference
		must(t, errors.Join(c.Load(t.Context(), time.Second), c.Final(t.Context(), false)))
		h, err := history()
		must(t, err)
		if unsettled := len(h.Faults[0].Extra) > 0; unsettled != test.unsettled || len(h.Operations) != 1+test.reads {
			t.Errorf("%+v: %d operations, %+v", test, len(h.Operations), h.Faults)
		}
	}
}
