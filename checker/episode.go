package checker

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

// EpisodeKind says why the reads of an episode were wrong.
type EpisodeKind string

// The kinds of episodes.
const (
	// EpisodeDeposedLeader is a leader that still answers after another has taken over.
	EpisodeDeposedLeader EpisodeKind = "deposed-leader"
	// EpisodeContradiction is any other node whose answers no single order explains.
	EpisodeContradiction EpisodeKind = "contradiction"
	// EpisodeRolledBack is a leader that showed writes which its successor never got. The stale reads
	// are those of the other nodes, which lack these writes.
	EpisodeRolledBack EpisodeKind = "rolled-back"
	// EpisodeFormerLeader is a broker that names a partition's former leader.
	EpisodeFormerLeader EpisodeKind = "former-leader"
	// EpisodeLag is any other node that is behind.
	EpisodeLag EpisodeKind = "lag"
)

// Episode is a period in which one node served stale or contradictory reads over one path.
// In one of the kind EpisodeRolledBack, it made those of other nodes stale. Episodes explain a
// verdict and never change it.
type Episode struct {
	Node string      `json:"node"`
	Path string      `json:"path"`
	Kind EpisodeKind `json:"kind"`
	// DeposedLeader is true if Kind is EpisodeDeposedLeader.
	DeposedLeader bool `json:"deposed_leader"`
	// Key is the key or partition that a deposed leader had led. It is empty if it had led the cluster.
	Key string `json:"key,omitempty"`
	// A read may count both as stale and as contradictory.
	StaleReads         int `json:"stale_reads"`
	ContradictoryReads int `json:"contradictory_reads"`
	// FromMS and ToMS are when the first and the last of the reads returned,
	// and StalenessMS how old the oldest answer was. They are absent without times.
	FromMS         *float64 `json:"from_ms,omitempty"`
	ToMS           *float64 `json:"to_ms,omitempty"`
	StalenessMS    *float64 `json:"staleness_ms,omitempty"`
	VersionsBehind int      `json:"versions_behind"`
	// AnsweredAfterMS is set if a read waited for so long that its answer arrived much later than
	// StalenessMS after the write that it missed, as at a paused node. It is the longest such time.
	AnsweredAfterMS *float64 `json:"answered_after_ms,omitempty"`
	// LowerBounds is as in Verdict.
	LowerBounds bool `json:"lower_bounds,omitempty"`
	// FirstEvent and LastEvent are FromMS and ToMS as positions in the history.
	FirstEvent int `json:"first_event"`
	LastEvent  int `json:"last_event"`
	// Fault is the cause, if just one fault can be: it touched the node or its leader between the
	// last right answer and the first wrong one. If several did, it is nil and Candidates lists them.
	Fault *Fault `json:"fault"`
	// Candidates is a pointer so that episodes can be compared. Faults is easier to use.
	Candidates *[]Fault `json:"candidates,omitempty"`
	// Successor is who had taken over from a deposed leader.
	Successor *Term `json:"successor,omitempty"`
	// Proof is an anomaly that is made of its reads. Only the worst episode of each path has one.
	Proof *Anomaly `json:"proof,omitempty"`
	// Text tells the episode in a few sentences.
	Text string `json:"text"`
}

// Faults returns the faults that may have caused the episode, in the order in which they began.
func (e *Episode) Faults() []Fault {
	switch {
	case e.Candidates != nil:
		return *e.Candidates
	case e.Fault != nil:
		return []Fault{*e.Fault}
	}
	return nil
}

const (
	// episodeGap is for how long a node must not be seen behind for its episode to end.
	episodeGap = int64(time.Second)
	// maxEpisodes is how many episodes a verdict lists for one path.
	maxEpisodes = 200
)

// wrongRead is a read that is stale, contradictory or both.
type wrongRead struct {
	order.StaleRead      // if it is not stale, missed is the read itself
	stale, contradictory bool
	origin               *origin
}

