package diff

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/stalemate-io/stalemate/checker"
)

type edit = func(*checker.Verdict)

func promising(l checker.Level) edit { return func(v *checker.Verdict) { v.Promise = l } }

func broken(l checker.Level) edit { return level(l, checker.Violated) }

func regressing(v *checker.Verdict) {
	v.Levels[checker.OrderedLag] = checker.Violated
	v.AnomalyCounts[checker.KindRegress] = 1
}

func losing(writes int) edit {
	return func(v *checker.Verdict) { v.Lost = &checker.Lost{Writes: writes, Acknowledged: 100} }
}

// struck adds a fault at the leader.
func struck(name string, tookEffect, deposed bool) edit {
	return func(v *checker.Verdict) {
		f := checker.TestedFault{TookEffect: tookEffect, AimedAtLeader: true, LeaderChanged: &deposed}
		f.Name = name
		v.Tested = &checker.Tested{Faults: []checker.TestedFault{f}}
	}
}

// reachingTheOldLeader comes after struck.
func reachingTheOldLeader(v *checker.Verdict) {
	v.Tested.LeaderChanges = []checker.LeaderChange{{Reads: 10}}
}

func of(verdicts ...*checker.Verdict) []*checker.Verdict { return verdicts }

var usual = Options{Tolerance: Tolerance{Share: 0.25, Floor: 5 * time.Millisecond}}

func TestAgainst(t *testing.T) {
	lag := promising(checker.OrderedLag)
	nothing := promising(checker.None)
	cut := struck("isolate-leader", true, true)
	undecided := level(checker.OrderedLag, checker.Undecided)
	for name, test := range map[string]struct {
		baseline        []*checker.Verdict
		new             *checker.Verdict
		all, levelsOnly Trend
	}{
		"staleness within the tolerance of the worst run": {of(verdict(), verdict(worst(400))), verdict(worst(505)), Same, Same},
		"staleness beyond it":                             {of(verdict(), verdict(worst(400))), verdict(worst(506)), Worse, Same},
		"staleness between the runs":                      {of(verdict(), verdict(worst(900))), verdict(worst(300)), Same, Same},
		"staleness below the best run":                    {of(verdict(), verdict(worst(900))), verdict(worst(50)), Better, Same},
		"what one run had before":                         {of(verdict(lag), verdict(lag, regressing)), verdict(lag, regressing), Same, Same},
		"what only one run had is gone":                   {of(verdict(lag), verdict(lag, regressing)), verdict(lag), Same, Same},
		"what every run had is gone":                      {of(verdict(lag, regressing), verdict(lag, regressing)), verdict(lag), Better, Better},
		"what no run had":                                 {of(verdict(lag), verdict(lag)), verdict(lag, regressing), Worse, Worse},
		"an undecided run excuses nothing":                {of(verdict(lag, undecided), verdict(lag)), verdict(lag, broken(checker.OrderedLag)), Worse, Worse},
		"an undecided run among decided ones":             {of(verdict(lag, undecided), verdict(lag)), verdict(lag), Same, Same},
		"a level beyond the promise":                      {of(verdict(lag)), verdict(lag, broken(checker.MonotonicReads), kind("monotonic-reads", 1)), Worse, Same},
		"a level of a promise that was weakened":          {of(verdict(promising(checker.MonotonicReads))), verdict(nothing, broken(checker.MonotonicReads)), Worse, Worse},
		"a new kind that breaks the promise":              {of(verdict(lag, regressing)), verdict(lag, regressing, kind("fork", 1)), Worse, Worse},
		"no promise, and a new way to diverge":            {of(verdict(nothing), verdict(nothing, regressing)), verdict(nothing, regressing, kind("fork", 1)), Worse, Same},
		"no promise, and the first divergence":            {of(verdict(nothing), verdict(nothing)), verdict(nothing, regressing), Worse, Worse},
		"no promise, and undecided":                       {of(verdict(nothing)), verdict(nothing, undecided), Open, Open},
		"the first lost writes":                           {of(verdict(losing(0)), verdict(losing(0))), verdict(losing(1)), Worse, Worse},
		"more lost writes":                                {of(verdict(losing(0)), verdict(losing(1))), verdict(losing(9)), Same, Same},
		"lost writes that are not known any more":         {of(verdict(losing(1))), verdict(), Open, Open},
		"an undecided run":                                {of(verdict()), verdict(func(v *checker.Verdict) { v.Kept = checker.Undecided }), Open, Open},
		"an interrupted run":                              {of(verdict()), verdict(func(v *checker.Verdict) { v.Unfinished = &checker.Unfinished{} }), Open, Open},
		"a path without reads":                            {of(verdict()), verdict(func(v *checker.Verdict) { v.Reads = 0 }), Open, Open},
		"a path that one run read is gone":                {of(overPaths("a", "b", "c"), overPaths("a", "b")), overPaths("a", "b"), Open, Open},
		"the same fault":                                  {of(verdict(cut)), verdict(cut), Same, Same},
		"no fault":                                        {of(verdict(cut)), verdict(fresh), Open, Open},
		"another fault":                                   {of(verdict(cut)), verdict(struck("kill-leader", true, true)), Open, Open},
		"a fault without effect":                          {of(verdict(cut)), verdict(struck("isolate-leader", false, false)), Open, Open},
		"a leader that stayed":                            {of(verdict(cut), verdict(cut), verdict()), verdict(struck("isolate-leader", true, false)), Open, Open},
		"no read at the deposed leader":                   {of(verdict(cut, reachingTheOldLeader)), verdict(cut), Open, Open},
		"a fault that was never injected":                 {of(verdict()), verdict(func(v *checker.Verdict) { v.Warn(checker.CodeFaultMissed, "missed") }), Open, Open},
		"worse without a fault":                           {of(verdict(lag, cut)), verdict(lag, regressing), Worse, Worse},
	} {
		if d := Against(test.baseline, test.new, usual); d.Trend != test.all {
			t.Errorf("%s: %s, want %s: %+v", name, d.Trend, test.all, d.Changes)
		}
		if d := Against(test.baseline, test.new, Options{LevelsOnly: true}); d.Trend != test.levelsOnly {
			t.Errorf("%s, levels only: %s, want %s: %+v", name, d.Trend, test.levelsOnly, d.Changes)
		}
	}
}

