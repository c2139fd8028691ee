package canary

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

// story is a Report on two nodes with two paths: on one, old answers are allowed.
type story struct {
	*Report
	*testing.T
	at      time.Time
	clients map[string]*Client
	last    int64
}

func newStory(t *testing.T) *story {
	breaks := func(kinds ...Kind) func(Kind) bool { return func(k Kind) bool { return slices.Contains(kinds, k) } }
	return &story{T: t, at: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC), clients: map[string]*Client{}, Report: &Report{
		Nodes: []string{"n1", "n2"},
		Paths: []Path{
			{Name: "get", Promise: "ordered-lag", Breaks: breaks(Regress, Phantom)},
			{Name: "sync", Promise: "linearizable", Breaks: breaks(Regress, Phantom, Stale, Backwards)},
		},
	}}
}

func (s *story) writes(times int) {
	for range times {
		s.at = s.at.Add(time.Second)
		s.last = s.Next(Op{Node: "n1", Begun: s.at})
		s.Wrote(Op{Node: "n1", Value: s.last, Begun: s.at, Done: s.at}, s.last)
	}
}

func (s *story) reads(node, path string, value int64) {
	s.at = s.at.Add(100 * time.Millisecond)
	c := s.clients[node+path]
	if c == nil {
		c = new(Client)
		s.clients[node+path] = c
	}
	op := Op{Path: path, Node: node, Value: value, Begun: s.at, Done: s.at}
	s.Read(s.Ask(op, c), op, NoVersion)
}

