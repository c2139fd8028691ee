package diff

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// verdict is one on lagging reads, changed by edits.
func verdict(edits ...func(*verdicts.Verdict)) *verdicts.Verdict {
	v := verdicttest.OfReads(verdicts.PathResult{
		Staleness:     verdicts.Staleness{Measured: true, StaleReads: 10, StalenessMS: verdicts.Spread{P50: 10, P99: 80, Max: 100}},
		Reads:         100,
		Levels:        map[verdicts.Level]verdicts.Answer{verdicts.Linearizable: verdicts.Violated, verdicts.OrderedLag: verdicts.Holds},
		AnomalyCounts: map[verdicts.Kind]int{"stale": 10, "not-linearizable": 1},
	})
	for _, l := range verdicts.Levels() {
		if _, ok := v.Levels[l]; !ok {
			v.Levels[l] = verdicts.Holds
		}
	}
	for _, edit := range edits {
		edit(v)
	}
	return v
}

func level(l verdicts.Level, a verdicts.Answer) func(*verdicts.Verdict) {
	return func(v *verdicts.Verdict) { v.Levels[l] = a }
}

func worst(ms float64) func(*verdicts.Verdict) {
	return func(v *verdicts.Verdict) { v.StalenessMS.Max = ms }
}

func kind(k verdicts.Kind, n int) func(*verdicts.Verdict) {
	return func(v *verdicts.Verdict) { v.AnomalyCounts[k] = n }
}

func unmeasured(v *verdicts.Verdict) { v.Measured = false }

func untimedReads(v *verdicts.Verdict) { v.Untimed, v.StalenessMS = v.StaleReads, verdicts.Spread{} }

func ofLog(v *verdicts.Verdict) { v.Model, v.Measured = "log", false }

func fresh(v *verdicts.Verdict) {
	v.StaleReads, v.StalenessMS = 0, verdicts.Spread{}
}

func log(counts map[verdicts.Kind]int) func(*verdicts.Verdict) {
	return func(v *verdicts.Verdict) { v.WithLog = &verdicts.WithLog{AnomalyCounts: counts} }
}

func overPaths(names ...string) *verdicts.Verdict {
	v := verdicttest.OfHistory(verdicts.HistoryResult{Paths: map[string]*verdicts.PathResult{}})
	for _, name := range names {
		v.Paths[name] = &verdict().PathResult
	}
	return v
}

// contradicting returns a verdict whose paths contradict each other.
func contradicting(names ...string) *verdicts.Verdict {
	v := overPaths(names...)
	v.Paths[verdicts.Together] = &verdict(level(verdicts.OrderedLag, verdicts.Violated)).PathResult
	return v
}

// completing adds what the system's own log tells about the writes of unknown outcome.
func completing(edits ...func(*verdicts.Verdict)) func(*verdicts.Verdict) {
	return func(v *verdicts.Verdict) { v.WithLog = &verdicts.WithLog{Judgement: &verdict(edits...).HistoryResult} }
}

