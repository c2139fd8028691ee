package reports

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
)

// incidentIsReason reports whether the incident alone shows why a history fails, and why it has its class.
// The headline, the story and the proof are then about the same reads.
func (j *Judged) incidentIsReason() bool {
	v := j.Verdict
	incident := j.Incident()
	f := j.Ruling.Deciding(v)
	if incident == nil || (incident.Proof == nil && !incident.Divergence.IsTold()) || f == nil || f.Answer != checker.Violated {
		return false
	}
	kind := cmp.Or(incident.Proof, &checker.Anomaly{}).Kind // a story is a proof by itself
	contradicts := kind.Divergent() || incident.Divergence.IsTold()
	switch {
	case f.IsBrokenByMetadata():
		return false
	case f.About == checker.AboutStaleLeader:
		return incident.DeposedLeader
	case v.JudgeLoss().Status == checker.LossProven, breaksStrongerLevel(v):
		return false
	case f.About == checker.AboutDivergence:
		return contradicts
	case f.Level == "", f.Path != "" && f.Path != incident.Path:
		return false
	case slices.ContainsFunc(j.pathsWith(checker.Violated), func(p PathAnswer) bool { return !p.breaksLevel() }):
		return false // a limit on staleness is broken too
	}
	isUnwritten := kind == checker.KindPhantom && f.Level.Implies(checker.Causal) // such a read has no past
	isMoreThanLag := incident.Divergence.IsTold() && f.Level.Implies(checker.OrderedLag)
	return (kind.Breaks(f.Level) || isUnwritten || isMoreThanLag) && contradicts == (j.Final().Class == checker.ClassDivergent)
}

// incidentClause says what happened in the incident.
func (j *Judged) incidentClause() string {
	e := j.Incident().Episode
	contradictionFails := j.incidentIsReason() && (e.Divergence.IsTold() || e.Proof.Kind.Divergent()) && !j.decidedBy(checker.AboutStaleLeader)
	switch {
	case contradictionFails && e.DeposedLeader && e.Divergence.IsTold():
		return e.Divergence.Summary + ", while " + cmp.Or(e.Node, "a node") + " was a deposed leader"
	case contradictionFails && e.Divergence.IsTold():
		return e.Divergence.Summary
	case contradictionFails && e.DeposedLeader:
		e.StaleReads = 0 // so that the summary names the others
	case contradictionFails:
		return titleInSentence(e.Proof.Kind)
	case e.Kind == checker.EpisodeFormerLeader:
		return e.Summary() + " of partitions"
	}
	return e.Summary()
}

// deposedLeadersSentence counts the failovers in which a deposed leader gave wrong answers, if there are several.
func deposedLeadersSentence(v *checker.Verdict) string {
	type failover struct {
		old, key, successor string
		epoch               int64
		atMS                float64
	}
	seen := map[failover]bool{}
	for _, e := range v.Episodes {
		if faults := e.Faults(); e.DeposedLeader && e.Key != "" && len(faults) > 0 && faults[0].FromMS != nil {
			seen[failover{old: e.Node, atMS: *faults[0].FromMS}] = true // one fault takes all its partitions from a node
		} else if e.DeposedLeader {
			term := cmp.Or(e.Successor, &checker.Term{})
			seen[failover{e.Node, e.Key, term.Node, *cmp.Or(term.Epoch, new(int64)), *cmp.Or(term.FromMS, new(float64))}] = true
		}
	}
	if len(seen) < 2 {
		return ""
	}
	bound := ""
	if v.MoreEpisodes > 0 {
		bound = "at least "
	}
	if v.Election != nil {
		return fmt.Sprintf("In all, there were %s%d overlaps.", bound, len(seen))
	}
	return fmt.Sprintf("In all, a deposed leader gave wrong answers in %s%d failovers.", bound, len(seen))
}