func (s *story) says(want ...string) {
	s.Helper()
	var got []string
	for _, c := range s.Changes() {
		got = append(got, c.Text)
	}
	if !slices.Equal(got, want) {
		s.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestWhatIsReported(t *testing.T) {
	s := newStory(t)
	s.writes(3)
	s.reads("n1", "get", 3)
	s.says() // others were not asked yet
	for _, where := range [][2]string{{"n1", "sync"}, {"n2", "get"}, {"n2", "sync"}} {
		s.reads(where[0], where[1], 3)
	}
	s.says("every node answers, and every path keeps its promise")
	s.writes(2)
	s.reads("n2", "get", 3)
	s.says() // it may be late for a moment
	s.reads("n2", "get", 3)
	s.reads("n2", "get", 3)
	s.says("n2 on get is behind by 1.3s, as ordered-lag allows: asked at 12:00:05.700, it returned 3; n1 had acknowledged 4 at 12:00:04.400")
	s.reads("n2", "sync", 3)
	s.says("ALARM: n2 on sync is behind by 1.4s, but sync promises linearizable: asked at 12:00:05.800, it returned 3; n1 had acknowledged 4 at 12:00:04.400")
	for range enough {
		s.reads("n2", "get", 5)
		s.reads("n2", "sync", 5)
	}
	s.says("n2 on get has caught up, after 400ms", "n2 on sync keeps its promise again, after 200ms", "every node answers, and every path keeps its promise")
	s.reads("n2", "get", 4)
	s.says("ALARM: n2 on get went back to an older value, but get promises ordered-lag: asked at 12:00:06.500, it returned 4; n2 had returned 5 at 12:00:05.900")
	for range 2 {
		s.Silent(s.Ask(Op{Path: "get", Node: "n1", Begun: s.at}, new(Client)), s.at, errors.New("timeout"))
	}
	s.says("no answer from n1 on get: timeout")
	s.Next(Op{Node: "n2", Begun: s.at})
	s.Wrote(Op{Node: "n2", Value: 6, Begun: s.at, Done: s.at}, 4)
	s.says("ALARM: acknowledged writes are lost: n2 wrote 6 at 12:00:06.500 on a state without 4, which n1 had acknowledged at 12:00:04.400; lost writes: 2")

	wrong, open := s.Verdict()
	if len(wrong) != 3 || len(open) != 1 {
		t.Errorf("wrong: %q, open: %q", wrong, open)
	}
	if h := s.Headline(); h != "divergent: acknowledged writes are lost, at least 2; a promise was broken" {
		t.Error(h)
	}
	screen := s.Screen()
	for _, want := range []string{"get", "no answer", "newest", "  n2"} {
		if !strings.Contains(screen, want) {
			t.Errorf("no %q in\n%s", want, screen)
		}
	}
	var metrics strings.Builder
	if err := s.WriteMetrics(&metrics, "db"); err != nil || !strings.Contains(metrics.String(), `stalemate_canary_broken_promises_total{system="db",node="n2",path="sync"} 1`+"\n") {
		t.Errorf("%v: %s", err, metrics.String())
	}
}

func TestAnAnswerMayBeOlderThanAllowed(t *testing.T) {
	s := newStory(t)
	s.MaxStaleness = time.Second
	s.writes(3)
	s.reads("n2", "get", 2)
	s.reads("n2", "get", 1)
	s.says("ALARM: n2 on get went back to an older value, but get promises ordered-lag: asked at 12:00:03.200, it returned 1; n2 had returned 2 at 12:00:03.100")
	s.reads("n1", "get", 1)
	if wrong, _ := s.Verdict(); len(wrong) != 2 || !strings.Contains(wrong[0], "n1 on get is behind by 1.3s, but at most 1s is allowed") {
		t.Errorf("%q", wrong)
	}
}

func TestAShortBreachIsReported(t *testing.T) {
	s := newStory(t)
	s.writes(2)
	s.Changes()
	s.reads("n1", "sync", 1)
	for range 2 * enough {
		s.reads("n1", "sync", 2)
	}
	s.says("ALARM: n1 on sync is behind by 100ms, but sync promises linearizable: asked at 12:00:02.100, it returned 1; n1 had acknowledged 2 at 12:00:02.000")
	s.reads("n1", "sync", 2)
	s.says("n1 on sync keeps its promise again, after 100ms")
}

func TestAnAlarmStaysWhileItsNodeIsSilent(t *testing.T) {
	s := newStory(t)
	s.writes(2)
	s.reads("n2", "sync", 1)
	s.Changes()
	for range 2 * patience {
		s.Silent(s.Ask(Op{Path: "sync", Node: "n2", Begun: s.at}, s.clients["n2sync"]), s.at, errors.New("timeout"))
	}
	s.says("no answer from n2 on sync: timeout")
}

func TestWhatIsNotKnownIsUndecided(t *testing.T) {
	s := newStory(t)
	open := func(want string) {
		t.Helper()
		if wrong, open := s.Verdict(); len(wrong) > 0 || strings.Join(open, "; ") != want {
			t.Errorf("%q, %q, want %q", wrong, open, want)
		}
	}
	everywhere := func() {
		for _, node := range s.Nodes {
			for _, p := range s.Paths {
				s.reads(node, p.Name, s.last)
			}
		}
	}
	s.writes(1)
	s.reads("n1", "get", 1)
	s.reads("n1", "sync", 1)
	s.reads("n2", "get", 1)
	open("no answer yet from n2 on sync")
	everywhere()
	open("")
	s.Next(Op{Node: "n1", Begun: s.at}) // it never ends
	s.at = s.at.Add(time.Minute)
	everywhere()
	open("no write was acknowledged for 1m1s")

	s = newStory(t) // the first write takes long
	s.Next(Op{Node: "n1", Begun: s.at})
	s.at = s.at.Add(time.Minute)
	s.Refused(Op{Node: "n1", Value: 1, Begun: s.at, Done: s.at}, errors.New("timeout"))
	var metrics strings.Builder
	if err := s.WriteMetrics(&metrics, "db"); err != nil || !strings.Contains(metrics.String(), `last_write_timestamp_seconds{system="db"} 0`+"\n") {
		t.Errorf("%v: %s", err, metrics.String())
	}
	s.writes(1)
	everywhere()
	open("no write was acknowledged for 1m1s")
}

func TestAReadShowsThatWritesAreLost(t *testing.T) {
	s := newStory(t)
	s.writes(3)
	s.Changes()
	s.Next(Op{Node: "n2", Begun: s.at}) // it has no answer, but takes effect on a node without 3
	op := Op{Path: "get", Node: "n2", Value: 4, Begun: s.at, Done: s.at}
	s.Paths[0].Breaks = func(k Kind) bool { return k == Lost }
	s.Read(s.Ask(op, new(Client)), op, 3)
	s.says("ALARM: n2 on get lacks acknowledged writes, but get promises ordered-lag: asked at 12:00:03.000, it returned 4, which was written on a state without 3; n1 had acknowledged 3 at 12:00:03.000")
}
