package checker_test

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// lagKinds are the kinds of histories that whole verdicts are held against the
// definitions with.
var lagKinds = []struct {
	name string
	gen  modeltest.LagHistory
}{
	{"versions", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 2, Operations: 8, Versions: true, Trouble: 8}},
	{"versions, one key", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 1, Operations: 7, Versions: true}},
	{"versions and compare-and-sets", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 1, Operations: 7, Versions: true, CAS: true, Trouble: 6}},
	{"unique values", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 2, Operations: 7, Trouble: 5}},
	{"unique values and compare-and-sets", modeltest.LagHistory{Clients: 2, Nodes: 2, Keys: 1, Operations: 7, CAS: true, Trouble: 5}},
	{"repeated values", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 1, Operations: 6, Repeat: true, Trouble: 5}},
}

func eachLagHistory(t *testing.T, do func(t *testing.T, r *rand.Rand, h *histories.History, versions bool)) {
	for n, c := range lagKinds {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(uint64(n), 11))
			for range modeltest.Histories(t) / 8 {
				do(t, r, c.gen.Make(r), c.gen.Versions)
			}
		})
	}
}

// judged is Check's verdict; nil where the history holds nothing to check.
func judged(t *testing.T, h *histories.History) *checker.Verdict {
	t.Helper()
	v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.CASRegister})
	if errors.Is(err, checker.ErrNothingChecked) {
		return nil
	}
	if err != nil {
		t.Fatalf("%v:\n%s", err, modeltest.Show(h))
	}
	return v
}

var objectLevels = []checker.Level{checker.Linearizable, checker.OrderedLag, checker.MonotonicReads, checker.ReadYourWrites, checker.MonotonicWrites, checker.WritesFollowReads, checker.None}

func TestVerdictAgreesWithEveryOrder(t *testing.T) {
	eachLagHistory(t, func(t *testing.T, _ *rand.Rand, h *histories.History, versions bool) {
		v := judged(t, h)
		if v == nil || versions && !toldVersions(h) {
			return // what tells no version is held to its value
		}
		for _, c := range []struct {
			level  checker.Level
			before func(a, b *histories.Operation) bool
		}{{checker.Linearizable, modeltest.RealTime}, {checker.OrderedLag, modeltest.Lagging}} {
			if v.Levels[c.level] == checker.Undecided {
				continue
			}
			want := (&modeltest.Sequence{History: h, Before: c.before, Versions: versions}).Exists()
			if want != (v.Levels[c.level] == checker.Holds) {
				t.Fatalf("%s is said to be %s (%s), trying every order says %v:\n%s", c.level, v.Levels[c.level], v.Reason, want, modeltest.Show(h))
			}
		}
	})
}

// A level that holds makes every weaker one hold, and every answer, count and
// edge agrees with the others.
func TestVerdictAgreesWithItself(t *testing.T) {
	eachLagHistory(t, func(t *testing.T, _ *rand.Rand, h *histories.History, versions bool) {
		v := judged(t, h)
		if v == nil {
			return
		}
		for _, l := range objectLevels {
			for _, m := range objectLevels {
				if l.Implies(m) && v.Levels[l] == checker.Holds && v.Levels[m] != checker.Holds {
					t.Fatalf("%s holds and %s is %s:\n%s", l, m, v.Levels[m], modeltest.Show(h))
				}
			}
		}
		if v.Class == checker.ClassLinearizable && v.StaleReads > 0 {
			t.Fatalf("linearizable with %d stale reads:\n%s", v.StaleReads, modeltest.Show(h))
		}
		if (v.Class == checker.ClassDivergent) != (v.Levels[checker.OrderedLag] == checker.Violated) {
			t.Fatalf("%s though ordered-lag is %s:\n%s", v.Class, v.Levels[checker.OrderedLag], modeltest.Show(h))
		}
		if v.Levels[checker.Linearizable] == checker.Violated && len(v.Anomalies) == 0 {
			t.Fatalf("a violation without a proof:\n%s", modeltest.Show(h))
		}
	})
}

