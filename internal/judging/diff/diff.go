// Package diff tells what got worse between two verdicts on the same system: a
// level that held and holds no more, staleness that grew beyond what chance
// explains, a kind of anomaly that was not there before.
//
// Runs against real clusters are never alike, so numbers are compared with a
// tolerance and answers are not: a level either holds or does not. A baseline of
// several runs shows how much both vary. The new verdict is compared with each of
// them (diff.go), and the results are merged (baseline.go).
package diff

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Tolerance says how much staleness may grow before it counts as worse: by a
// Share of what it was, and by Floor beyond that.
type Tolerance struct {
	Share float64 // 0.25 is a quarter more
	Floor time.Duration
}

// Trend says which way something went.
type Trend string

// The trends. Open is what cannot be compared, since one of the two verdicts
// does not know it.
const (
	Worse  Trend = "worse"
	Better Trend = "better"
	Same   Trend = "same"
	Open   Trend = "unknown"
	// Unpromised is a change that does not count with Options.LevelsOnly.
	Unpromised Trend = "unpromised"
)

// Change is one thing that both verdicts speak of.
type Change struct {
	// Path is the read path, empty if a verdict has none.
	Path string `json:"path,omitempty"`
	// What was compared: a level, a quantile of staleness, a kind of anomaly.
	What  string `json:"what"`
	Old   string `json:"old"`
	New   string `json:"new"`
	Trend Trend  `json:"trend"`

	// amount is the number that Old shows, unless there is no unit.
	amount float64
	unit   unit
	ofKind bool
}

// unit is what the values of a change measure.
type unit int

const (
	noUnit unit = iota
	milliseconds
	occurrences
)

// OfStaleness reports whether the change is one of staleness.
func (c Change) OfStaleness() bool { return c.unit == milliseconds }

// Title is What, and tells a kind of anomaly from the level with the same name.
func (c Change) Title() string {
	if c.ofKind {
		return "anomaly " + c.What
	}
	return c.What
}

// Diff is all that was compared.
type Diff struct {
	// Trend is worse where anything is, else open where anything is, else
	// better where anything is, else the same.
	Trend   Trend    `json:"trend"`
	Changes []Change `json:"changes"`
	// Runs counts the verdicts of the baseline.
	Runs int `json:"baseline_runs"`
}

// Answer says whether nothing got worse.
func (d *Diff) Answer() verdicts.Answer {
	switch d.Trend {
	case Worse:
		return verdicts.Violated
	case Open:
		return verdicts.Undecided
	}
	return verdicts.Holds
}

// verdictComparison collects the changes from one verdict to another.
type verdictComparison struct {
	Options
	isElection bool
	changes    []Change
}

// compareVerdicts compares an old verdict with a new one.
func compareVerdicts(old, new *verdicts.Verdict, o Options) []Change {
	d := &verdictComparison{Options: o, isElection: new.Election != nil}
	olds, news := verdictsByPath(&old.HistoryResult), verdictsByPath(&new.HistoryResult)
	if len(old.Paths) < 2 && len(new.Paths) < 2 && len(old.Paths) != len(new.Paths) {
		olds, news = withoutSinglePathName(olds), withoutSinglePathName(news)
	}
	either := maps.Clone(olds)
	maps.Copy(either, news)
	for _, name := range slices.Sorted(maps.Keys(either)) {
		d.comparePath(name, olds, news)
	}
	d.compareLogChecks(old, new)
	d.compareLostWrites(knownLoss(old), knownLoss(new))
	d.compareLimits(old, new)
	d.compareOverlaps(old, new)
	d.compareRequiredLevels(old, new)
	return d.changes
}

// compareOverlaps tells if only one of two elections had an overlap. Whether that is worse is up to the requirements.
func (d *verdictComparison) compareOverlaps(old, new *verdicts.Verdict) {
	count := func(v *verdicts.Verdict) int { return len(v.Episodes) + v.MoreEpisodes }
	if old.Election != nil && new.Election != nil && (count(old) == 0) != (count(new) == 0) {
		d.add("", "overlaps of leaders", strconv.Itoa(count(old)), strconv.Itoa(count(new)), Unpromised)
	}
}

// verdictsByPath returns the verdicts of all read paths, or the whole under the empty
// name.
func verdictsByPath(v *verdicts.HistoryResult) map[string]*verdicts.PathResult {
	if len(v.Paths) > 0 {
		return v.Paths
	}
	return map[string]*verdicts.PathResult{"": &v.PathResult}
}

