package etcd

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestChangesStandForTheirMessages(t *testing.T) {
	l := &changes{registers: &registers{prefix: "p/"}, keys: 4}
	l.deletes.Store("passing-6", int64(10))
	for _, c := range []struct {
		key, value string // no value for a delete
		want       int64
	}{
		{"3", "7", 7}, {"passing-6", "6", 6}, {"passing-6", "", 10},
		{"2", "7", -99}, {"passing-6", "8", -99}, {"passing-8", "", -99}, {"3", "", -99},
	} {
		m, err := l.message(keyValue{Key: l.key(c.key), Value: []byte(c.value), ModRevision: 99, deleted: c.value == ""})
		if want := (systems.Message{Value: c.want, Offset: histories.At(99)}); m != want || err != nil {
			t.Errorf("%+v: got %v, %v", c, m, err)
		}
	}
}

// The checker ignores the order of a poll that moves, so such a poll must hide no other change.
func TestOnlyTheFirstChangeAfterASkipMoves(t *testing.T) {
	var f changeFollower
	for n := range int64(6) {
		f.news = append(f.news, pendingChange{systems.Message{Value: n}, n == 2 || n == 3})
	}
	var got []string
	for range 5 {
		d := f.takeChanges()
		got = append(got, fmt.Sprint(len(d.Polled), d.Moved))
	}
	if want := []string{"2 []", "1 [0]", "1 [0]", "2 []", "0 []"}; !slices.Equal(got, want) {
		t.Errorf("polls are %q, want %q", got, want)
	}
}

func TestWatchesReportDeletesAndGoOnAfterACompaction(t *testing.T) {
	c, operator := existingMember(t)
	c.compact = true
	logs, err := c.Logs(t.Context(), "test", 2)
	succeed(t, err)
	l := logs.(*changes)
	sender, err := l.Open(t.Context(), operator.name, systems.Sender)
	succeed(t, err)
	defer sender.Close()
	var sent []systems.Message
	for n := range int64(9) {
		d := sender.Do(t.Context(), false, []systems.Message{{Value: n + 1}})
		succeed(t, d.Err)
		sent = append(sent, d.Sent...)
	}
	var left rangeResponse
	succeed(t, operator.call(t.Context(), "kv/range", rangeRequest{Key: l.key(""), End: l.end()}, &left))
	if len(left.Pairs) != 2 {
		t.Errorf("%d keys are left, want the two lasting ones", len(left.Pairs))
	}
	expect := func(want []systems.Message, moves int) *changeFollower {
		f := l.newFollower(operator.name)
		t.Cleanup(f.close)
		var got []systems.Message
		eventually(t, "the last message", func() error {
			d := f.Do(t.Context(), true, nil)
			if got, moves = append(got, d.Polled...), moves-len(d.Moved); !slices.Contains(got, sent[len(sent)-1]) {
				return errors.Join(d.Err, fmt.Errorf("polled %v", got))
			}
			return nil
		})
		if !slices.Equal(got, want) || moves != 0 {
			t.Errorf("polled %v with %d moves too few, want %v", got, moves, want)
		}
		return f
	}
	fifth, _ := sent[4].Offset.Get() // a write: old versions lose a delete at this revision
	for f := expect(sent, 0); !compacted(t, operator, l); {
		f.compactBeforeResume(t.Context(), operator, fifth) // gives up on a slow machine
	}
	expect(sent[4:], 1)
}

func compacted(t *testing.T, m *member, l *changes) bool {
	err := m.watch(t.Context(), l.key(""), l.end(), l.first, func() {}, func(keyValue) bool { return false })
	if !errors.Is(err, errCompacted) {
		succeed(t, err)
	}
	return err != nil
}
