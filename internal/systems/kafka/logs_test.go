package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestWhatKafkaPromisesMessages(t *testing.T) {
	for _, test := range []struct{ flags, promise, refused string }{
		{"", "exactly-once", ""},
		{"isolation-level=read_uncommitted", "at-least-once", ""},
		{"isolation-level=read_uncommitted transactions=false", "exactly-once", ""},
		{"enable-idempotence=false", "at-least-once", ""},
		{"acks=1", "ordered-lag", ""},
		{"acks=0", "ordered-lag", ""},
		{"unclean-leader-election-enable=true", "ordered-lag", ""},
		{"acks=1 enable-idempotence=true", "", "--enable-idempotence true needs --acks all"},
		{"enable-idempotence=false transactions=true", "", "--transactions true needs --enable-idempotence true"},
		{"min-insync-replicas=4", "", "--min-insync-replicas 4: expected 1 to 3"},
	} {
		k := NewKRaft()
		for _, s := range k.Settings() {
			for _, flag := range strings.Fields(test.flags) {
				if name, value, _ := strings.Cut(flag, "="); name == s.Name {
					must(t, s.Set(value))
				}
			}
		}
		if err := k.Check(systems.Processes); err != nil || test.refused != "" {
			if err == nil || test.refused == "" || !strings.Contains(err.Error(), test.refused) {
				t.Errorf("%s: %v, want %q", test.flags, err, test.refused)
			}
			continue
		}
		works := k.Describe().Workloads
		if got := works[len(works)-1].Paths[0].Promise; got != test.promise {
			t.Errorf("%s promises %s, want %s", test.flags, got, test.promise)
		}
	}
}

// sendAndPoll has a client of each role do something, and everybody who polls get all of it.
func sendAndPoll(ctx context.Context, t *testing.T, c systems.Running) {
	l, err := c.Abilities().Logs(ctx, "test", 2)
	must(t, err)
	leaders, err := l.DataAbilities().LogLeaders(ctx)
	if _, ours := c.(*Cluster); err != nil || ours && fmt.Sprint(leaders) != "[b1 b2]" {
		t.Errorf("%v lead, %v", leaders, err)
	}
	open := func(role systems.Role) systems.Messenger {
		m, err := l.Open(ctx, "b2", role)
		must(t, err)
		return m
	}
	sender, transactor := open(systems.Sender), open(systems.Transactor)
	message := func(log int, value int64) systems.Message { return systems.Message{Log: log, Value: value} }
	d := sender.Do(ctx, false, []systems.Message{message(0, 1), message(0, 2)})
	if d.Type != histories.OK || len(d.Sent) != 2 || d.Sent[1].Offset != histories.At(1) || d.Node != leaders[0] {
		t.Errorf("sent: %+v", d)
	}
	value := int64(2)
	must(t, systems.Await(ctx, c, "a transaction", func() error {
		value++ // an aborted one leaves nothing
		if d := transactor.Do(ctx, true, []systems.Message{message(0, value), message(1, value)}); d.Type != histories.OK {
			return fmt.Errorf("%v: %w", d.Type, d.Err)
		}
		return nil
	}))
	want := []string{fmt.Sprintf("[1 2 %d]", value), fmt.Sprintf("[%d]", value)}
	clients := []systems.Messenger{sender, transactor, open(systems.Reader), open(systems.GroupMember)}
	for _, m := range clients[2:] {
		got := make([][]int64, 2)
		must(t, systems.Await(ctx, c, "all messages", func() error {
			d := m.Do(ctx, true, nil)
			for _, m := range d.Polled {
				got[m.Log] = append(got[m.Log], m.Value)
			}
			if texts := []string{fmt.Sprint(got[0]), fmt.Sprint(got[1])}; !slices.Equal(texts, want) {
				return errors.Join(fmt.Errorf("polled %v, want %v", texts, want), d.Err)
			}
			return nil
		}))
	}
	for _, m := range clients {
		must(t, m.Close())
	}
	if foreign, ok := l.(*ownTopic); ok {
		must(t, foreign.Remove(ctx))
		must(t, systems.Await(ctx, c, "the topic to be gone", func() error {
			b := brokerAt(nil, foreign.at["b2"])
			defer b.Close()
			r, err := b.metadataOf(ctx, foreign.topic)
			if err != nil {
				return err
			}
			if len(r.Topics[0].Partitions) > 0 {
				return errors.New("a broker still lists its partitions")
			}
			return nil
		}))
	}
	must(t, l.Close())
}
