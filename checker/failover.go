package checker

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/histories"
)

// Failover is one change of leader as one read path shows it, or as writes do. docs/verdict.md lists its fields.
type Failover = leaders.Failover

// setFailovers adds the failovers of a history with times, in order. v has its episodes.
func (v *Verdict) setFailovers(h *histories.History, account *leaders.Account) {
	if !account.NamesLeaders() {
		return
	}
	reads := leaders.Reads{Wrong: map[int32]leaders.WrongReads{}}
	for _, path := range h.Paths {
		reads.Measured = append(reads.Measured, cmp.Or(v.Paths[pathName(path)], v).hasAllStaleReads())
	}
	for _, e := range v.Episodes {
		if e.DeposedLeader {
			reads.Wrong[int32(e.LastEvent)] = leaders.WrongReads{StaleAsLeader: e.StaleReads, Key: e.Key}
		} else if e.Open != nil {
			reads.Wrong[int32(e.LastEvent)] = leaders.WrongReads{}
		}
	}
	overlaps := account.MeasureOverlaps(reads)
	unmeasured, cleared := account.Unmeasured(reads)
	v.MissingLeader = account.MissingLeader()
	v.LateAnswer = overlaps.LateAnswer
	v.Failovers = overlaps.Failovers
	v.LeaderBasis = &LeaderBasis{
		Cleared: v.leaderBasis().Cleared | cleared, Reached: overlaps.Reached, Excluded: overlaps.Excluded,
		Unmeasured: unmeasured, UnknownNodes: account.HasUnknownNodes(),
	}
}

func (v *Verdict) hasAllStaleReads() bool { return v.Measured || v.Levels[Linearizable] == Holds }

// WorstFailover returns the failover with the longest overlap, or nil if none was measured.
func (v *Verdict) WorstFailover() *Failover { return leaders.Worst(v.Failovers) }

// NamesLeaders reports whether the history says who led the cluster, or any key.
func (v *Verdict) NamesLeaders() bool {
	return len(v.Leaders) > 0 || v.KeysHaveLeaders || (v.Tested != nil && v.Tested.LeaderChanges != nil)
}

// WhyUntested says why a history with leaders could not have shown a stale-leader read. It is empty if it
// could.
func (v *Verdict) WhyUntested() string {
	changes := len(v.Failovers)
	asked := slices.ContainsFunc(v.Failovers, func(f Failover) bool { return f.Reads > 0 })
	onlyCluster := false
	if t := v.Tested; t != nil {
		changes = len(t.LeaderChanges)
		asked = slices.ContainsFunc(t.LeaderChanges, func(c LeaderChange) bool { return c.Reads > 0 })
		onlyCluster = t.LedKeys > 0 && !slices.ContainsFunc(t.LeaderChanges, func(c LeaderChange) bool { return c.Key != "" })
	}
	switch {
	case asked || slices.ContainsFunc(v.Episodes, func(e Episode) bool { return e.DeposedLeader }):
		return ""
	case v.MissingLeader != "":
		return v.MissingLeader
	case slices.ContainsFunc(v.Episodes, func(e Episode) bool { return e.Open != nil }):
		return "the history does not show whether a read reached a deposed leader"
	case changes == 0:
		return "the leader never changed"
	case onlyCluster:
		return "the cluster's leader changed, but that of no partition or key did"
	}
	return "no read reached an old leader after its successor's first write"
}
