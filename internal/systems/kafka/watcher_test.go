package kafka

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
)

// pretended is a cluster of brokers that answer as real ones do, and believe what a test says.
type pretended struct {
	t *testing.T

	mu      sync.Mutex
	id      string
	newest  int16 // version of Metadata
	topics  int   // besides t, each with one partition like that of t
	parts   int   // how many requests were about some topics only
	brokers []*believer
}

// believer is a broker. Of the one partition of the one topic it believes who leads, and since when.
type believer struct {
	listener net.Listener
	host     string
	port     int
	leader   int32
	epoch    int32
	serves   int32  // the epoch in which it takes itself for the leader; -1 for none
	cluster  string // the id of its cluster, if that is another
}

func pretend(t *testing.T, brokers int) *pretended {
	c := &pretended{t: t, id: "c1", newest: 12}
	for range brokers {
		b := &believer{epoch: 5, leader: 1, serves: -1}
		c.brokers = append(c.brokers, b)
		c.start(b, "127.0.0.1:0")
	}
	t.Cleanup(func() {
		for _, b := range c.brokers {
			b.listener.Close()
		}
	})
	return c
}

func (c *pretended) start(b *believer, address string) {
	c.t.Helper()
	l, err := net.Listen("tcp", address)
	must(c.t, err)
	host, port, err := net.SplitHostPort(l.Addr().String())
	must(c.t, err)
	c.mu.Lock()
	defer c.mu.Unlock()
	b.listener, b.host = l, host
	b.port, err = strconv.Atoi(port)
	must(c.t, err)
	go serve(c.t, l, func(q kmsg.Request) kmsg.Response { return c.answer(b, q) })
}

func (c *pretended) answer(b *believer, q kmsg.Request) kmsg.Response {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch q := q.(type) {
	case *kmsg.ApiVersionsRequest:
		a := kmsg.NewPtrApiVersionsResponse()
		if c.newest < 9 && q.Version > 0 { // as brokers before 2.4
			a.ErrorCode = kerr.UnsupportedVersion.Code
			return a
		}
		for key, newest := range map[int16]int16{3: c.newest, 2: 7} {
			k := kmsg.NewApiVersionsResponseApiKey()
			k.ApiKey, k.MaxVersion = key, newest
			a.ApiKeys = append(a.ApiKeys, k)
		}
		return a
	case *kmsg.MetadataRequest:
		if q.AllowAutoTopicCreation {
			c.t.Errorf("asked %+v", q)
		}
		a := kmsg.NewPtrMetadataResponse()
		a.ClusterID = new(cmp.Or(b.cluster, c.id))
		p := kmsg.NewMetadataResponseTopicPartition()
		p.Leader, p.LeaderEpoch = b.leader, b.epoch
		for i, other := range c.brokers {
			x := kmsg.NewMetadataResponseBroker()
			x.NodeID, x.Host, x.Port = int32(i+1), other.host, int32(other.port)
			a.Brokers = append(a.Brokers, x)
			p.Replicas = append(p.Replicas, x.NodeID)
		}
		if q.Topics != nil {
			c.parts++
		}
		for n := range c.topics + 1 {
			t := kmsg.NewMetadataResponseTopic()
			t.Topic, t.TopicID = kmsg.StringPtr("t"), [16]byte{1, byte(n), byte(n >> 8)}
			if n > 0 {
				*t.Topic += strconv.Itoa(n)
			}
			t.Partitions = append(t.Partitions, p)
			if q.Topics == nil || slices.ContainsFunc(q.Topics, func(asked kmsg.MetadataRequestTopic) bool { return *asked.Topic == *t.Topic }) {
				a.Topics = append(a.Topics, t)
			}
		}
		return a
	case *kmsg.ListOffsetsRequest:
		a := kmsg.NewPtrListOffsetsResponse()
		t, p := kmsg.NewListOffsetsResponseTopic(), kmsg.NewListOffsetsResponseTopicPartition()
		if t.Topic = "t"; q.Topics[0].Partitions[0].CurrentLeaderEpoch != b.serves {
			p.ErrorCode = kerr.FencedLeaderEpoch.Code
		}
		t.Partitions = append(t.Partitions, p)
		a.Topics = append(a.Topics, t)
		return a
	}
	c.t.Errorf("asked %T", q)
	return nil
}

