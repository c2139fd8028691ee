package storytest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// untrue returns what is wrong about an episode, or "".
func (w *world) untrue(e checker.Episode) string {
	first := w.roles[worldMoment{e.Node, int64(*e.FromMS)}]
	last := w.roles[worldMoment{e.Node, int64(*e.ToMS)}]
	f := first.of
	switch {
	case e.Kind == verdicts.EpisodeDeposedLeader && (first.name != "deposed" || last != (trueRole{"deposed", f, last.rolledBack})):
		return "it was no deposed leader for all that time"
	case e.Kind == verdicts.EpisodeRolledBack && (!first.rolledBack || !last.rolledBack || last.of != f):
		return "it did not show writes that were rolled back for all that time"
	case e.Open != nil && w.recordsResignations && e.Open.Missing == "role":
		return "its resignation is recorded"
	case e.Open != nil:
		return ""
	case e.Kind == verdicts.EpisodeLag:
		return "no node ever lacks a write that lasts, unless it is deposed"
	case e.Kind == verdicts.EpisodeContradiction:
		return "" // a node that drops its writes does go back
	case e.Successor.Node != f.next || (w.keyed && e.Key != f.key) || (!w.keyed && e.Key != ""):
		return "it names another successor or key"
	case *e.Successor.EarliestMS > float64(f.elected) || *e.Successor.FromMS < float64(f.elected):
		return fmt.Sprint("the election was at ", f.elected)
	case !slices.ContainsFunc(e.Faults(), func(c verdicts.Fault) bool { return c.Name == f.fault && *c.FromMS == float64(f.began) }):
		return "the cause is not among its faults"
	case slices.ContainsFunc(e.Faults(), func(c verdicts.Fault) bool { return c.Targets[0] != f.old }):
		return "it blames a fault on a bystander"
	}
	return ""
}

func TestEveryStoryIsTrue(t *testing.T) {
	told := map[verdicts.EpisodeKind]int{}
	for seed := range uint64(scale.Count(t, 600)) {
		w, h := newWorld(t, seed)
		v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.None})
		if err != nil || v.Warns(verdicts.CodeInternalError) {
			t.Fatalf("seed %d: %v, %q", seed, err, v.Warnings())
		}
		for _, e := range v.Episodes {
			told[e.Kind]++
			if why := w.untrue(e); why != "" {
				t.Fatalf("seed %d: %s, but it says: %s", seed, why, e.Text)
			}
		}
		lost := 0
		for _, f := range w.failovers {
			lost += f.lostAcks
			names := func(e checker.Episode) bool {
				return (e.DeposedLeader || e.Open != nil) && e.Node == f.old && *e.ToMS == float64(f.lastAnswer)
			}
			if f.staleReads > 0 && !slices.ContainsFunc(v.Episodes, names) {
				t.Fatalf("seed %d: no episode tells of %+v", seed, *f)
			}
			w.checkOverlap(t, seed, f, v.Failovers)
		}
		checkLossesAtMost(t, seed, v, lost)
		checkProof(t, seed, v.Incident)
	}
	if minCount := scale.Floor(t, 300); told[verdicts.EpisodeDeposedLeader] < minCount || told[verdicts.EpisodeRolledBack] < minCount {
		t.Errorf("too few episodes of some kind: %v", told)
	}
}

func (w *world) checkOverlap(t *testing.T, seed uint64, f *trueFailover, all []verdicts.Failover) {
	t.Helper()
	i := slices.IndexFunc(all, func(got verdicts.Failover) bool {
		return got.Old == f.old && got.FirstWriteMS != nil && *got.FirstWriteMS == float64(f.firstWrite)
	})
	if i < 0 || all[i].New != f.next {
		t.Fatalf("seed %d: no failover agrees with %+v", seed, *f)
	}
	got := all[i]
	overlap := float64(f.lastAnswer - f.firstWrite)
	isMeasured := got.OverlapMS != nil && *got.OverlapMS == overlap
	// Without resignations, the later answers of the old leader may count too.
	isUpperBound := !w.recordsResignations && got.Open != nil && *got.Open.OverlapMS >= overlap
	isLowerBound := got.OverlapMS == nil || *got.OverlapMS < overlap
	if isBounded := isLowerBound && isUpperBound; !isMeasured && !isBounded {
		t.Fatalf("seed %d: the overlap of %+v is not that of %+v", seed, got, *f)
	}
}

