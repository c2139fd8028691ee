package canary

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// freeze lets n2 answer with the same value on the path get for some seconds, while all else is healthy.
func (s *story) freeze(seconds int) {
	frozen := s.last
	for range seconds {
		s.writes(1)
		s.reads("n1", "get", s.last)
		s.reads("n1", "sync", s.last)
		s.reads("n2", "sync", s.last)
		s.reads("n2", "get", frozen)
	}
}

func TestLagMustEnd(t *testing.T) {
	for _, test := range []struct {
		name    string
		seconds int
		adjust  func(*Report)
		isStuck bool
	}{
		{"short lag", 20, func(*Report) {}, false},
		{"a frozen node", 60, func(*Report) {}, true},
		{"a higher limit", 60, func(r *Report) { r.MaxStaleness = time.Hour }, false},
		{"an allowance", 60, func(r *Report) { r.Paths[0].Allows = func(k Kind) bool { return k == Stuck } }, false},
	} {
		s := newStory(t)
		test.adjust(s.Report)
		s.writes(3)
		s.freeze(10)
		s.Changes()
		s.freeze(test.seconds - 10)
		raisesAlarm := slices.ContainsFunc(s.Changes(), func(c Change) bool { return c.Alarm && strings.Contains(c.What, "n2 on get") })
		wrong, open := s.Verdict()
		if raisesAlarm != test.isStuck || (len(wrong) > 0) != test.isStuck || len(open) > 0 {
			t.Errorf("%s: got an alarm: %v, the violations %q and the doubts %q", test.name, raisesAlarm, wrong, open)
		}
	}
}

func TestANodeThatCatchesUpEndsItsAlarm(t *testing.T) {
	s := newStory(t)
	s.writes(3)
	s.freeze(60)
	s.Changes()
	for range enough {
		s.reads("n2", "get", s.last)
	}
	endsAlarm := slices.ContainsFunc(s.Changes(), func(c Change) bool { return c.Alarm && c.Over })
	if wrong, _ := s.Verdict(); !endsAlarm || len(wrong) > 0 {
		t.Errorf("the alarm has ended: %v, and the violations are %q", endsAlarm, wrong)
	}
}
