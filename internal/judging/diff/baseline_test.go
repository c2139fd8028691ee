package diff

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

type edit = func(*verdicts.Verdict)

func promising(l verdicts.Level) edit { return func(v *verdicts.Verdict) { v.Promise = l } }

func broken(l verdicts.Level) edit { return level(l, verdicts.Violated) }

func regressing(v *verdicts.Verdict) {
	v.Levels[verdicts.OrderedLag] = verdicts.Violated
	v.AnomalyCounts[verdicts.KindRegress] = 1
}

func losing(writes int) edit {
	return func(v *verdicts.Verdict) { v.Lost = &verdicts.Lost{Writes: writes, Acknowledged: 100} }
}

// struck adds a fault at the leader.
func struck(name string, tookEffect, deposed bool) edit {
	return func(v *verdicts.Verdict) {
		f := verdicts.TestedFault{TookEffect: tookEffect, AimedAtLeader: true, LeaderChanged: &deposed}
		f.Name = name
		v.Tested = &verdicts.Tested{Faults: []verdicts.TestedFault{f}}
	}
}

// reachingTheOldLeader comes after struck.
func reachingTheOldLeader(v *verdicts.Verdict) {
	v.Tested.LeaderChanges = []verdicts.LeaderChange{{Reads: 10}}
}

func of(verdicts ...*verdicts.Verdict) []*verdicts.Verdict { return verdicts }

var usual = Options{Tolerance: Tolerance{Share: 0.25, Floor: 5 * time.Millisecond}}

func TestAgainst(t *testing.T) {
	lag := promising(verdicts.OrderedLag)
	nothing := promising(verdicts.None)
	cut := struck("isolate-leader", true, true)
	undecided := level(verdicts.OrderedLag, verdicts.Undecided)
	for name, test := range map[string]struct {
		baseline        []*verdicts.Verdict
		new             *verdicts.Verdict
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
		"an undecided run excuses nothing":                {of(verdict(lag, undecided), verdict(lag)), verdict(lag, broken(verdicts.OrderedLag)), Worse, Worse},
		"an undecided run among decided ones":             {of(verdict(lag, undecided), verdict(lag)), verdict(lag), Same, Same},
		"a level beyond the promise":                      {of(verdict(lag)), verdict(lag, broken(verdicts.MonotonicReads), kind("monotonic-reads", 1)), Worse, Same},
		"a level of a promise that was weakened":          {of(verdict(promising(verdicts.MonotonicReads))), verdict(nothing, broken(verdicts.MonotonicReads)), Worse, Worse},
		"a new kind that breaks the promise":              {of(verdict(lag, regressing)), verdict(lag, regressing, kind("fork", 1)), Worse, Worse},
		"no promise, and a new way to diverge":            {of(verdict(nothing), verdict(nothing, regressing)), verdict(nothing, regressing, kind("fork", 1)), Worse, Same},
		"no promise, and the first divergence":            {of(verdict(nothing), verdict(nothing)), verdict(nothing, regressing), Worse, Worse},
		"no promise, and undecided":                       {of(verdict(nothing)), verdict(nothing, undecided), Open, Open},
		"the first lost writes":                           {of(verdict(losing(0)), verdict(losing(0))), verdict(losing(1)), Worse, Worse},
		"more lost writes":                                {of(verdict(losing(0)), verdict(losing(1))), verdict(losing(9)), Same, Same},
		"lost writes that are not known any more":         {of(verdict(losing(1))), verdict(undecided), Open, Open},
		"lost writes that are ruled out now":              {of(verdict(losing(1))), verdict(), Better, Better},
		"the first lost writes, after none were shown":    {of(verdict()), verdict(losing(1)), Worse, Worse},
		"an undecided run":                                {of(verdict()), verdict(func(v *verdicts.Verdict) { v.Kept = verdicts.Undecided }), Open, Open},
		"an interrupted run":                              {of(verdict()), verdict(func(v *verdicts.Verdict) { v.Unfinished = &verdicts.Unfinished{} }), Open, Open},
		"a path without reads":                            {of(verdict()), verdict(func(v *verdicts.Verdict) { v.Reads = 0 }), Open, Open},
		"a path that one run read is gone":                {of(overPaths("a", "b", "c"), overPaths("a", "b")), overPaths("a", "b"), Open, Open},
		"the same fault":                                  {of(verdict(cut)), verdict(cut), Same, Same},
		"no fault":                                        {of(verdict(cut)), verdict(fresh), Open, Open},
		"another fault":                                   {of(verdict(cut)), verdict(struck("kill-leader", true, true)), Open, Open},
		"a fault without effect":                          {of(verdict(cut)), verdict(struck("isolate-leader", false, false)), Open, Open},
		"a leader that stayed":                            {of(verdict(cut), verdict(cut), verdict()), verdict(struck("isolate-leader", true, false)), Open, Open},
		"no read at the deposed leader":                   {of(verdict(cut, reachingTheOldLeader)), verdict(cut), Open, Open},
		"a fault that was never injected":                 {of(verdict()), verdict(func(v *verdicts.Verdict) { v.Warn(verdicts.CodeFaultMissed, "missed") }), Open, Open},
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
	d := Against(of(verdict()), verdict(broken(verdicts.MonotonicReads), kind("monotonic-reads", 3)), usual)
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
	run := rapid.Custom(func(t *rapid.T) *verdicts.Verdict {
		edits := []edit{regressing, broken(verdicts.MonotonicReads), kind("fork", 1), promising(verdicts.OrderedLag), worst(900), worst(20)}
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
