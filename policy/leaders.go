package policy

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
)

// This file has the requirements about deposed leaders. Each fails only on a read that is known to be a deposed
// leader's, and holds only if no open read could break it.

const noLeaders = "the history names no leader"

// hasTimes reports whether all operations and leaders have times, so that failovers were measured.
func hasTimes(v *checker.Verdict) bool {
	return v.LongestOutage != nil && !slices.ContainsFunc(v.Leaders, func(t checker.Term) bool { return t.FromMS == nil })
}

// allEpisodes returns the episodes of a verdict, the worst first. The system's own log may show more, since it proves
// writes of unknown outcome.
func allEpisodes(v *checker.Verdict) []checker.Episode {
	return slices.Concat(v.RankedEpisodes(nil), v.CompletedByLog().Episodes)
}

func isOpen(e checker.Episode) bool { return e.Open != nil }

func noStaleLeader(v *checker.Verdict) (checker.Answer, string) {
	episodes := allEpisodes(v)
	if i := slices.IndexFunc(episodes, func(e checker.Episode) bool { return e.DeposedLeader }); i >= 0 {
		return checker.Violated, episodes[i].Summary() + onPath(episodes[i].Path)
	}
	if i := slices.IndexFunc(episodes, isOpen); i >= 0 {
		return checker.Undecided, openReadText(episodes[i].Open, "")
	}
	unmeasured := func(p *checker.Verdict) bool { return !p.Measured && p.Levels[checker.Linearizable] != checker.Holds }
	// Episodes of deposed leaders and open ones are listed before those of lag, so only others can crowd them out.
	listsLag := slices.ContainsFunc(v.Episodes, func(e checker.Episode) bool { return e.ContradictoryReads == 0 })
	switch {
	case v.Levels[checker.Linearizable] == checker.Holds:
		return checker.Holds, "no read was stale"
	case !v.NamesLeaders():
		return checker.Undecided, noLeaders + ", so stale reads may be a deposed leader's"
	case len(v.Failovers) == 0 && hasTimes(v) && v.MissingLeader == "" && !v.Warns(checker.CodeInternalError):
		return checker.Holds, "the leader never changed"
	case slices.ContainsFunc(pathVerdicts(v), unmeasured):
		return checker.Undecided, "staleness could not be measured on every key"
	case slices.ContainsFunc(v.Episodes, func(e checker.Episode) bool { return e.Node == "" }):
		return checker.Undecided, "some stale reads name no node"
	case v.Warns(checker.CodeUnknownNodes) || v.Warns(checker.CodeInternalError) || (v.MoreEpisodes > 0 && !listsLag):
		return checker.Undecided, "not every stale read could be related to the leaders"
	}
	return checker.Holds, "no deposed leader served a stale read"
}

// openReadText says which read is open, and what to record. effect is a clause about what it would mean, or "".
func openReadText(read *checker.OpenRead, effect string) string {
	text := "the read"
	if read.Node != "" {
		text += " at " + read.Node
	}
	when := fmt.Sprintf("event %d", read.Event)
	if read.AtMS != nil {
		when = fmt.Sprintf("%.3f s (%s)", *read.AtMS/1000, when)
	}
	return fmt.Sprintf("%s%s that returned at %s may have been a deposed leader's%s; to decide it, %s", text, onPath(read.Path), when, effect, read.Remedy)
}

func staleLeadersTested(v *checker.Verdict) (checker.Answer, string) {
	switch {
	case !v.NamesLeaders():
		return checker.Violated, noLeaders
	case v.WhyUntested() == "":
		return checker.Holds, "reads reached an old leader after its successor's first write"
	case !hasTimes(v):
		return checker.Undecided, "failovers were not measured, which needs a time for every operation"
	case v.MissingLeader != "" || slices.ContainsFunc(v.Episodes, isOpen):
		return checker.Undecided, v.WhyUntested()
	}
	return checker.Violated, v.WhyUntested()
}

// overlaps checks whether every old leader stopped answering within a time after its successor's first write.
func overlaps(v *checker.Verdict, limit time.Duration) (checker.Answer, string) {
	limitMS := float64(limit) / 1e6
	worst := v.WorstFailover()
	open := openOverlap(v, limitMS)
	switch {
	case !hasTimes(v):
		return checker.Undecided, "overlaps were not measured, which needs a time for every operation"
	case !v.NamesLeaders():
		return checker.Undecided, noLeaders
	case worst != nil && *worst.OverlapMS > limitMS:
		return checker.Violated, overlapText(worst)
	case open != "":
		return checker.Undecided, open
	case v.MissingLeader != "" && worst == nil:
		return checker.Undecided, v.MissingLeader
	case v.Warns(checker.CodeInternalError):
		return checker.Undecided, "not every read could be related to the leaders"
	case len(v.Failovers) == 0:
		return checker.Holds, "the leader never changed"
	case slices.ContainsFunc(v.Failovers, func(f checker.Failover) bool { return f.UntilHealed }):
		return checker.Holds, overlapText(worst) + "; a longer fault may give a longer overlap"
	case worst != nil && *worst.OverlapMS > 0:
		return checker.Holds, overlapText(worst)
	case slices.ContainsFunc(v.Failovers, func(f checker.Failover) bool { return f.Open != nil }):
		return checker.Holds, "an old leader may have answered after its successor's first write, but within the limit"
	case worst == nil && v.WhyUntested() != "":
		return checker.Undecided, v.WhyUntested()
	}
	return checker.Holds, "no old leader answered as leader after its successor's first write"
}

func overlapText(f *checker.Failover) string {
	return fmt.Sprintf("%s still answered%s %s after the first write under %s", f.Old, onPath(f.Path), ms(math.Ceil(*f.OverlapMS)), f.New)
}

// openOverlap describes an open read that may break a limit on overlaps. It is empty if there is none.
func openOverlap(v *checker.Verdict, limitMS float64) string {
	var reads []*checker.OpenRead
	for _, f := range v.Failovers {
		reads = append(reads, f.Open)
	}
	for _, e := range allEpisodes(v) {
		reads = append(reads, e.Open)
	}
	for _, read := range append(reads, v.LateAnswer) {
		if read != nil && read.OverlapMS != nil && *read.OverlapMS > limitMS {
			return openReadText(read, ", with an overlap of up to "+ms(math.Ceil(*read.OverlapMS)))
		}
	}
	return ""
}

func onPath(path string) string {
	if path == "" {
		return ""
	}
	return " on path " + path
}