// checkLossesAtMost checks that no more writes are called lost than are.
func checkLossesAtMost(t *testing.T, seed uint64, v *checker.Verdict, lost int) {
	t.Helper()
	said := v.ProvenLosses()
	for _, n := range v.Notes {
		if n.Code == verdicts.CodeMaybeLost {
			first, _, _ := strings.Cut(n.Text, " ")
			if count, err := strconv.Atoi(first); err == nil { // the warning about transactions has no count
				said = count
			}
		}
	}
	blames := slices.ContainsFunc(v.Episodes, func(e checker.Episode) bool { return e.Kind == verdicts.EpisodeRolledBack })
	if said > lost || (said == 0 && lost > 0 && blames && len(v.Episodes) == 1) {
		t.Fatalf("seed %d: %d writes are lost, and it says %d: %q", seed, lost, said, v.Warnings())
	}
}

// checkProof checks that the proof of an incident is made of its own reads.
func checkProof(t *testing.T, seed uint64, incident *checker.Incident) {
	t.Helper()
	if incident == nil {
		return
	}
	isOwn := func(w checker.Witness) bool {
		return w.Node == incident.Node && (w.ReturnMS == nil || (*w.ReturnMS >= *incident.FromMS && *w.ReturnMS <= *incident.ToMS))
	}
	if incident.Proof == nil || !slices.ContainsFunc(incident.Proof.Witness, isOwn) || (incident.Key != "" && incident.Proof.Key != incident.Key) {
		t.Fatalf("seed %d: %s is proven by %+v", seed, incident.Text, incident.Proof)
	}
}