// bootstrap is the address of a broker.
func (c *pretended) bootstrap(of int) []string {
	return []string{c.brokers[of].listener.Addr().String()}
}

// until watches until the headline is as wanted, and gives that state.
func until(t *testing.T, w *Watcher, want string) (last *watch.State) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	w.Run(ctx, func(s *watch.State) bool {
		last = s
		return strings.HasPrefix(s.Headline(), want)
	})
	if ctx.Err() != nil {
		t.Fatalf("never: %s; last: %s %+v", want, last.Headline(), last)
	}
	return last
}

func opened(t *testing.T, o WatchOptions) *Watcher {
	t.Helper()
	o.Interval = time.Millisecond
	w, err := NewWatcher(t.Context(), o)
	must(t, err)
	t.Cleanup(func() { w.Close() })
	return w
}

func TestAWatcherAsksEveryBrokerByItself(t *testing.T) {
	for _, newest := range []int16{8, 12} {
		c := pretend(t, 3)
		c.newest = newest
		w := opened(t, WatchOptions{Bootstrap: c.bootstrap(1)})
		if s := until(t, w, "brokers agree"); len(s.Brokers) != 3 || s.Topics != 1 || s.Partitions != 1 {
			t.Errorf("version %d: %+v", newest, s)
		}

		// Two hear of a new leader; the old one does not, and goes on.
		c.mu.Lock()
		for _, b := range c.brokers[1:] {
			b.leader, b.epoch = 2, 6
		}
		c.brokers[0].serves = 5
		c.mu.Unlock()
		s := until(t, w, "brokers disagree")
		for s.Findings[0].Kind != watch.DeposedServes { // which is asked a round later
			s = until(t, w, "brokers disagree")
		}
		if len(s.Findings) != 2 || s.Findings[0].Broker != 1 || s.Findings[1].Kind != watch.Behind || s.Findings[1].Broker != 1 || s.Findings[1].Astray != 1 {
			t.Errorf("version %d: found %v", newest, s.Findings)
		}
		c.mu.Lock()
		c.brokers[0].leader, c.brokers[0].epoch, c.brokers[0].serves = 2, 6, -1
		c.mu.Unlock()
		until(t, w, "brokers agree")
	}
}

func TestTheTopicsOfALargeClusterTakeTurns(t *testing.T) {
	c := pretend(t, 3)
	c.topics = 300 // far more than what may be asked for in the short interval
	w := opened(t, WatchOptions{Bootstrap: c.bootstrap(0)})
	until(t, w, "brokers agree")
	c.mu.Lock()
	for _, b := range c.brokers[1:] {
		b.leader, b.epoch = 2, 6
	}
	c.mu.Unlock()
	if s := until(t, w, "brokers disagree"); s.Findings[0].Broker != 1 || s.Topics != 301 || s.Partitions != 301 {
		t.Errorf("%+v", s)
	}
	for s := until(t, w, "brokers disagree"); s.Findings[0].Count < 301; { // all have had their turn
		s = until(t, w, "brokers disagree")
	}
	c.mu.Lock()
	c.brokers[0].leader, c.brokers[0].epoch = 2, 6
	if c.parts == 0 {
		t.Error("nobody was asked about a part")
	}
	c.mu.Unlock()
	until(t, w, "brokers agree")
}