// withoutSinglePathName drops the name of a single path, which a verdict has only if writes were lost.
func withoutSinglePathName(paths map[string]*verdicts.PathResult) map[string]*verdicts.PathResult {
	for _, v := range paths {
		return map[string]*verdicts.PathResult{"": v}
	}
	return paths
}

func (d *verdictComparison) add(path, what, old, new string, trend Trend) {
	d.changes = append(d.changes, Change{Path: path, What: what, Old: old, New: new, Trend: trend})
}

// trendIfCounted returns the trend of a level or a kind, which may not count.
func (d *verdictComparison) trendIfCounted(trend Trend, counts bool) Trend {
	if d.LevelsOnly && !counts && trend != Same {
		return Unpromised
	}
	return trend
}

func (d *verdictComparison) comparePath(name string, olds, news map[string]*verdicts.PathResult) {
	old, new := olds[name], news[name]
	switch {
	case name == verdicts.Together && (old == nil || new == nil) && len(olds) > 1 && len(news) > 1:
		for _, l := range []verdicts.Level{verdicts.Linearizable, verdicts.OrderedLag} {
			d.compareAnswers(name, string(l), answerAcrossPaths(olds, l), answerAcrossPaths(news, l), sides{old, new}.countsLevel(l))
		}
		return
	case old == nil:
		d.add(name, "read path", "not read", "read", Open)
		return
	case new == nil:
		d.add(name, "read path", "read", "not read", Open)
		return
	case old.Reads > 0 && new.Reads == 0:
		d.add(name, "read path", "read", "not read", Open)
	}
	d.compareLevels(name, "", old, new)
	if !d.LevelsOnly && subjectOf(new) != verdicts.OfMessages && !d.isElection { // where staleness means nothing
		d.compareStaleness(name, old, new)
	}
	d.compareAnomalyKinds(name, old.AnomalyCounts, new.AnomalyCounts, sides{old, new})
}

func (d *verdictComparison) compareStaleness(name string, old, new *verdicts.PathResult) {
	d.compareQuantile(name, "staleness p50", old, new, func(s verdicts.Spread) float64 { return s.P50 })
	d.compareQuantile(name, "staleness p99", old, new, func(s verdicts.Spread) float64 { return s.P99 })
	d.compareQuantile(name, "staleness max", old, new, func(s verdicts.Spread) float64 { return s.Max })
}

// compareLevels compares which levels held; how is added to their names.
func (d *verdictComparison) compareLevels(path, how string, old, new *verdicts.PathResult) {
	for _, l := range verdicts.Levels() {
		if l != verdicts.None && (old.Levels[l] != "" || new.Levels[l] != "") {
			d.compareAnswers(path, string(l)+how, old.Levels[l], new.Levels[l], sides{old, new}.countsLevel(l))
		}
	}
}

// answerAcrossPaths returns whether a level holds for the reads of all paths. Without a verdict on
// them the paths do not contradict each other, so that it holds if it holds on each.
func answerAcrossPaths(paths map[string]*verdicts.PathResult, l verdicts.Level) verdicts.Answer {
	if v := paths[verdicts.Together]; v != nil {
		return v.Levels[l]
	}
	answer := verdicts.Holds
	for _, v := range paths {
		if a := v.Levels[l]; a != verdicts.Holds && answer != verdicts.Violated {
			answer = a
		}
	}
	return answer
}

// compareAnswers compares whether a level held. What an undecided answer hides is not
// known, so that nothing can be said but where a proof is there: broken now,
// and not known to be so before.
func (d *verdictComparison) compareAnswers(path, what string, old, new verdicts.Answer, counts bool) {
	trend := Same
	switch {
	case old == new && old != verdicts.Undecided:
	case old == verdicts.Holds && new == verdicts.Violated:
		trend = Worse
	case old == verdicts.Violated && new == verdicts.Holds:
		trend = Better
	default:
		trend = Open
	}
	d.add(path, what, answerWord(old), answerWord(new), d.trendIfCounted(trend, counts))
}

func answerWord(a verdicts.Answer) string { return cmp.Or(string(a), "not checked") }

// compareQuantile compares one quantile of the staleness of reads. Only stale reads count toward a
// quantile, so it is zero if no read was stale.
func (d *verdictComparison) compareQuantile(path, what string, old, new *verdicts.PathResult, of func(verdicts.Spread) float64) {
	a, b := of(old.StalenessMS), of(new.StalenessMS)
	shown := func(v *verdicts.PathResult, x float64) string {
		switch {
		case !v.Measured:
			return "at least " + timetext.Exact(timetext.FromMS(x))
		case isUntimed(v, x):
			return "unknown"
		case v.StaleReads == 0:
			return "none stale"
		}
		return timetext.Exact(timetext.FromMS(x))
	}
	trend := Same
	switch {
	case !old.Measured || !new.Measured || isUntimed(old, a) || isUntimed(new, b):
		trend = Open
	case b > d.Tolerance.maxTolerated(a):
		trend = Worse
	case a > d.Tolerance.maxTolerated(b):
		trend = Better
	}
	d.changes = append(d.changes, Change{Path: path, What: what, Old: shown(old, a), New: shown(new, b), Trend: trend, amount: a, unit: milliseconds})
}