// The stale reads are those that the definition of Δ-atomicity names: some
// newer value was acknowledged or read by others before the read began.
func TestStalenessAgreesWithItsDefinition(t *testing.T) {
	eachLagHistory(t, func(t *testing.T, _ *rand.Rand, h *histories.History, versions bool) {
		if !versions || !toldVersions(h) {
			return
		}
		v := order.NewView(h, order.EveryPath)
		res := order.Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
		if res.Answer != linear.Holds {
			return
		}
		got := map[int32]order.StaleRead{}
		for _, s := range order.MeasureStaleness(res).Stale {
			got[s.Op] = s
		}
		for i := range h.Operations {
			read := &h.Operations[i]
			if read.F != histories.Read || read.Outcome != histories.Happened {
				continue
			}
			var known *histories.Operation
			for j := range h.Operations {
				op := &h.Operations[j]
				if op.Outcome == histories.Happened && op.Key == read.Key && versionOf(op) > versionOf(read) && op.Precedes(read) && (known == nil || op.Completed < known.Completed) {
					known = op
				}
			}
			s, stale := got[int32(i)]
			if stale != (known != nil) {
				t.Fatalf("read %d stale: %v, want %v:\n%s", i, stale, known != nil, modeltest.Show(h))
			}
			if stale && s.Lag != read.Call-known.Return {
				t.Fatalf("read %d: lag %d, want %d:\n%s", i, s.Lag, read.Call-known.Return, modeltest.Show(h))
			}
			if stale {
				if want := versionsBehind(h, read); int(s.Behind) != want {
					t.Fatalf("read %d: %d versions behind, want %d:\n%s", i, s.Behind, want, modeltest.Show(h))
				}
			}
		}
	})
}

// toldVersions reports whether every read of a value told its version.
func toldVersions(h *histories.History) bool {
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F == histories.Read && op.Result != model.NilDatum && op.Version == histories.UnknownVersion {
			return false
		}
	}
	return true
}

// versionOf is the version of what an operation wrote or read. Nobody writes
// nil, so that what read it saw the initial value, whatever its version.
func versionOf(op *histories.Operation) int64 {
	if op.F == histories.Read && op.Result == model.NilDatum {
		return histories.UnknownVersion
	}
	return op.Version
}

// versionsBehind counts the versions, of those that somebody was told, after
// the one that was read and up to the newest that was known when it began.
func versionsBehind(h *histories.History, read *histories.Operation) int {
	newest := versionOf(read)
	versions := map[int64]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Key != read.Key || op.Outcome != histories.Happened {
			continue
		}
		versions[versionOf(op)] = true
		if op.Precedes(read) {
			newest = max(newest, versionOf(op))
		}
	}
	n := 0
	for v := range versions {
		if v > versionOf(read) && v <= newest {
			n++
		}
	}
	return n
}

// Every pair of operations of one client is held against the four guarantees.
func TestSessionsAgreeWithTheirDefinition(t *testing.T) {
	eachLagHistory(t, func(t *testing.T, _ *rand.Rand, h *histories.History, versions bool) {
		if !versions || !toldVersions(h) {
			return
		}
		v := order.NewView(h, order.EveryPath)
		res := order.Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
		for _, reg := range res.Registers {
			if reg != nil && (reg.Undecided != "" || len(reg.Flaws) > 0) {
				return
			}
		}
		got := sessionAnswers(res)
		want := map[checker.Level]checker.Answer{}
		for _, l := range []checker.Level{checker.MonotonicReads, checker.ReadYourWrites, checker.MonotonicWrites, checker.WritesFollowReads} {
			want[l] = checker.Holds
		}
		for i := range h.Operations {
			for j := range h.Operations {
				a, b := &h.Operations[i], &h.Operations[j]
				if a.Process != b.Process || a.Key != b.Key || !a.Precedes(b) ||
					a.Outcome != histories.Happened || b.Outcome != histories.Happened || versionOf(a) <= versionOf(b) {
					continue
				}
				switch aRead, bRead := a.F == histories.Read, b.F == histories.Read; {
				case aRead && bRead:
					want[checker.MonotonicReads] = checker.Violated
				case bRead:
					want[checker.ReadYourWrites] = checker.Violated
				case aRead:
					want[checker.WritesFollowReads] = checker.Violated
				default:
					want[checker.MonotonicWrites] = checker.Violated
				}
			}
		}
		for _, l := range []checker.Level{checker.MonotonicReads, checker.ReadYourWrites, checker.MonotonicWrites, checker.WritesFollowReads} {
			if got[l] != want[l] {
				t.Fatalf("%s is said to be %s, want %s:\n%s", l, got[l], want[l], modeltest.Show(h))
			}
		}
	})
}