func TestTheBaselineIsShownAsARange(t *testing.T) {
	d := Against(of(verdict(worst(900)), verdict(regressing), verdict(worst(95))), verdict(), usual)
	for what, want := range map[string]string{
		"staleness max": "95 ms to 900 ms", "staleness p50": "10 ms", "ordered-lag": "holds in 2, violated in 1", "regress": "0 to 1",
	} {
		if !slices.ContainsFunc(d.Changes, func(c Change) bool { return c.What == what && c.Old == want }) {
			t.Errorf("%s: no %q in %+v", what, want, d.Changes)
		}
	}
}

func TestALevelAndTheKindOfItsNameStayApart(t *testing.T) {
	d := Against(of(verdict()), verdict(broken(checker.MonotonicReads), kind("monotonic-reads", 3)), usual)
	var olds []string
	for _, c := range d.Changes {
		if c.Trend == Worse {
			olds = append(olds, c.Old)
		}
	}
	if !slices.Equal(olds, []string{"holds", "0"}) {
		t.Errorf("got %+v", d.Changes)
	}
}

func TestARunIsTheSameAsABaselineThatHasIt(t *testing.T) {
	run := rapid.Custom(func(t *rapid.T) *checker.Verdict {
		edits := []edit{regressing, broken(checker.MonotonicReads), kind("fork", 1), promising(checker.OrderedLag), worst(900), worst(20)}
		return verdict(rapid.SliceOfN(rapid.SampledFrom(edits), 0, 4).Draw(t, "edits")...)
	})
	rapid.Check(t, func(t *rapid.T) {
		baseline := rapid.SliceOfN(run, 1, 5).Draw(t, "baseline")
		o := usual
		o.LevelsOnly = rapid.Bool().Draw(t, "levels only")
		if d := Against(baseline, rapid.SampledFrom(baseline).Draw(t, "new"), o); d.Trend != Same {
			t.Fatalf("%s: %+v", d.Trend, d.Changes)
		}
	})
}