// isUntimed reports whether staleness is 0 only because the stale reads have no times.
func isUntimed(v *verdicts.PathResult, ms float64) bool { return ms == 0 && v.Untimed > 0 }

// maxTolerated is how much counts as no more than x.
func (t Tolerance) maxTolerated(x float64) float64 {
	return x*(1+t.Share) + float64(t.Floor)/float64(time.Millisecond)
}

// compareAnomalyKinds compares which kinds of anomalies there were. How often depends on how
// long a run was and counts for nothing, and that reads were stale is told by
// their staleness.
func (d *verdictComparison) compareAnomalyKinds(path string, old, new map[verdicts.Kind]int, of sides) {
	all := map[verdicts.Kind]bool{}
	for _, counts := range []map[verdicts.Kind]int{old, new} {
		for kind, n := range counts {
			if n > 0 && kind != verdicts.KindStale {
				all[kind] = true
			}
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(all)) {
		c := countChange(string(kind), old[kind], new[kind])
		c.Trend = d.trendIfCounted(c.Trend, of.countsKind(kind))
		c.Path = path
		c.ofKind = true
		d.changes = append(d.changes, c)
	}
}

// countChange compares two counts, of which at least one is not 0. Only a change from or to 0 has a trend.
func countChange(what string, old, new int) Change {
	trend := Same
	switch {
	case old == 0:
		trend = Worse
	case new == 0:
		trend = Better
	}
	return Change{What: what, Old: fmt.Sprint(old), New: fmt.Sprint(new), Trend: trend, amount: float64(old), unit: occurrences}
}

// knownLoss returns how many writes are lost, or nil if that is not known. A verdict may rule out a loss without a count.
func knownLoss(v *verdicts.Verdict) *verdicts.Lost {
	if v.Lost == nil && v.JudgeLoss().Status == verdicts.LossNone {
		return &verdicts.Lost{}
	}
	return v.Lost
}

// compareLostWrites compares whether acknowledged writes were lost. As with anomalies, it does not matter how many.
func (d *verdictComparison) compareLostWrites(old, new *verdicts.Lost) {
	const what = "lost writes"
	switch {
	case (old == nil || old.Writes == 0) && (new == nil || new.Writes == 0):
	case old == nil:
		d.add("", what, "not known", fmt.Sprint(new.Writes), Open)
	case new == nil:
		d.add("", what, fmt.Sprint(old.Writes), "not known", Open)
	default:
		d.changes = append(d.changes, countChange(what, old.Writes, new.Writes))
	}
}

// compareLogChecks compares how the system's own log contradicts the clients, and which levels hold with
// the outcomes that it tells.
func (d *verdictComparison) compareLogChecks(old, new *verdicts.Verdict) {
	a, b := old.CompletedByLog(), new.CompletedByLog()
	if a != &old.HistoryResult || b != &new.HistoryResult {
		olds, news := verdictsByPath(a), verdictsByPath(b)
		for _, name := range slices.Sorted(maps.Keys(olds)) {
			if news[name] != nil {
				d.compareLevels(name, ", with the log", olds[name], news[name])
			}
		}
	}
	switch {
	case old.WithLog == nil && new.WithLog == nil:
	case old.WithLog == nil || new.WithLog == nil:
		known := map[bool]string{true: "not known", false: "known"}
		d.add("", "the system's own log", known[old.WithLog == nil], known[new.WithLog == nil], Open)
		if new.WithLog != nil {
			d.compareAnomalyKinds("", nil, new.WithLog.AnomalyCounts, sides{&old.PathResult, &new.PathResult})
		}
	default:
		d.compareAnomalyKinds("", old.WithLog.AnomalyCounts, new.WithLog.AnomalyCounts, sides{&old.PathResult, &new.PathResult})
	}
}

func (d *Diff) worstTrend() Trend {
	for _, trend := range []Trend{Worse, Open, Better} {
		if slices.ContainsFunc(d.Changes, func(c Change) bool { return c.Trend == trend }) {
			return trend
		}
	}
	return Same
}
