package kafka

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

func newGate(t *testing.T) *inflight.Gate {
	gate := inflight.New()
	t.Cleanup(gate.Close)
	return gate
}

// lockedBroker is a pretended broker on which every request but ApiVersions and Metadata blocks its handler.
type lockedBroker struct {
	net.Listener
	blocked atomic.Int32
	unlock  func()

	mu          sync.Mutex
	connections []net.Conn
}

// lock starts a broker of a pretended cluster again, at its address.
func (c *pretended) lock(b *believer) *lockedBroker {
	c.t.Helper()
	must(c.t, b.listener.Close())
	listener, err := net.Listen("tcp", b.listener.Addr().String())
	must(c.t, err)
	unlocked := make(chan struct{})
	locked := &lockedBroker{Listener: listener, unlock: sync.OnceFunc(func() { close(unlocked) })}
	b.listener = locked
	c.t.Cleanup(locked.unlock)
	go serve(c.t, locked, func(request kmsg.Request) kmsg.Response {
		switch request.(type) {
		case *kmsg.ApiVersionsRequest, *kmsg.MetadataRequest:
			return c.answer(b, request)
		}
		locked.blocked.Add(1)
		<-unlocked
		locked.blocked.Add(-1)
		return request.ResponseKind()
	})
	return locked
}

func (b *lockedBroker) Accept() (net.Conn, error) {
	conn, err := b.Listener.Accept()
	if err == nil {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.connections = append(b.connections, conn)
	}
	return conn, err
}

// dropConnections does what a broker or a load balancer does to idle connections.
func (b *lockedBroker) dropConnections() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, conn := range b.connections {
		_ = conn.Close()
	}
}

func (b *lockedBroker) expectOneBlockedHandler(t *testing.T) {
	t.Helper()
	if blocked := b.blocked.Load(); blocked != 1 {
		t.Errorf("%d handlers are blocked, want 1", blocked)
	}
}

// askUntilBlocked sends requests of several kinds on new connections, as the passes of a comparison do.
func (b *lockedBroker) askUntilBlocked(t *testing.T, gate *inflight.Gate) {
	t.Helper()
	requests := []kmsg.Request{kmsg.NewPtrListOffsetsRequest(), kmsg.NewPtrFetchRequest(), kmsg.NewPtrDescribeLogDirsRequest(), kmsg.NewPtrDescribeConfigsRequest()}
	patience.Until(t, "a blocked handler", func() bool {
		wasBlocked := b.blocked.Load() > 0
		for _, request := range requests {
			connection := NewReadConnection(gate, b.Addr().String(), nil, 50*time.Millisecond)
			if _, err := connection.Request(t.Context(), request); !errors.Is(err, protocol.ErrTimeout) {
				t.Errorf("%T: got %v", request, err)
			}
			must(t, connection.Close())
		}
		return wasBlocked
	})
}

func awaitListOffsets(t *testing.T, gate *inflight.Gate, address string) {
	t.Helper()
	connection := NewReadConnection(gate, address, nil, time.Minute)
	defer connection.Close()
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Partitions: make([]kmsg.ListOffsetsRequestTopicPartition, 1)}}
	patience.Until(t, "an answer to ListOffsets", func() bool {
		_, err := connection.Request(t.Context(), request)
		return err == nil
	})
}

func TestAComparisonBlocksOneHandlerUntilTheBrokerAnswers(t *testing.T) {
	cluster := pretend(t, 1)
	broker := cluster.lock(cluster.brokers[0])
	gate := newGate(t)
	broker.askUntilBlocked(t, gate)
	broker.expectOneBlockedHandler(t)
	broker.unlock()
	awaitListOffsets(t, gate, broker.Addr().String())
}

func TestALostConnectionIsNoEvidenceButARestartIs(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	cluster := pretend(t, 1)
	broker := cluster.lock(cluster.brokers[0])
	address := broker.Addr().String()
	gate := newGate(t)
	broker.askUntilBlocked(t, gate)
	time.Sleep(maxRefusalTime)
	broker.dropConnections()
	patience.Until(t, "a hang after the loss", func() bool { return len(gate.Hangs()) == 1 })
	broker.askUntilBlocked(t, gate)
	broker.expectOneBlockedHandler(t)

	stoppedAt := time.Now()
	must(t, broker.Close())
	patience.Until(t, "the outage", func() bool { return gate.WasUnreachableSince(address, stoppedAt) })
	cluster.start(cluster.brokers[0], address)
	awaitListOffsets(t, gate, address)
}

func TestAWatcherKeepsTheFindingsOfABrokerThatHangs(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	cluster := pretend(t, 3)
	broker := cluster.lock(cluster.brokers[0])
	cluster.mu.Lock()
	for _, b := range cluster.brokers[1:] {
		b.leader = 2
		b.epoch = 6
	}
	cluster.mu.Unlock()
	gate := inflight.New()
	watcher := opened(t, WatchOptions{Bootstrap: cluster.bootstrap(1), Gate: gate})
	var state *watch.State
	for range 50 {
		state = until(t, watcher, "brokers disagree")
	}
	broker.expectOneBlockedHandler(t)
	if found := state.Findings[0]; found.Kind != watch.Behind || found.Broker != 1 {
		t.Errorf("found %v", state.Findings)
	}
	hangs := gate.Hangs()
	if len(hangs) != 1 || hangs[0].Node != broker.Addr().String() {
		t.Errorf("the hangs are %v", hangs)
	}
}

func TestABrokerThatIsTooSlowToBeIdentifiedDoesNotCountAsAgreeing(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	cluster := pretend(t, 3)
	cluster.lock(cluster.brokers[0])
	watcher := opened(t, WatchOptions{Bootstrap: cluster.bootstrap(1)})
	if first := until(t, watcher, ""); first.Brokers[0].Silence == "" {
		t.Errorf("the first round says: %s", first.Headline())
	}
}

// newRememberingGate returns the gate of one of the watches that share a folder.
func newRememberingGate(folder string) *inflight.Gate {
	return inflight.NewWithMemory(inflight.Memory{Folder: func() (string, error) { return folder, nil }, IsRequired: true})
}

func TestLaterWatchersSpareABrokerThatHangsUntilItHasRestarted(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	cluster := pretend(t, 3)
	broker := cluster.lock(cluster.brokers[0])
	folder := t.TempDir()
	watchOnce := func() (withheld []inflight.Withholding) {
		gate := newRememberingGate(folder)
		watcher := opened(t, WatchOptions{Bootstrap: cluster.bootstrap(1), Gate: gate})
		until(t, watcher, "brokers agree")
		must(t, watcher.Close())
		return gate.Withholdings()
	}
	watchOnce()
	for range 19 {
		withheld := watchOnce()
		if len(withheld) != 1 || withheld[0].Node != broker.Addr().String() {
			t.Fatalf("the withholdings are %v", withheld)
		}
	}
	broker.expectOneBlockedHandler(t)

	must(t, broker.Close())
	cluster.start(cluster.brokers[0], broker.Addr().String())
	cluster.mu.Lock()
	for _, b := range cluster.brokers {
		b.epoch += 2
	}
	cluster.mu.Unlock()
	if withheld := watchOnce(); withheld != nil {
		t.Errorf("after the restart, the withholdings are %v", withheld)
	}
}