// A read of the oldest value after everything else can only make things worse.
func TestAStaleReadNeverImprovesTheVerdict(t *testing.T) {
	eachLagHistory(t, func(t *testing.T, r *rand.Rand, h *histories.History, versions bool) {
		before := judged(t, h)
		if before == nil {
			return
		}
		h.Operations = append(h.Operations, histories.Operation{
			F: histories.Read, Key: int32(r.IntN(len(h.Keys))), Process: 1000, Node: int16(r.IntN(len(h.Nodes))),
			Invoked: int32(h.Events), Completed: int32(h.Events) + 1, Outcome: histories.Happened,
			Version: histories.UnknownVersion, Call: int64(h.Events) * 1000, Return: int64(h.Events+1) * 1000,
		})
		h.Events += 2
		after := judged(t, h)
		if before.Class == checker.ClassUndecided || after.Class == checker.ClassUndecided {
			return
		}
		if after.Class.Rank() < before.Class.Rank() {
			t.Fatalf("from %s to %s:\n%s", before.Class, after.Class, modeltest.Show(h))
		}
	})
}

// Without versions a guarantee holds iff some order of the writes agrees with
// everything observed and with that guarantee.
func TestSessionsWithoutVersionsAgreeWithEveryOrder(t *testing.T) {
	pairs := map[checker.Level][2]bool{ // whether the first and the second are reads
		checker.MonotonicReads: {true, true}, checker.ReadYourWrites: {false, true},
		checker.MonotonicWrites: {false, false}, checker.WritesFollowReads: {true, false},
	}
	decided := map[checker.Answer]int{}
	r := rand.New(rand.NewPCG(5, 5))
	gen := modeltest.LagHistory{Clients: 2, Nodes: 2, Keys: 1, Operations: 6, Trouble: 2}
	for range modeltest.Histories(t) {
		h := gen.Make(r)
		v := order.NewView(h, order.EveryPath)
		res := order.Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
		if res.Answer != linear.Holds {
			continue
		}
		for l, answer := range sessionAnswers(res) {
			decided[answer]++
			if answer == checker.Undecided {
				continue
			}
			before := func(a, b *histories.Operation) bool {
				return modeltest.Lagging(a, b) || a.Process == b.Process && a.Precedes(b) &&
					pairs[l] == [2]bool{a.F == histories.Read, b.F == histories.Read}
			}
			if want := (&modeltest.Sequence{History: h, Before: before}).Exists(); want != (answer == checker.Holds) {
				t.Fatalf("%s is said to be %s, trying every order says %v:\n%s", l, answer, want, modeltest.Show(h))
			}
		}
	}
	if decided[checker.Violated] == 0 || decided[checker.Undecided] > decided[checker.Holds]/10 {
		t.Errorf("answers %v: too few that show anything", decided)
	}
}

// Without versions a read counts as stale only where that is certain: then the
// history without its other reads is not linearizable either.
func TestStaleWithoutVersionsIsCertain(t *testing.T) {
	found := 0
	r := rand.New(rand.NewPCG(6, 6))
	gen := modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 1, Operations: 8}
	for range modeltest.Histories(t) {
		h := gen.Make(r)
		v := order.NewView(h, order.EveryPath)
		res := order.Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
		if res.Answer != linear.Holds {
			continue
		}
		stale := order.MeasureStaleness(res)
		linear := (&modeltest.Sequence{History: h, Before: modeltest.RealTime}).Exists()
		if linear && len(stale.Stale) > 0 || !linear && stale.Exact && len(stale.Stale) == 0 {
			t.Fatalf("linearizable: %v, stale reads: %v (exact: %v):\n%s", linear, stale.Stale, stale.Exact, modeltest.Show(h))
		}
		for _, s := range stale.Stale {
			found++
			read, missed := &h.Operations[s.Op], &h.Operations[s.Missed]
			if s.Behind < 1 || !missed.Precedes(read) || s.Lag != read.Call-missed.Return {
				t.Fatalf("%+v:\n%s", s, modeltest.Show(h))
			}
		}
	}
	if found == 0 {
		t.Error("no read was stale")
	}
}

func sessionAnswers(res *order.Result) map[checker.Level]checker.Answer {
	answers := map[checker.Level]checker.Answer{}
	for l, a := range order.CheckSessions(res).Answers {
		answers[checker.Level(l)] = checker.Answer(a)
	}
	return answers
}