func TestEveryTopicHasItsTurn(t *testing.T) {
	var all turns
	now := time.Now()
	var topics []watch.Topic
	for n := range 50 {
		topics = append(topics, watch.Topic{Name: strconv.Itoa(n), Partitions: make([]watch.Partition, 1+n%7)})
	}
	answers := []watch.Answer{{Topics: topics[:40]}, {Topics: topics[10:]}}
	if part := all.part(now, 20, nil); part != nil {
		t.Fatalf("first: %v, want all", part)
	}
	all.heard(now, nil, answers, 100)
	seen := map[string]int{}
	for range 40 {
		part := all.part(now, 20, []string{"6", "13", "20"}) // with 7 partitions each
		size := 0
		for name := range part {
			seen[name]++
			size += all.sizes[name]
		}
		if size == 0 || size > 20 || !part["6"] {
			t.Fatalf("%d partitions of %v", size, part)
		}
	}
	if len(seen) != 50 {
		t.Errorf("only %d had a turn", len(seen))
	}
	if part := all.part(now.Add(wholeEvery), 20, nil); part != nil {
		t.Errorf("later: %v, want all", part)
	}
	all.heard(now, watch.Part{"1": true}, nil, 100)
	if part := all.part(now, 20, nil); part != nil {
		t.Errorf("after no answer: %v, want all", part)
	}
	if part := all.part(now, 1000, nil); part != nil {
		t.Errorf("with room: %v, want all", part)
	}
}

func TestAWatcherSurvivesRestarts(t *testing.T) {
	c := pretend(t, 3)
	w := opened(t, WatchOptions{Bootstrap: append([]string{"127.0.0.1:1"}, c.bootstrap(0)...)})
	until(t, w, "brokers agree")
	address := c.bootstrap(1)[0]
	c.brokers[1].listener.Close()
	until(t, w, "the other brokers agree; broker 2 does not answer")
	c.start(c.brokers[1], address)
	until(t, w, "brokers agree")

	// It may return at another address, which others tell.
	c.brokers[2].listener.Close()
	until(t, w, "the other brokers agree; broker 3 does not answer")
	c.start(c.brokers[2], "127.0.0.1:0")
	until(t, w, "brokers agree")

	// All may: then the bootstrap address leads on.
	address = c.bootstrap(0)[0]
	for _, b := range c.brokers {
		b.listener.Close()
	}
	until(t, w, "cannot tell: no broker answers")
	c.start(c.brokers[1], "127.0.0.1:0")
	c.start(c.brokers[2], "127.0.0.1:0")
	c.start(c.brokers[0], address)
	until(t, w, "brokers agree")
}

func TestWhatCannotBeWatched(t *testing.T) {
	for _, tt := range []struct {
		name, want string
		change     func(c *pretended) []string
	}{
		{"brokers behind one address", "brokers 1 and 2 both have the address", func(c *pretended) []string {
			c.brokers[1].port = c.brokers[0].port
			return c.bootstrap(2)
		}},
		{"two clusters", "watch one cluster at a time", func(c *pretended) []string {
			other := pretend(t, 1)
			other.id = "c2"
			return append(c.bootstrap(0), other.bootstrap(0)...)
		}},
		{"nobody", "no broker answers", func(*pretended) []string { return []string{"127.0.0.1:1"} }},
	} {
		c := pretend(t, 3)
		w, err := NewWatcher(t.Context(), WatchOptions{Bootstrap: tt.change(c)})
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, %v", tt.name, w, err)
		}
	}
}

func TestAnAddressThatLeadsToAnotherClusterBlamesNoBroker(t *testing.T) {
	c := pretend(t, 3)
	c.mu.Lock()
	c.brokers[1].cluster = "other"
	c.brokers[1].epoch = 1
	c.mu.Unlock()
	w, err := NewWatcher(t.Context(), WatchOptions{Bootstrap: c.bootstrap(0), Interval: time.Millisecond})
	must(t, err)
	defer w.Close()
	wrong, _ := until(t, w, "brokers disagree").Verdict()
	if !slices.Equal(wrong, []string{"the address of broker 2 leads to another cluster"}) {
		t.Errorf("got %q", wrong)
	}
	c.mu.Lock()
	c.brokers[1].cluster = ""
	c.brokers[1].epoch = 5
	c.mu.Unlock()
	until(t, w, "brokers agree")
}
