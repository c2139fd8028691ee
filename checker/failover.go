package checker

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/histories"
)

// Failover is one change of leader as one read path shows it. Its times are milliseconds since the
// start of the run.
type Failover struct {
	Old string `json:"old"`
	New string `json:"new"`
	// Key is the key or log whose leader changed. It is empty for the leader of the cluster.
	Key string `json:"key,omitempty"`
	// Path is empty if reads have no paths, or if none was sent to Old.
	Path string `json:"path,omitempty"`
	// FirstWriteMS is when the first write under New was acknowledged. It is absent if there was none.
	FirstWriteMS *float64 `json:"first_write_ms,omitempty"`
	// LastAnswerMS is when Old last answered a read without knowing of New.
	LastAnswerMS *float64 `json:"last_answer_ms,omitempty"`
	// OverlapMS is the time from the first write to the last answer. If it is negative, Old stopped in
	// time, with that margin. It is absent if Old was not seen to stop: clients may have left it, or it
	// may have gone on as a follower.
	OverlapMS *float64 `json:"overlap_ms,omitempty"`
	// UntilHealed is set if Old still answered when its fault was healed. A longer fault may give a longer overlap.
	UntilHealed bool `json:"until_healed,omitempty"`
	// Reads and Answered are as in LeaderChange, for this path.
	Reads    int `json:"reads"`
	Answered int `json:"answered"`
	// StaleReads are those of the episodes in which Old is the deposed leader. They may include reads
	// that were sent before the first write, and missed an earlier one.
	StaleReads int `json:"stale_reads"`
}

// WorstFailover returns the failover with the longest overlap, or nil if none was measured.
func (v *Verdict) WorstFailover() (worst *Failover) {
	for i := range v.Failovers {
		if f := &v.Failovers[i]; f.OverlapMS != nil && (worst == nil || *f.OverlapMS > *worst.OverlapMS) {
			worst = f
		}
	}
	return worst
}

// findFailovers returns the failovers of a history with times, in order. episodes are those of its verdict.
func findFailovers(h *histories.History, m Model, episodes []Episode) (all []Failover) {
	faults := findFaults(h)
	reigns := findReigns(h, faults)
	s := newScopes(h, reigns, m.d.leaders)
	roles := m.rolesIn(h)
	for _, c := range findChanges(s, reigns, faults) {
		if c.successor.Began.Latest == histories.UnknownTime {
			continue
		}
		change := Failover{Old: c.Node, New: c.successor.Node, Key: c.keyName()}
		var answers map[int16]*oldLeaderAnswers
		if c.firstWrite != nil {
			change.FirstWriteMS = knownMS(c.firstWrite.Return)
			answers = c.lastAnswers(s, roles)
		}
		if len(answers) == 0 {
			all = append(all, change)
		}
		for _, path := range slices.SortedFunc(maps.Keys(answers), func(a, b int16) int { return cmp.Compare(h.Paths[a], h.Paths[b]) }) {
			f := change
			f.Path = h.Paths[path]
			f.Reads = c.asked[path].reads
			f.Answered = c.asked[path].answered
			c.measureOverlap(&f, answers[path], episodes)
			all = append(all, f)
		}
	}
	return all
}

// oldLeaderAnswers is what became of the reads at an old leader over one path.
type oldLeaderAnswers struct {
	// last is the last read that it answered without knowing of its successor, or nil.
	last *histories.Operation
	// stopped is set if it left a later read unanswered, which was sent right after that one or before the
	// successor's first write.
	stopped bool
}

// lastAnswers follows the reads at the old leader by path, from shortly before its trouble began.
func (c *change) lastAnswers(s *scopes, roles *roles) map[int16]*oldLeaderAnswers {
	h := s.h
	since := c.successor.Began.Earliest
	if c.fault != nil {
		since = min(since, c.fault.From)
	}
	ops := h.Operations
	first := sort.Search(len(ops), func(i int) bool { return ops[i].Call >= since-2*episodeGap && ops[i].Invoked > c.Began.Position })
	answers := map[int16]*oldLeaderAnswers{}
	for i := first; i < len(ops) && (ops[i].Invoked < c.firstWrite.Completed || c.inDoubt(&ops[i])); i++ {
		op := &ops[i]
		if h.Nodes[op.Node] != c.Node || !roles.reads(op) || !s.covers(c.Key, op) || (op.Outcome == histories.Happened && c.mayLeadAgain(op)) {
			continue
		}
		if answers[op.Path] == nil {
			answers[op.Path] = &oldLeaderAnswers{}
		}
		a := answers[op.Path]
		resigned := c.Resigned != nil && op.Return > c.Resigned.Latest
		inTime := op.Completed < c.firstWrite.Completed
		cutOff := c.cutOffUntilReplaced() && op.Return < c.fault.To-c.fault.Healing && (c.Resigned == nil || op.Call < c.Resigned.Earliest)
		switch {
		case op.Outcome == histories.Happened && !resigned && (inTime || cutOff):
			if a.last == nil || op.Completed > a.last.Completed {
				a.last = op
				a.stopped = false
			}
		case (op.Invoked < c.firstWrite.Completed || (a.last != nil && op.Call < a.last.Return+2*moment)) && (resigned || op.Outcome != histories.Happened || op.Return-op.Call > moment):
			a.stopped = true
		}
	}
	return answers
}

// measureOverlap completes a failover. After the first write, an answer counts only if it is known not
// to be that of a follower: the old leader was still cut off, or the answer is in one of its episodes.
func (c *change) measureOverlap(f *Failover, a *oldLeaderAnswers, episodes []Episode) {
	if a.last != nil {
		f.LastAnswerMS = knownMS(a.last.Return)
	}
	for _, e := range episodes {
		inReign := e.FirstEvent > int(c.Began.Position) && (c.next == nil || e.FirstEvent < int(c.next.Began.Position))
		if !e.DeposedLeader || e.Node != f.Old || e.Key != f.Key || e.Path != f.Path || !inReign || e.ToMS == nil {
			continue
		}
		f.StaleReads += e.StaleReads
		if f.LastAnswerMS == nil || *e.ToMS > *f.LastAnswerMS {
			f.LastAnswerMS = e.ToMS
		}
	}
	if f.LastAnswerMS == nil || f.FirstWriteMS == nil {
		return
	}
	overlap := ms(int64((*f.LastAnswerMS - *f.FirstWriteMS) * 1e6))
	if overlap <= 0 && !a.stopped {
		return
	}
	f.OverlapMS = &overlap
	if overlap > 0 && c.cutOffUntilReplaced() && c.fault.To != histories.OpenTime {
		healed := c.fault.To - c.fault.Healing
		f.UntilHealed = *f.LastAnswerMS >= ms(healed-2*moment) && (c.Resigned == nil || c.Resigned.Latest >= healed)
	}
}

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
	case changes == 0:
		return "the leader never changed"
	case onlyCluster:
		return "the cluster's leader changed, but that of no partition or key did"
	}
	return "no read reached an old leader after its successor's first write"
}
