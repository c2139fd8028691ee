package storytest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestReadsAtAnOldLeaderCountWhileTheQuestionIsOpen(t *testing.T) {
	const begun = "1s a leads; 2s a write x; "
	for _, test := range []struct{ name, steps, want string }{
		{"no leader", "2s a write x; 3s a read x", "nil"},
		{"no change", begun + "3s a leads; 4s a read x", ""},
		{"cut off", begun + "3s start-isolate a; 4s b leads; 4.5s a read x; 5s b write y; 6s a read x; 6s b read y; 7s stop-isolate a; 7.05s a read y; 8s a read y", "a>b 2/2"},
		{"no write", begun + "3s start-isolate a; 4s b leads; 5s b write y fail; 5s a write z; 6s a read z", "a>b 0/0"},
		{"through a follower", begun + "3s start-isolate a; 4s b leads; 5s c write y; 6s a read x", "a>b 1/1"},
		{"until it resigns", begun + "4s b leads; 5s b write y; 9s a read x; 10s a resigns; 11s a read y", "a>b 1/1"},
		{"never seen to resign", begun + "4s b leads; 4.01s b write y; 4.05s a read x; 9s a read y", "a>b 1/1"},
		{"killed", begun + "3s start-kill a; 4s b leads; 5s b write y; 7s stop-kill a; 7.01s a read y", "a>b 0/0"},
		{"killed later", begun + "3s start-isolate a; 4s b leads; 5s b write y; 6s a read x; 7s start-kill a; 8s stop-kill a; 9s a read x", "a>b 1/1"},
		{"back as leader", begun + "3s start-kill a; 4s b leads; 5s b write y; 7s stop-kill a; 8s a read x; 9s a resigns", "a>b 1/1"},
		{"elected again", begun + "3s start-isolate a; 4s b leads; 5s b write y; 6s a read x; 7s a leads; 8s a write z; 9s a read z", "a>b 1/1, b>a 0/0"},
		{"the write of a later leader", begun + "3s start-isolate a; 4s b leads; 5s c leads; 6s c write y; 6s a read x", "a>b 1/1, b>c 0/0"},
	} {
		changes := checker.NewTested(script.History(t, script.Instant, test.steps), checker.Model{}).LeaderChanges
		var got []string
		for _, c := range changes {
			got = append(got, fmt.Sprintf("%s>%s %d/%d", c.Old, c.New, c.Answered, c.Reads))
		}
		if changes == nil {
			got = []string{"nil"}
		}
		if strings.Join(got, ", ") != test.want {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
	}
}

func TestTheLeaderOfAKeyIsAskedOnlyForThatKey(t *testing.T) {
	h := script.History(t, script.Untimed, "a leads key=x; start-cut; b leads key=x",
		"b write y 1; a read x nil; b write x 1; a read y 1; a read x nil")
	if c := checker.NewTested(h, checker.Model{}).LeaderChanges; len(c) != 1 || c[0].Key != "x" || c[0].Reads != 1 || c[0].FirstWriteMS != nil {
		t.Errorf("got %+v", c)
	}
}

// scriptedCluster plays failovers of three nodes, and knows what happened in them. Times are
// milliseconds.
type scriptedCluster struct {
	*rand.Rand
	numbered bool
	events   []histories.Event
	value    int64
	want     []scriptedFailover
}

type scriptedFailover struct {
	old, fault           string
	from, firstWrite     int64
	reads, answered      int
	staleFrom, staleUpTo int64
}

func (s *scriptedCluster) name(node int) string {
	return map[bool]string{false: "n"}[s.numbered] + strconv.Itoa(node)
}

func (s *scriptedCluster) add(at int64, e histories.Event) {
	e.Time = at * 1e6
	s.events = append(s.events, e)
}

func (s *scriptedCluster) fault(name string, node int, from, to int64) {
	target := histories.String(s.name(node))
	if s.numbered {
		target = histories.Int(int64(node))
	}
	e := histories.Event{Process: histories.Nemesis, Type: histories.Info, F: "start-" + name, Value: histories.List(target)}
	s.add(from, e)
	e.F = "stop-" + name
	s.add(to, e)
}

func (s *scriptedCluster) do(f string, node int, from, to int64, end histories.Type, value int64) {
	e := histories.Event{Process: histories.Process{Client: len(s.events)}, Type: histories.Invoke, F: f, Node: s.name(node), Value: histories.Int(value)}
	s.add(from, e)
	e.Type = end
	s.add(to, e)
}

func (s *scriptedCluster) write(node int, at int64) {
	s.value++
	s.do("write", node, at-1, at, histories.OK, s.value)
}

// failover deposes a leader between at and two seconds later, and returns its successor.
func (s *scriptedCluster) failover(old int, at int64, resigns bool) int {
	kinds := []string{"isolate", "pause", "slow-link", "cut-one-way", "kill"}
	next := (old + 1 + s.IntN(2)) % 3
	f := scriptedFailover{old: s.name(old), fault: kinds[s.IntN(len(kinds))], from: at + 600}
	elected, healed := f.from+150+s.Int64N(200), at+1500
	f.firstWrite = elected + 5 + s.Int64N(50)
	noticed := elected + s.Int64N(300)
	for from := at + s.Int64N(400); from < f.from-60 && s.IntN(4) > 0; from += 60 + s.Int64N(200) {
		s.fault(kinds[s.IntN(len(kinds))], s.IntN(3), from, from+50) // too short to do harm
	}
	s.write(s.IntN(3), f.from-2)
	s.fault(f.fault, old, f.from, healed)
	if s.IntN(2) == 0 { // after the takeover, and perhaps before that is noticed
		s.fault("pause", 3-old-next, f.firstWrite+20, f.firstWrite+70)
	}
	s.add(noticed, histories.Leads(s.name(next), histories.Version{}, (elected-s.Int64N(500))*1e6))
	had := s.value
	s.write(next, f.firstWrite)
	s.write(next, f.firstWrite+100)
	if resigns {
		s.add(healed+50, histories.Resigns(s.name(old), f.from*1e6))
	}
	if f.fault != "kill" {
		s.add(healed+10, histories.Claims(s.name(old), histories.UnknownTime))
	}
	for call := f.from + 10; call < healed-10; call += 7 + s.Int64N(100) {
		end, ret := []histories.Type{histories.OK, histories.Fail, histories.Info}[s.IntN(3)], call+2
		switch f.fault {
		case "kill":
			end = histories.Fail
		case "pause":
			ret = healed + 1
		}
		s.do("read", old, call, ret, end, had)
		if call >= f.firstWrite && f.fault != "kill" {
			f.reads++
			if end == histories.OK {
				f.answered, f.staleFrom, f.staleUpTo = f.answered+1, cmp.Or(f.staleFrom, ret), ret
			}
		}
	}
	s.do("read", next, healed-5, healed-4, histories.OK, s.value)
	s.do("read", old, healed+200, healed+201, histories.OK, s.value) // as a follower
	s.want = append(s.want, f)
	return next
}

func newScriptedCluster(t *testing.T, seed uint64) (*scriptedCluster, *histories.History) {
	t.Helper()
	s := &scriptedCluster{Rand: rand.New(rand.NewPCG(seed, 0)), numbered: seed%2 == 0}
	s.add(0, histories.Leads(s.name(0), histories.Version{}, histories.UnknownTime))
	leader := 0
	for n := range int64(4) {
		leader = s.failover(leader, 10+2000*n, seed%4 < 2)
	}
	slices.SortStableFunc(s.events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := histories.FromEvents(s.events)
	if err != nil {
		t.Fatal(err)
	}
	return s, h
}

func TestLeaderChangesAgreeWithAScriptedCluster(t *testing.T) {
	for seed := range uint64(scale.Count(t, 500)) {
		s, h := newScriptedCluster(t, seed)
		changes := checker.NewTested(h, checker.Model{}).LeaderChanges
		if len(changes) != len(s.want) {
			t.Fatalf("seed %d: %+v", seed, changes)
		}
		for i, f := range s.want {
			if c := changes[i]; c.Old != f.old || c.Reads != f.reads || c.Answered != f.answered || c.FirstWriteMS == nil || *c.FirstWriteMS != float64(f.firstWrite) {
				t.Fatalf("seed %d: got %+v, want %+v", seed, c, f)
			}
		}
	}
}

func TestEpisodesBlameTheFaultThatCausedThem(t *testing.T) {
	alone := 0
	for seed := range uint64(scale.Count(t, 500)) {
		s, h := newScriptedCluster(t, seed)
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		want := slices.DeleteFunc(s.want, func(f scriptedFailover) bool { return f.answered == 0 })
		if len(v.Episodes) != len(want) {
			t.Fatalf("seed %d: got %+v, want %+v", seed, v.Episodes, want)
		}
		slices.SortFunc(v.Episodes, func(a, b checker.Episode) int { return a.FirstEvent - b.FirstEvent })
		for i, f := range want {
			e := v.Episodes[i]
			// A harmless fault on the leader remains a candidate if nothing shows that it led afterwards.
			faults := e.Faults()
			if len(faults) == 0 || slices.ContainsFunc(faults, func(c verdicts.Fault) bool { return c.Targets[0] != f.old }) {
				t.Fatalf("seed %d: got %s, want %+v", seed, e.Text, f)
			}
			if e.Fault != nil {
				alone++
			}
			last := faults[len(faults)-1]
			if !e.DeposedLeader || e.Node != f.old || last.Name != f.fault || *last.FromMS != float64(f.from) ||
				*e.FromMS != float64(f.staleFrom) || *e.ToMS != float64(f.staleUpTo) {
				t.Fatalf("seed %d: got %s, want %+v", seed, e.Text, f)
			}
			if !slices.IsSorted([]float64{*faults[0].FromMS, *e.Successor.EarliestMS, *e.Successor.FromMS, *e.FromMS}) {
				t.Fatalf("seed %d: a cause comes after its effect: %s", seed, e.Text)
			}
		}
	}
	if alone < scale.Floor(t, 1000) {
		t.Errorf("only %d episodes had just one candidate", alone)
	}
}

// Faults of all kinds hit any node at any time, and a follower is behind now and then.
func TestNoCauseIsDatedAfterItsEffect(t *testing.T) {
	blamed := 0
	for seed := range uint64(scale.Count(t, 500)) {
		s := &scriptedCluster{Rand: rand.New(rand.NewPCG(seed, 1)), numbered: seed%2 == 0}
		for n := range int64(8) {
			from := s.Int64N(5000)
			s.fault(fmt.Sprint([]string{"pause", "kill", "delay"}[s.IntN(3)], n), s.IntN(3), from, from+s.Int64N(2)*s.Int64N(1500))
		}
		for at := int64(10); at < 5000; at += 100 {
			if s.IntN(10) == 0 {
				s.add(at, histories.Leads(s.name(s.IntN(3)), histories.Version{}, max(0, at-s.Int64N(900))*1e6))
			}
			s.write(s.IntN(3), at+2)
			s.do("read", s.IntN(3), at+10, at+11+s.Int64N(300), histories.OK, max(1, s.value-s.Int64N(2)))
		}
		slices.SortStableFunc(s.events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
		h, err := histories.FromEvents(s.events)
		if err != nil {
			t.Fatal(err)
		}
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range v.Episodes {
			var times []float64
			if e.Fault != nil {
				times, blamed = append(times, *e.Fault.FromMS), blamed+1
			}
			if e.Successor != nil {
				times = append(times, *e.Successor.EarliestMS, *e.Successor.FromMS)
			}
			if !slices.IsSorted(append(times, *e.FromMS)) {
				t.Fatalf("seed %d: %s", seed, e.Text)
			}
		}
	}
	if blamed < scale.Floor(t, 500) {
		t.Errorf("only %d episodes had a fault", blamed)
	}
}
