package verdicts

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file has what a verdict says about the changes of leader in a store, and whether they tested anything. For the
// election of an application, see election.go.

// Failover measures one change of leader, from the node Old to the node New. It shows whether Old
// went on answering as leader after New had begun to accept writes:
//
//	1000 ms    Old is cut off
//	3000 ms    the first write under New is acknowledged    FirstWriteMS
//	3400 ms    Old answers a read for the last time         LastAnswerMS
//
// The 400 ms between the first write and the last answer are the overlap. A read that Old answers
// during the overlap can be stale.
//
// A change of leader has one Failover for each read path, and may have another for writes. Times
// are milliseconds since the start of the run. In the fields, "the first write" is always the first
// write under New.
type Failover struct {
	Old string `json:"old"` // The old leader.
	New string `json:"new"` // Its successor.
	// Key is the key or log whose leader changed. It is empty for the leader of the cluster.
	Key string `json:"key,omitempty"`
	// Path is the read path. It is empty if reads have no paths, or if none was sent to Old.
	Path string `json:"path,omitempty"`
	// FirstWriteMS is when the first write under New or a later leader was acknowledged. It is absent if there was
	// none.
	FirstWriteMS *float64 `json:"first_write_ms,omitempty"`
	// LastAnswerMS is when Old last answered. After the first write, only answers that it gave as
	// leader count.
	LastAnswerMS *float64 `json:"last_answer_ms,omitempty"`
	// OverlapMS is the time from the first write to the last answer. If it is negative, Old stopped
	// that long before the first write. It is absent if Old was not seen to stop: clients may have
	// left it, or it may have gone on as a follower. It is never negative if Open is set.
	OverlapMS *float64 `json:"overlap_ms,omitempty"`
	// UntilHealed is set if Old still answered when its fault was healed. A longer fault may give a longer overlap.
	UntilHealed bool `json:"until_healed,omitempty"`
	// CutBy is set if Old may have answered as leader after the first write, and was not seen to
	// stop by itself. It names the event that ended the measurement. The overlap then has no upper
	// bound.
	CutBy Cut `json:"cut_by,omitempty"`
	// FaultAgeMS is set along with CutBy if a longer fault could have completed the measurement. It
	// is how long the fault had lasted at the first write.
	FaultAgeMS *float64 `json:"fault_age_ms,omitempty"`
	// Reads counts the reads on this path that were sent to Old after the first write, and Answered
	// counts how many of them returned a result. In Go, see [LeaderChange].
	Reads    int `json:"reads"`
	Answered int `json:"answered"`
	// StaleReads counts the stale reads of the episodes in which Old is the deposed leader. They
	// may include reads that were sent before the first write, and missed an earlier write.
	StaleReads int `json:"stale_reads"`
	// Open is set if the overlap may have been longer than OverlapMS. It describes a read for which
	// the history does not show whether Old answered it as leader.
	Open *OpenRead `json:"open,omitempty"`
	// OfWrites is set if this entry measures the responses to writes, and not to reads. There is
	// such an entry only if Old may have acknowledged a write as leader after the first write.
	// Writes counts the writes for which that is certain.
	OfWrites bool `json:"of_writes,omitempty"`
	Writes   int  `json:"writes,omitempty"`
	// FirstWriteUnder is the leader under which the first write was acknowledged, unless that is New.
	FirstWriteUnder string `json:"first_write_under,omitempty"`
}

// Term is a period in which one node was the leader. Its times are milliseconds since the start of
// the run, and absent if the history has none.
type Term struct {
	Node string `json:"node"` // The leader.
	// Epoch is the system's number for the term, if it has one.
	Epoch *int64 `json:"epoch,omitempty"`
	// The node took over between EarliestMS and FromMS.
	EarliestMS *float64 `json:"earliest_ms,omitempty"`
	FromMS     *float64 `json:"from_ms,omitempty"`
	// ResignedMS is when the node was seen to have given up its role. That may be long after
	// its successor took over.
	ResignedMS *float64 `json:"resigned_ms,omitempty"`
}

