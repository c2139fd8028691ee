package kafka

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

// echoing answers a request about a topic with its name. The answer about "held" waits for release, and
// arrived is called before that.
func echoing(arrived func(), release <-chan struct{}) func(kmsg.Request) kmsg.Response {
	return func(q kmsg.Request) kmsg.Response {
		name := q.(*kmsg.MetadataRequest).Topics[0].Topic
		if *name == "held" {
			arrived()
			<-release
		}
		return &kmsg.MetadataResponse{ClusterID: name}
	}
}

func aliceAt(t *testing.T, g *guarded) (*Access, string) {
	g.mechanisms = []string{"PLAIN"}
	access, err := ReadAccess("", loginWith("right"))
	must(t, err)
	return access, g.open(t)
}

func expectEcho(t *testing.T, b *broker, name string) {
	t.Helper()
	b.timeout = time.Minute
	r, err := b.metadataOf(t.Context(), name)
	must(t, err)
	if *r.ClusterID != name {
		t.Errorf("asked about %s, and got the answer about %s", name, *r.ClusterID)
	}
}

func expectTimeout(t *testing.T, b *broker) {
	t.Helper()
	b.timeout = 10 * time.Millisecond
	if _, err := b.metadataOf(t.Context(), "impatient"); !errors.Is(err, protocol.ErrTimeout) {
		t.Errorf("got %v, want a timeout", err)
	}
}

// heldUp returns a client of a broker that owes it an answer, until release is closed.
func heldUp(t *testing.T, release chan struct{}) (*guarded, *broker) {
	ctx, giveUp := context.WithCancelCause(t.Context())
	g := &guarded{answer: echoing(func() { giveUp(protocol.ErrTimeout) }, release)}
	access, address := aliceAt(t, g)
	access.shared = newPool()
	t.Cleanup(access.shared.close)
	b := brokerAt(access, address)
	if _, err := b.metadataOf(ctx, "held"); !errors.Is(err, protocol.ErrTimeout) {
		t.Fatalf("got %v, want a timeout", err)
	}
	return g, b
}

func TestALateAnswerCostsNoLoginAndAnswersNoOtherRequest(t *testing.T) {
	release := make(chan struct{})
	g, b := heldUp(t, release)
	expectTimeout(t, b)
	close(release)
	expectEcho(t, b, "next")
	if n := g.connections.Load(); n != 1 {
		t.Errorf("%d connections", n)
	}
}

func TestAConnectionThatStaysSilentIsGivenUp(t *testing.T) {
	p := newPool()
	defer p.close()
	c, err := p.take(t.Context(), nil, new(guarded).open(t))
	must(t, err)
	patience.Receive(t, p.putWhenAnswered(c, time.Millisecond))
	if _, open := <-c.responses; open || len(p.brokers[c.address].idle) > 0 {
		t.Error("the connection was kept")
	}
}

func TestALoginOutlastsTheRequestThatBeganIt(t *testing.T) {
	g := &guarded{answer: echoing(nil, nil), admit: make(chan struct{})}
	b := brokerAt(aliceAt(t, g))
	defer b.Close()
	expectTimeout(t, b)
	expectTimeout(t, b)
	close(g.admit)
	expectEcho(t, b, "next")
	if n := g.connections.Load(); n != 1 {
		t.Errorf("%d connections", n)
	}
}

func TestALateAnswerHoldsUpNoOtherClient(t *testing.T) {
	release := make(chan struct{})
	defer close(release)
	g, first := heldUp(t, release)
	for range 3 {
		expectEcho(t, brokerAt(first.access, first.addresses[first.to]), "other")
	}
	if n := g.connections.Load(); n != 2 {
		t.Errorf("%d connections", n)
	}
}

func TestClientsThatShareConnectionsGetTheirOwnAnswers(t *testing.T) {
	certificate, key := certified(t, "k1")
	echo := echoing(nil, nil)
	g := &guarded{tls: serverTLS(t, certificate, key, ""), answer: func(q kmsg.Request) kmsg.Response {
		if q.Key() == kmsg.ApiVersions.Int16() {
			return q.ResponseKind()
		}
		return echo(q)
	}}
	address := g.open(t)
	access, err := ReadAccess("", []string{"security.protocol=SSL", "enable.ssl.certificate.verification=false"})
	must(t, err)
	access.shared = newPool()
	defer access.shared.close()
	const clients = 8
	var wait sync.WaitGroup
	for client := range clients {
		wait.Go(func() {
			b := brokerAt(access, address)
			for i := range 100 {
				name := fmt.Sprint(client, "-", i)
				ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i)*10*time.Microsecond)
				r, err := b.metadataOf(ctx, name)
				cancel()
				if err == nil && *r.ClusterID != name {
					t.Errorf("asked about %s, and got the answer about %s", name, *r.ClusterID)
				}
			}
			expectEcho(t, b, fmt.Sprint(client))
		})
	}
	wait.Wait()
}

func TestClientsTakeTurnsAtHandshakes(t *testing.T) {
	access, err := ReadAccess("", []string{"security.protocol=SSL"})
	must(t, err)
	access.shared = newPool()
	defer access.shared.close()
	g := &guarded{admit: make(chan struct{})}
	defer close(g.admit)
	address := g.open(t)
	for range 5 {
		access.shared.enqueueWaiter(access, address)
	}
	access.shared.mu.Lock()
	defer access.shared.mu.Unlock()
	if n := access.shared.brokers[address].settingUp; n != 1 {
		t.Errorf("%d connections are being set up", n)
	}
}

func TestLimitsFollowThePace(t *testing.T) {
	const ms = time.Millisecond
	for _, test := range []struct {
		pace        brokerLatency
		read, limit time.Duration
	}{
		{brokerLatency{ms, 10 * ms}, 0, requestTimeout},
		{brokerLatency{300 * ms, 1200 * ms}, 4800 * ms, 14400 * ms},
		{brokerLatency{0, 4000 * ms}, maxReadTimeout, 3 * maxReadTimeout},
		{brokerLatency{1000 * ms, 6000 * ms}, 8000 * ms, 24000 * ms},
	} {
		access := &Access{pace: test.pace}
		if read, limit := test.pace.readTimeout(), access.scaleTimeout(requestTimeout); read != test.read || limit != test.limit {
			t.Errorf("%+v: got %v and %v", test, read, limit)
		}
	}
}