func TestStoriesOfTheSamples(t *testing.T) {
	const begun = "1s a leads; 2s a write x; "
	for _, test := range []struct{ name, steps, want string }{
		{
			"a heal without a name", "1s a leads; 2s start-isolate b; 2.2s heal b; 2.5s a write w; 20s a write x; 21s b read w",
			"At 21.0 s b was behind: 1 stale read, 1000 ms old.",
		},
		{
			"a partition that must have healed", "1s a leads; 2s start-isolate b; 9s a write w; 20s a write x; 21s b read w",
			"At 21.0 s b was behind: 1 stale read, 1000 ms old.",
		},
		{
			"a host beside its address", "1s n1 leads; 2s n1:80 write x; 4s start-isolate n1; 6s n2 leads; 7s http://n2:80 write y; 8s n1:80 read x",
			"At 4.0 s n1:80 was cut off from the other nodes. At 6.0 s http://n2:80 took over as leader. At 8.0 s n1:80 still answered: 1 stale read, 1000 ms old.",
		},
		{
			"an old leader that has heard of its successor",
			"0s guarantees up-to-date-follows; " + begun + "4s start-isolate a; 6s b leads; 7s b write y; 8s b write z; 9s stop-isolate a; 9.1s a read y",
			"At 4.0 s a was cut off from the other nodes. At 9.1 s a was behind: 1 stale read, 1100 ms old.",
		},
		{
			"the successor of a killed leader that lacks its last write", begun + "3s a write y; 4s start-kill a; 6s b leads; 7s b read x; 8s b write z",
			"At 3.0 s a showed writes that appear to have been rolled back, since the other nodes never returned them: later, that caused 1 stale read, at b. At 4.0 s a was killed. At 6.0 s b took over as leader.",
		},
		{
			"a successor that only applies its log", begun + "3s a write y; 4s start-kill a; 6s b leads; 6.01s b read x; 6.02s b write z",
			"At 4.0 s a was killed. At 6.0 s b had just been elected, and was behind: 1 stale read, 3010 ms old.",
		},
	} {
		v, err := checker.Check(t.Context(), script.History(t, script.Instant, test.steps), checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if v.Incident == nil || v.Incident.Text != test.want {
			t.Errorf("%s: got %+v", test.name, v.Incident)
		}
	}
}

// The successor shows its own write to one key, and then the value of another from before the rollback.
func TestAForkAtTheSuccessorIsBlamedOnTheRollback(t *testing.T) {
	w := &world{worldRules: worldRules{keyed: true}, roles: map[worldMoment]trueRole{}}
	w.leads(0, "x", 0, 1, 0)
	w.leads(0, "y", 0, 1, 0)
	w.operate("write", "x", 0, 1000, histories.OK, 1, trueRole{})
	w.fault("isolate", 0, 2000, 8000)
	w.operate("write", "x", 0, 3000, histories.OK, 2, trueRole{})
	w.leads(4000, "x", 1, 2, 4000)
	w.leads(4000, "y", 1, 2, 4000)
	w.operate("write", "y", 1, 5000, histories.OK, 3, trueRole{})
	w.operate("read", "y", 1, 6000, histories.OK, 3, trueRole{})
	w.operate("read", "x", 1, 7000, histories.OK, 1, trueRole{})
	v, err := checker.Check(t.Context(), w.sorted(t), checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if e := v.Incident; v.Class != checker.ClassDivergent || e.Node != "n0" || e.Kind != verdicts.EpisodeRolledBack || e.Proof.Kind != verdicts.KindFork {
		t.Errorf("%s, and the incident is %+v", v.Class, e)
	}
}

func TestADeposedLeaderComesBeforeAContradictionThatIsAllowed(t *testing.T) {
	v := verdicttest.OfHistory(verdicts.HistoryResult{
		Episodes: []checker.Episode{{Path: "role", Kind: verdicts.EpisodeContradiction}, {Path: "fetch", Kind: verdicts.EpisodeDeposedLeader, DeposedLeader: true}},
		Paths:    map[string]*verdicts.PathResult{"role": {Promise: checker.None, Kept: checker.Holds}, "fetch": {Promise: checker.OrderedLag, Kept: checker.Holds}},
	})
	if first := v.IncidentBy(nil); first.Path != "fetch" {
		t.Errorf("the incident of a pass is %+v", first)
	}
	v.Paths["role"] = &verdicts.PathResult{Promise: checker.OrderedLag, Kept: checker.Violated}
	if first := v.IncidentBy(nil); first.Path != "role" {
		t.Errorf("the incident of a failure is %+v", first)
	}
}

func TestAnAnswerThatWaitedIsNotOnlySlightlyOld(t *testing.T) {
	s := &scriptedCluster{}
	s.add(0, histories.Leads("n0", histories.Version{}, histories.UnknownTime))
	s.write(0, 100)
	s.fault("pause", 0, 1000, 5000)
	s.add(2000, histories.Leads("n1", histories.Version{}, histories.UnknownTime))
	s.write(1, 2100)
	s.do("read", 0, 2102, 5001, histories.OK, 1)
	v, err := checker.Check(t.Context(), s.sorted(t), checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if want := "2 ms old; reads had to wait, so an answer came 2.9 s after the write that it missed."; !strings.HasSuffix(v.Incident.Text, want) {
		t.Error(v.Incident.Text)
	}
}

func TestNodesThatNoOperationNamesGiveAWarning(t *testing.T) {
	for target, warns := range map[string]bool{"10.0.0.2": true, "b": false} {
		v, err := checker.Check(t.Context(), script.History(t, script.Instant, "1s a write x; 2s start-isolate "+strconv.Quote(target)+"; 3s a write y; 4s b read x"), checker.Options{})
		if err != nil || v.Warns(verdicts.CodeUnknownNodes) != warns {
			t.Errorf("%s: %v, %q", target, err, v.Warnings())
		}
	}
}