// wrongReads merges stale and contradictory reads, in order of invocation, and finds their origins. A
// read that is still stale after the system has settled is both.
func (c *check) wrongReads(stale []order.StaleRead, contradictory []int32) []wrongRead {
	h := c.h
	all := make([]wrongRead, 0, len(stale)+len(contradictory))
	final := finalReads(h)
	for _, s := range stale {
		all = append(all, wrongRead{s, true, h.Operations[s.Op].Invoked > final, nil})
	}
	for _, op := range contradictory {
		all = append(all, wrongRead{order.StaleRead{Op: op, Missed: op, Lag: -1}, false, true, nil})
	}
	slices.SortFunc(all, func(a, b wrongRead) int {
		return cmp.Or(cmp.Compare(a.Op, b.Op), trueFirst(a.stale, b.stale), cmp.Compare(b.Lag, a.Lag))
	})
	merged := all[:0]
	for _, r := range all {
		if n := len(merged) - 1; n >= 0 && merged[n].Op == r.Op {
			merged[n].contradictory = merged[n].contradictory || r.contradictory
		} else {
			merged = append(merged, r)
		}
	}
	c.traceOrigins(merged)
	return merged
}

// lastRead returns the last of the operations of a contradiction that returned a read: the one
// that counts as contradictory. It returns none if there are only writes.
func lastRead(h *histories.History, ops []int32) []int32 {
	last := noOp
	for _, i := range ops {
		if op := &h.Operations[i]; op.Outcome == histories.Happened && (op.F == histories.Read || model.ReturnedRead(h, op)) {
			last = max(last, i)
		}
	}
	if last == noOp {
		return nil
	}
	return []int32{last}
}

// contradictoryReads returns the reads that contradict one order of a register's writes.
func (j *judgement) contradictoryReads() (reads []int32) {
	if j.order == nil {
		return nil
	}
	for i := range j.order.Flaws {
		reads = append(reads, lastRead(j.h, j.order.Flaws[i].Ops)...)
	}
	for _, s := range j.stuck {
		reads = append(reads, s.Op)
	}
	return reads
}

// worseEpisode orders episodes: contradictions, then deposed leaders, then writes that were rolled
// back, then the oldest answers.
func worseEpisode(a, b *Episode) int {
	var none float64
	return cmp.Or(
		trueFirst(a.ContradictoryReads > 0, b.ContradictoryReads > 0), trueFirst(a.DeposedLeader, b.DeposedLeader),
		trueFirst(a.Kind == EpisodeRolledBack, b.Kind == EpisodeRolledBack),
		cmp.Compare(*cmp.Or(b.StalenessMS, &none), *cmp.Or(a.StalenessMS, &none)), cmp.Compare(b.StaleReads, a.StaleReads))
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// gatherEpisodes moves the episodes of a verdict's paths to the verdict, and adds who led. All
// paths together count only if they show something that no single path does.
func gatherEpisodes(h *histories.History, v *Verdict) {
	v.Leaders = clusterTerms(h)
	if v.Episodes == nil {
		v.Episodes = []Episode{}
	}
	var together []Episode
	for _, name := range slices.Sorted(maps.Keys(v.Paths)) {
		p := v.Paths[name]
		if name == Together {
			together = p.Episodes
		} else {
			v.Episodes = append(v.Episodes, p.Episodes...)
			v.MoreEpisodes += p.MoreEpisodes
		}
		p.Episodes = nil
		p.MoreEpisodes = 0
	}
	contradicts := func(e Episode) bool { return e.ContradictoryReads > 0 }
	none, agree := len(v.Episodes) == 0, !slices.ContainsFunc(v.Episodes, contradicts)
	for _, e := range together {
		e.Path = Together
		if none || (agree && contradicts(e)) {
			v.Episodes = append(v.Episodes, e)
		}
	}
	slices.SortStableFunc(v.Episodes, func(a, b Episode) int { return worseEpisode(&a, &b) })
}