// Cut names the event by which the test ended an overlap of two leaders. The overlap might otherwise have gone on.
type Cut string

const (
	// CutByHeal is the end of a fault that may have kept one leader from noticing the other.
	CutByHeal Cut = "heal"
	// CutByFault is a kill or a pause of one of the leaders.
	CutByFault Cut = "fault"
	// CutByEnd is the end of the history.
	CutByEnd Cut = "end"
	// CutByUnknown is the end of either a fault or the history. The verdict does not say which.
	CutByUnknown Cut = "unknown"
)

// WorstFailover returns the failover with the longest overlap, or nil if none was measured.
func (v *HistoryResult) WorstFailover() (worst *Failover) {
	for i := range v.Failovers {
		if f := &v.Failovers[i]; f.OverlapMS != nil && (worst == nil || *f.OverlapMS > *worst.OverlapMS) {
			worst = f
		}
	}
	return worst
}

// NamesLeaders reports whether the history says who led the cluster, or any key.
func (v *HistoryResult) NamesLeaders() bool {
	hasLeaderChanges := v.Tested != nil && v.Tested.LeaderChanges != nil
	return len(v.Leaders) > 0 || v.KeysHaveLeaders || hasLeaderChanges
}

// WhyUntested says why a history could not have shown a stale read at a deposed leader, for example
// because the leader never changed. A pass then says nothing about failovers. It returns "" if the
// history could have shown such a read.
//
// This is the only rule for that question. It decides --fail-on untested, whether a fault at the leader or a trouble has
// reached its aim, and whether a run goes on.
func (v *HistoryResult) WhyUntested() string {
	if why := v.whyOldLeaderUnasked(); why != "" || v.Tested == nil {
		return why
	}
	paths := v.Tested.PathsOutOfReach
	if len(paths) == 0 {
		return ""
	}
	return "each old leader had stopped serving before reads on " + english.List(paths) + " could be stale"
}

// whyOldLeaderUnasked is WhyUntested for the reads of all paths together.
func (v *HistoryResult) whyOldLeaderUnasked() string {
	if e := v.Election; e != nil && e.Changes > 0 {
		// An election has no reads. It tests something if a living leader was replaced, since a dead one cannot overlap
		// with its successor.
		if e.Tests == 0 && !e.TestsUnknown {
			return "no living leader was replaced"
		}
		return ""
	}
	// Take the changes of leader from v.Tested, which knows more about them, or else from
	// v.Failovers.
	changes := len(v.Failovers)
	wasOldLeaderRead := slices.ContainsFunc(v.Failovers, func(f Failover) bool { return f.Reads > 0 })
	onlyClusterLeaderChanged := false
	if t := v.Tested; t != nil {
		changes = len(t.LeaderChanges)
		wasOldLeaderRead = slices.ContainsFunc(t.LeaderChanges, func(c LeaderChange) bool { return c.Reads > 0 })
		keyChangedLeader := slices.ContainsFunc(t.LeaderChanges, func(c LeaderChange) bool { return c.Key != "" })
		onlyClusterLeaderChanged = t.LedKeys > 0 && !keyChangedLeader
	}
	switch facts := v.Facts; {
	case len(facts.DeposedLeaders) > 0: // a deposed leader was caught, so the history was able to show one
		return ""
	case facts.ReadsOnlyUnchangedKeys:
		return "reads reached an old leader, but only for keys that no later leader had changed"
	case wasOldLeaderRead:
		return ""
	case v.MissingLeader != "":
		return v.MissingLeader
	case len(facts.OpenReads) > 0:
		return "the history does not show whether a read reached a deposed leader"
	case changes == 0:
		return "the leader never changed"
	case onlyClusterLeaderChanged:
		return "the cluster's leader changed, but that of no partition or key did"
	}
	return "no read reached an old leader after its successor's first write"
}
