package incident

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// Failover converts to checker.Failover, which explains its fields.
type Failover struct {
	Old, New, Key, Path                   string
	FirstWriteMS, LastAnswerMS, OverlapMS *float64
	UntilHealed                           bool
	Reads, Answered, StaleReads           int
}

// Failovers returns the failovers of a history with times, in order. episodes are those of its verdict.
func (c *Cluster) Failovers(episodes []Episode) (all []Failover) {
	h := c.History
	roles := c.Roles
	terms := findTerms(h, c.Faults)
	s := newScopes(h, terms, c.ValuesAreLeaders)
	for _, found := range findChanges(s, terms, c.Faults) {
		if found.successor.Began.Latest == histories.UnknownTime {
			continue
		}
		change := Failover{Old: found.Node, New: found.successor.Node, Key: found.keyName()}
		var answers map[int16]*oldLeaderAnswers
		if found.firstWrite != nil {
			change.FirstWriteMS = words.KnownMS(found.firstWrite.Return)
			answers = found.lastAnswers(s, roles)
		}
		if len(answers) == 0 {
			all = append(all, change)
		}
		for _, path := range slices.SortedFunc(maps.Keys(answers), func(a, b int16) int { return cmp.Compare(h.Paths[a], h.Paths[b]) }) {
			f := change
			f.Path = h.Paths[path]
			f.Reads = found.asked[path].reads
			f.Answered = found.asked[path].answered
			found.measureOverlap(&f, answers[path], episodes)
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
func (c *leaderHandover) lastAnswers(s *Scopes, roles *recorded.Roles) map[int16]*oldLeaderAnswers {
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
		if h.Nodes[op.Node] != c.Node || !roles.Reads(op) || !s.covers(c.Key, op) || (op.Outcome == histories.Happened && c.mayLeadAgain(op)) {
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
		case (op.Invoked < c.firstWrite.Completed || (a.last != nil && op.Call < a.last.Return+2*recorded.Reaction)) && (resigned || op.Outcome != histories.Happened || op.Return-op.Call > recorded.Reaction):
			a.stopped = true
		}
	}
	return answers
}

// measureOverlap completes a failover. After the first write, an answer counts only if it is known not
// to be that of a follower: the old leader was still cut off, or the answer is in one of its episodes.
func (c *leaderHandover) measureOverlap(f *Failover, a *oldLeaderAnswers, episodes []Episode) {
	if a.last != nil {
		f.LastAnswerMS = words.KnownMS(a.last.Return)
	}
	for _, e := range episodes {
		inTerm := e.FirstEvent > int(c.Began.Position) && (c.next == nil || e.FirstEvent < int(c.next.Began.Position))
		if e.Kind != DeposedLeader || e.Node != f.Old || e.Key != f.Key || e.Path != f.Path || !inTerm || e.ToMS == nil {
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
	overlap := words.MS(int64((*f.LastAnswerMS - *f.FirstWriteMS) * 1e6))
	if overlap <= 0 && !a.stopped {
		return
	}
	f.OverlapMS = &overlap
	if overlap > 0 && c.cutOffUntilReplaced() && c.fault.To != histories.OpenTime {
		healed := c.fault.To - c.fault.Healing
		f.UntilHealed = *f.LastAnswerMS >= words.MS(healed-2*recorded.Reaction) && (c.Resigned == nil || c.Resigned.Latest >= healed)
	}
}
