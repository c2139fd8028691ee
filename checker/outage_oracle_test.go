package checker_test

import (
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// outageTick is the unit of time of the random histories, in nanoseconds. Ten make a second.
const outageTick = int64(1e8)

// tried is an operation of a random history. until is -1 if it has no completion.
type tried struct {
	f, node     string
	call, until int
	outcome     histories.Type
}

// randomTries returns operations of which no two events have the same time.
func randomTries(r *rand.Rand) (all []tried, events []histories.Event) {
	var open []int
	now := 0
	failing := r.Float64()
	nodes := [][]string{{""}, {"a", "b"}, {"a", "b", "c", ""}}[r.IntN(3)]
	for range 4 + r.IntN(40) {
		now += 1 + r.IntN([]int{2, 8, 8, 70}[r.IntN(4)])
		e := histories.Event{Time: int64(now) * outageTick, Type: histories.Invoke}
		n := len(all)
		if len(open) > r.IntN(3) {
			i := r.IntN(len(open))
			n = open[i]
			open = slices.Delete(open, i, i+1)
			e.Type = histories.OK
			if r.Float64() < failing {
				e.Type = []histories.Type{histories.Fail, histories.Info}[r.IntN(2)]
			}
			all[n].until = now
			all[n].outcome = e.Type
		} else {
			all = append(all, tried{f: []string{"write", "write", "write", "cas", "read"}[r.IntN(5)], call: now, until: -1})
			all[n].node = nodes[r.IntN(len(nodes))]
			open = append(open, n)
		}
		e.Process.Client = n
		e.F = all[n].f
		e.Node = all[n].node
		e.Value = histories.Int(1)
		if e.F == "cas" {
			e.Value = histories.List(e.Value, e.Value)
		}
		events = append(events, e)
	}
	return all, events
}

// slowStop returns the tick from which attempts cease to count, since clients stopped while a node served.
func slowStop(all []tried) int {
	stop := math.MaxInt
	for i, x := range all {
		lastCall := all[len(all)-1].call
		askedAgain := slices.ContainsFunc(all[i+1:], func(y tried) bool { return y.node == x.node || y.node == "" })
		if x.outcome == histories.OK && x.node != "" && !askedAgain && x.call > lastCall-10 && x.until < lastCall+10 {
			stop = max(lastCall, x.until)
		}
	}
	return stop
}

// slowSilences applies the definition to every tick, and returns the first and last of each silence.
func slowSilences(all []tried, service verdicts.Service, pause int, possible bool) (found [][2]int) {
	end := 0
	for _, x := range all {
		end = max(end, x.call, x.until)
	}
	all = slices.DeleteFunc(slices.Clone(all), func(x tried) bool { return (x.f == "read") != (service == verdicts.Reads) })
	stop := math.MaxInt
	if !possible {
		stop = slowStop(all)
		all = slices.DeleteFunc(all, func(x tried) bool { return x.f == "cas" && x.outcome == histories.Fail })
	}
	last := end
	counts := make([]int, len(all)) // until when
	for i, x := range all {
		counts[i] = x.until
		if x.until < 0 {
			counts[i] = end
		}
		for _, later := range all {
			if later.call > x.call && later.outcome == histories.OK {
				counts[i] = min(counts[i], later.until)
			}
		}
		counts[i] = min(counts[i], stop)
		last = max(last, counts[i])
	}
	succeeds := func(at int) bool {
		return slices.ContainsFunc(all, func(x tried) bool { return x.outcome == histories.OK && x.until == at })
	}
	from := -1 // of the silence that may go on
	to := 0
	failed := false
	isDown := false // a failure that no healthy system gives may last until the next success
	finish := func() {
		if from >= 0 {
			found = append(found, [2]int{from, to})
		}
		from = -1
		failed = false
		isDown = false
	}
	for at := 0; at <= last; at++ {
		if succeeds(at) {
			if isDown {
				to = at
			}
			finish()
		}
		for i, x := range all {
			if x.call != at && (at < x.call || at >= counts[i]) {
				continue
			}
			rest := at - to
			if rest > 0 && !isDown && (!failed || rest > pause || (x.outcome == histories.OK && rest > counts[i]-at)) {
				finish()
			}
			if from < 0 {
				from = at
			}
			to = max(to, min(at+1, counts[i]))
			failed = failed || x.outcome != histories.OK
			isDeclined := x.f == "cas" && x.outcome == histories.Fail
			isDown = isDown || (possible && x.outcome != histories.OK && !isDeclined)
		}
	}
	finish()
	return found
}

func TestOutagesAgreeWithTheDefinition(t *testing.T) {
	var listed, open int
	for seed := range scale.Count(t, 10000) {
		all, events := randomTries(rand.New(rand.NewPCG(uint64(seed), 1)))
		h, err := histories.FromEvents(events)
		if err != nil {
			t.Fatal(err)
		}
		v := &checker.Verdict{}
		checker.MeasureOutages(v, h)
		var got, want []string
		var longest verdicts.LongestOutage
		for _, o := range v.Outages {
			got = append(got, fmt.Sprint(o.Of, " ", *o.FromMS, *o.ToMS))
		}
		for _, service := range []verdicts.Service{verdicts.Writes, verdicts.Reads} {
			for _, s := range slowSilences(all, service, 50, false) {
				longest.MS = max(longest.MS, float64(100*(s[1]-s[0])))
				if s[1]-s[0] >= 10 {
					want = append(want, fmt.Sprint(service, " ", 100*s[0], 100*s[1]))
				}
			}
			for _, s := range slowSilences(all, service, math.MaxInt, true) {
				longest.MostMS = max(longest.MostMS, float64(100*(s[1]-s[0])))
			}
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) || *v.LongestOutage != longest {
			t.Fatalf("seed %d: %v and %v, want %v and %v, of %+v", seed, got, *v.LongestOutage, want, longest, all)
		}
		verifyBoundsOnOutages(t, h, longest, fmt.Sprint("seed ", seed))
		listed += len(want)
		if longest.MostMS > longest.MS {
			open++
		}
	}
	if listed < scale.Floor(t, 10000) || open < scale.Floor(t, 500) {
		t.Errorf("only %d outages, and %d histories that may hide one", listed, open)
	}
}

// verifyBoundsOnOutages checks that the verifier confirms the upper bound, and refuses any claim below the lower one.
func verifyBoundsOnOutages(t *testing.T, h *histories.History, longest verdicts.LongestOutage, name string) {
	t.Helper()
	attempts, _ := verify.AttemptsOf(h, verify.Functions{})
	if err := attempts.NoOutageLongerThan(timetext.FromMS(longest.MostMS)); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	const shortestVerifiedMS = 100
	if longest.MS > shortestVerifiedMS && attempts.NoOutageLongerThan(timetext.FromMS(longest.MS-1)) == nil {
		t.Fatalf("%s: the verifier overlooks an outage of %v ms", name, longest.MS)
	}
}

// All writes here succeed at once, so only a fault leaves room for an outage.
func TestGapsUnderFaultsAgreeWithTheDefinition(t *testing.T) {
	hidden := 0
	for seed := range scale.Count(t, 10000) {
		r := rand.New(rand.NewPCG(uint64(seed), 2))
		story := "default lasts=0s"
		var want, gapFrom, lastHeal, lastStart int
		var inForce, metFault, hasWrite bool
		for second := range 5 + r.IntN(30) {
			switch step := r.IntN(6); {
			case step < 2:
				story += fmt.Sprintf("; %ds n1 write %d", second, second)
				if metFault {
					want = max(want, second-gapFrom)
				}
				hasWrite = true
				gapFrom = second
				metFault = inForce
			case step == 2 && inForce:
				story += fmt.Sprintf("; %ds stop-pause n2", second)
				inForce = false
				lastHeal = second
			case step == 2:
				story += fmt.Sprintf("; %ds start-pause n2", second)
				if !hasWrite && !metFault {
					gapFrom = second
				}
				inForce = true
				metFault = true
				lastStart = second
			}
		}
		if !hasWrite {
			continue
		}
		h := script.History(t, story)
		want = max(want, lastHeal-gapFrom)
		verified := want // the verifier does not extend a history to a fault that never ends
		want = max(want, lastStart-gapFrom)
		v := &checker.Verdict{}
		checker.MeasureOutages(v, h)
		if got := *v.LongestOutage; got.MS != 0 || got.MostMS != float64(1000*want) {
			t.Fatalf("%s: got %+v, want at most %d s", story, got, want)
		}
		verifyBoundsOnOutages(t, h, verdicts.LongestOutage{MS: float64(1000 * verified), MostMS: float64(1000 * want)}, story)
		hidden += min(want, 1)
	}
	if hidden < scale.Floor(t, 2000) {
		t.Errorf("only %d histories may hide an outage", hidden)
	}
}

// played is a fault of a random cluster, with what it really did.
type played struct {
	histories.Fault
	from, to int
	// cuts reports whether a does not hear b. A node that does not hear itself is down.
	cuts func(a, b int) bool
}

func randomFault(r *rand.Rand, nodes []string) played {
	order := r.Perm(len(nodes))
	hit := order[:1+r.IntN(len(nodes)-1)]
	in := func(n int) bool { return slices.Contains(hit, n) }
	f := played{from: r.IntN(60)}
	f.to = f.from + 1 + r.IntN(40)
	f.Declared = true
	switch r.IntN(6) {
	case 0:
		f.Traits = histories.Kills
		f.cuts = func(a, b int) bool { return in(a) || in(b) }
	case 1: // halves
		hit = order[:len(nodes)/2]
		f.Traits = histories.Cuts
		f.cuts = func(a, b int) bool { return in(a) != in(b) }
	case 2: // one way
		hit = order[:1]
		f.cuts = func(a, b int) bool { return in(a) && a != b }
	case 3: // bridge
		hit = order[1:]
		left := func(n int) bool { return slices.Contains(hit[:len(hit)/2], n) }
		f.cuts = func(a, b int) bool { return in(a) && in(b) && left(a) != left(b) }
	case 4: // it only slows its targets
		f.cuts = func(int, int) bool { return false }
	default: // it names no targets
		hit = nil
		all := r.IntN(2) == 0
		f.cuts = func(int, int) bool { return all }
	}
	for _, n := range hit {
		f.Targets = append(f.Targets, nodes[n])
	}
	return f
}

// hasMajority tries every set of nodes.
func hasMajority(nodes int, faults []played, at int) bool {
	for set := range uint(1) << nodes {
		whole := 2*bits.OnesCount(set) > nodes
		for pair := 0; whole && pair < nodes*nodes; pair++ {
			a := pair / nodes
			b := pair % nodes
			cut := func(f played) bool { return f.from <= at && at < f.to && f.cuts(a, b) }
			whole = set>>a&1 == 0 || set>>b&1 == 0 || !slices.ContainsFunc(faults, cut)
		}
		if whole {
			return true
		}
	}
	return false
}

func TestMajoritiesAgreeWithTheLinks(t *testing.T) {
	answers := map[verdicts.Majority]int{}
	for seed := range scale.Count(t, 3000) {
		r := rand.New(rand.NewPCG(uint64(seed), 2))
		nodes := []string{"a", "b", "c", "d", "e"}[:2+r.IntN(4)]
		used := nodes[:len(nodes)-r.IntN(2)]
		var events []histories.Event
		add := func(at int, e histories.Event) {
			e.Time = int64(at) * outageTick
			events = append(events, e)
		}
		if r.IntN(2) == 0 {
			add(0, histories.Group{Nodes: nodes}.Event())
		}
		var faults []played
		for n := range 1 + r.IntN(2) {
			f := randomFault(r, nodes)
			f.Name = fmt.Sprint("f", n)
			add(f.from, f.Event("start-"+f.Name, nil))
			add(f.to, f.Event("stop-"+f.Name, nil))
			faults = append(faults, f)
		}
		from := r.IntN(40)
		to := from + 10 + r.IntN(40)
		for n, node := range used {
			e := histories.Event{Type: histories.Invoke, F: "write", Node: node, Value: histories.Int(1)}
			e.Process.Client = n
			add(from, e)
			e.Type = histories.Fail
			add(to, e)
		}
		slices.SortStableFunc(events, func(a, b histories.Event) int { return int(a.Time/outageTick - b.Time/outageTick) })
		h, err := histories.FromEvents(events)
		if err != nil {
			t.Fatal(err)
		}
		v := &checker.Verdict{}
		checker.MeasureOutages(v, h)
		truth := verdicts.MajoritySpared
		for at := from; at < to; at++ {
			if !hasMajority(len(nodes), faults, at) {
				truth = verdicts.MajorityNo
			}
		}
		got := v.Outages[0].Majority
		if got != verdicts.MajorityUnknown && got != truth {
			t.Fatalf("seed %d: %s, want %s: %+v", seed, got, truth, events)
		}
		answers[got]++
	}
	if min(answers[verdicts.MajoritySpared], answers[verdicts.MajorityNo], answers[verdicts.MajorityUnknown]) < scale.Floor(t, 100) {
		t.Errorf("too few of some answer: %v", answers)
	}
}