func TestBetween(t *testing.T) {
	for name, test := range map[string]struct {
		old, new *verdicts.Verdict
		trend    Trend
	}{
		"a verdict is the same as itself":                  {verdict(), verdict(), Same},
		"a level that held is broken":                      {verdict(), verdict(level(verdicts.OrderedLag, verdicts.Violated)), Worse},
		"a level that was broken holds":                    {verdict(level(verdicts.OrderedLag, verdicts.Violated)), verdict(), Better},
		"what held is undecided":                           {verdict(), verdict(level(verdicts.OrderedLag, verdicts.Undecided)), Open},
		"what was undecided is broken":                     {verdict(level(verdicts.OrderedLag, verdicts.Undecided)), verdict(level(verdicts.OrderedLag, verdicts.Violated)), Open},
		"what is undecided twice is not the same":          {verdict(level(verdicts.OrderedLag, verdicts.Undecided)), verdict(level(verdicts.OrderedLag, verdicts.Undecided)), Open},
		"staleness within the tolerance":                   {verdict(), verdict(worst(130)), Same},
		"staleness beyond it":                              {verdict(), verdict(worst(130.1)), Worse},
		"staleness that shrank within the tolerance":       {verdict(), verdict(worst(80)), Same},
		"staleness that shrank beyond it":                  {verdict(), verdict(worst(50)), Better},
		"stale reads where none were":                      {verdict(fresh), verdict(), Worse},
		"no stale reads where some were":                   {verdict(), verdict(fresh), Better},
		"stale reads where none were, below the floor":     {verdict(fresh), verdict(func(v *verdicts.Verdict) { v.StalenessMS = verdicts.Spread{P50: 1, P99: 4, Max: 5} }), Same},
		"staleness that could not be measured":             {verdict(), verdict(unmeasured), Open},
		"stale reads without times":                        {verdict(), verdict(untimedReads), Open},
		"a new kind of anomaly":                            {verdict(), verdict(kind("fork", 1)), Worse},
		"a kind of anomaly that is gone":                   {verdict(kind("fork", 1)), verdict(), Better},
		"a kind of anomaly that is there more often":       {verdict(kind("fork", 1)), verdict(kind("fork", 9)), Same},
		"stale reads are told by their staleness":          {verdict(), verdict(kind("stale", 0)), Same},
		"worse wins over better":                           {verdict(kind("fork", 1)), verdict(kind("regress", 1)), Worse},
		"worse wins over open":                             {verdict(), verdict(kind("regress", 1), unmeasured), Worse},
		"open wins over better":                            {verdict(kind("fork", 1)), verdict(unmeasured), Open},
		"the same paths":                                   {overPaths("get", "sync"), overPaths("get", "sync"), Same},
		"a path that is not read any more":                 {overPaths("get", "sync"), overPaths("get"), Open},
		"a path that was not read before":                  {overPaths("get"), overPaths("get", "sync"), Open},
		"paths that contradict each other anew":            {overPaths("get", "sync"), contradicting("get", "sync"), Worse},
		"paths that do not contradict each other any more": {contradicting("get", "sync"), overPaths("get", "sync"), Better},
		"a second path that contradicts the first":         {overPaths("get"), contradicting("get", "sync"), Open},
		"a level that is broken on the one path, which has a name": {verdict(), verdicttest.OfHistory(verdicts.HistoryResult{
			Paths: map[string]*verdicts.PathResult{"get": &verdict(level(verdicts.OrderedLag, verdicts.Violated)).PathResult},
		}), Worse},
		"a level that is broken only with the log":               {verdict(log(nil)), verdict(completing(level(verdicts.OrderedLag, verdicts.Violated))), Worse},
		"a log that tells outcomes and breaks nothing":           {verdict(log(nil)), verdict(completing()), Same},
		"messages, which have no staleness":                      {verdict(ofLog), verdict(ofLog), Same},
		"a log that contradicts the clients anew":                {verdict(log(nil)), verdict(log(map[verdicts.Kind]int{"log-lost": 1})), Worse},
		"a log that is known now and contradicts the clients":    {verdict(), verdict(log(map[verdicts.Kind]int{"log-lost": 1})), Worse},
		"a log that is known now and agrees":                     {verdict(), verdict(log(nil)), Open},
		"a log that is not known any more":                       {verdict(log(nil)), verdict(), Open},
		"a verdict of an older format, which lacks some answers": {verdict(), verdict(level(verdicts.OrderedLag, "")), Open},
	} {
		t.Run(name, func(t *testing.T) {
			d := Against(of(test.old), test.new, Options{Tolerance: Tolerance{Share: 0.25, Floor: 5 * time.Millisecond}})
			if d.Trend != test.trend {
				t.Errorf("%s, expected %s: %+v", d.Trend, test.trend, d.Changes)
			}
		})
	}
}

// TestWorseTurnedRoundIsBetter holds for any two verdicts that are decided and
// measured.
func TestWorseTurnedRoundIsBetter(t *testing.T) {
	round := map[Trend]Trend{Worse: Better, Better: Worse, Same: Same}
	rapid.Check(t, func(t *rapid.T) {
		any := func(name string) *verdicts.Verdict {
			answer := rapid.SampledFrom([]verdicts.Answer{verdicts.Holds, verdicts.Violated})
			return verdict(
				level(verdicts.OrderedLag, answer.Draw(t, name+" ordered lag")), level(verdicts.Linearizable, answer.Draw(t, name+" linearizable")),
				worst(rapid.Float64Range(0, 1000).Draw(t, name+" max")), kind("fork", rapid.IntRange(0, 2).Draw(t, name+" forks")),
			)
		}
		old, new := any("old"), any("new")
		there, back := Against(of(old), new, Options{Tolerance: Tolerance{Share: 0.25}}), Against(of(new), old, Options{Tolerance: Tolerance{Share: 0.25}})
		for i, c := range there.Changes {
			if back.Changes[i].Trend != round[c.Trend] {
				t.Errorf("%+v one way, %+v the other", c, back.Changes[i])
			}
		}
	})
}
