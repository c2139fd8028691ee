package incident

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file writes the steps of an episode, a group of wrong reads. For example:
//
//	4.0 s             n1 was cut off from the other nodes.
//	6.0 s             n2 took over.
//	8.0 s to 10.0 s   n1 still answered as leader: 2 stale reads.
//
// The input is a Period, which is the Episode plus the details that were collected while its reads
// were grouped.

// Description has the steps of an episode, and the facts that were found for it.
type Description struct {
	// Candidates are the faults that may be the cause.
	Candidates []*recorded.Fault
	// Successor is the term of the leader that had replaced the episode's node, or nil.
	Successor *histories.Term
	Steps     []words.Step
	// Format prints the times of the steps.
	Format words.TimeFormat
}

// Totals says how the stale reads of an episode relate to those that the verdict counts for its path.
type Totals struct {
	// AreIncluded is set if the verdict's count includes them. It may not after a split brain, where
	// staleness is measured on one side only. A step then gives no figures, which would contradict it.
	AreIncluded bool
	// StaleReads is the verdict's count, or 0 if it has none for this path alone.
	StaleReads int
	// SharesPeriod is set if the node served further stale reads on the path meanwhile, which have another cause.
	SharesPeriod bool
}

// SharesPeriodWith reports whether another episode has stale reads of the same node, path and key during this one.
func (p *Period) SharesPeriodWith(other *Period) bool {
	isSameCopy := other.Node == p.Node && other.Path == p.Path && other.Key == p.Key
	overlaps := other.FirstEvent <= p.LastEvent && p.FirstEvent <= other.LastEvent
	isOtherStalePeriod := other != p && other.StaleReads > 0
	return isOtherStalePeriod && isSameCopy && overlaps
}

// Describe finds the possible causes of an episode, and writes its steps.
func (c *Cluster) Describe(p *Period, totals Totals) Description {
	d := Description{Candidates: p.causes()}
	if p.lostTerm != nil { // the node was replaced as leader, so what matters is why it was replaced
		d.Candidates = c.causesOfTakeover(p.lostTerm, p.takeover)
		d.Successor = p.successorTerm(d.Candidates)
	}
	d.Format = words.TimeFormatOf(c.History)
	d.Steps = StepsOfCauses(c.History, d.Candidates)
	if d.Successor != nil {
		d.Steps = append(d.Steps, c.takeoverStep(d.Successor))
	}
	first := words.Instant{Time: p.from, Position: int32(p.FirstEvent)}
	last := words.Instant{Time: p.to, Position: int32(p.LastEvent)}
	behaviour := p.behaviourText(cmp.Or(c.KeyNames[p.Key], p.Key)) + ": " + p.readsText(totals)
	d.Steps = append(d.Steps, words.NewStep(words.Behaviour, first, p.Subject(), behaviour).Spanning(words.During, last))
	if p.Open != nil { // the history cannot decide whether the node was a deposed leader
		at := words.CompletionOf(p.lastUndecidedRead)
		d.Steps = append(d.Steps, words.NewStep(words.Detail, at, words.Node(cmp.Or(p.Node, "the node that answered")), "may have been a deposed leader: "+p.Open.Why))
	}
	return d
}

// causes returns the faults that may have caused an episode. Its text gives the age of the stalest read. So the fault
// with which the episode began is not its only cause if that read has another, and is none if that read has none.
func (p *Period) causes() []*recorded.Fault {
	switch {
	case p.ContradictoryReads > 0:
		return p.origin.causes
	case len(p.originOfStalest.causes) == 0:
		return nil
	}
	return unionOfFaults(p.origin.causes, p.originOfStalest.causes)
}

// StepsOfCauses returns a step for the only fault that may be the cause, or for each of two. More
// candidates explain nothing, so they get no steps, unless they are repeats of one fault.
func StepsOfCauses(h *histories.History, candidates []*recorded.Fault) (steps []words.Step) {
	if len(candidates) == 0 {
		return nil
	}
	first, last := candidates[0], candidates[len(candidates)-1]
	areRepeats := !slices.ContainsFunc(candidates, func(f *recorded.Fault) bool { return f.Title() != first.Title() })
	switch {
	case areRepeats && last.From-first.From <= recorded.MaxSpanOfMoment: // a reader could not tell them apart
		return []words.Step{first.Step(h.Nodes)}
	case areRepeats && len(candidates) > 2:
		step := first.Step(h.Nodes)
		step.Clause += ", the first of several such faults"
		return []words.Step{step}
	case len(candidates) > 2:
		return nil
	}
	for _, f := range candidates {
		step := f.Step(h.Nodes)
		step.Clause += ", which is one of two possible causes"
		steps = append(steps, step)
	}
	return steps
}

// successorTerm returns a copy of the term of the leader that replaced the episode's node. The
// history gives only bounds for the time of the takeover. The copy has tighter bounds, which follow
// from the episode's reads (p.takeover) and from the faults that may have caused the takeover
// (candidates).
func (p *Period) successorTerm(candidates []*recorded.Fault) *histories.Term {
	next := *p.lostTerm.ReplacedBy.Term
	next.Began = p.takeover
	if len(candidates) > 0 { // the takeover came after its cause
		next.Began.Earliest = max(next.Began.Earliest, candidates[0].From)
	}
	next.Began.Earliest = min(next.Began.Earliest, next.Began.Latest)
	return &next
}

// takeoverStep says which node took over as leader.
func (c *Cluster) takeoverStep(t *histories.Term) words.Step {
	predicate := "took over as leader"
	if !t.Key.IsNil() {
		predicate += " of " + cmp.Or(c.KeyNames[c.History.KeyLabel(t.Key)], c.History.KeyLabel(t.Key))
	}
	step := words.NewStep(words.Takeover, words.Instant{Time: t.Began.Latest, Position: t.Began.Position}, words.Node(t.Node), predicate)
	if t.Began.Latest-t.Began.Earliest > recorded.MaxSpanOfMoment {
		step.Timing = words.By
	}
	return step
}

// behaviourText says what the episode's node did. key names what the node had led, or is empty.
func (p *Period) behaviourText(key string) string {
	switch {
	case p.Kind == verdicts.EpisodeRolledBack:
		return "showed writes" + words.Prefixed(" to ", key) + " that appear to have been rolled back, since the other nodes never returned them"
	case p.ClientCache && p.Kind == verdicts.EpisodeDeposedLeader:
		return "was behind, and still followed the old leader"
	case p.Kind == verdicts.EpisodeDeposedLeader && p.Evidence == verdicts.EvidenceCutOff: // it is not known to have claimed the lead
		return "still answered" + words.Prefixed(" for ", key)
	case p.Kind == verdicts.EpisodeDeposedLeader:
		return "still answered as leader" + words.Prefixed(" of ", key)
	case p.Kind == verdicts.EpisodeContradiction:
		return verdicts.FitsNoOrder
	case p.Kind == verdicts.EpisodeFormerLeader:
		return "named former leaders"
	case p.wasJustElected && p.Open == nil && !p.ClientCache:
		return "had just been elected, and was behind"
	}
	return "was behind"
}

// readsText returns a text such as "3 of the 5 stale reads on path local, up to 1200 ms old".
func (p *Period) readsText(totals Totals) string {
	onPath := words.Prefixed(" on path ", p.Path)
	if p.Kind == verdicts.EpisodeContradiction || p.StaleReads == 0 {
		return english.Count(p.ContradictoryReads, "contradictory read") + onPath
	}
	if !totals.AreIncluded {
		return "clients got stale reads" + onPath
	}
	text := english.Count(p.StaleReads, "stale read") + onPath
	if p.StaleReads < totals.StaleReads {
		text = fmt.Sprintf("%d of the %d stale reads%s", p.StaleReads, totals.StaleReads, onPath)
	}
	if totals.SharesPeriod {
		text = "at least " + text
	}
	switch {
	case p.Kind == verdicts.EpisodeRolledBack:
		return "later, that caused " + text + ", at " + words.Nodes(p.lackingNodes)
	case p.AnsweredAfterMS != nil:
		return text + p.Age() + "; reads had to wait, so an answer came " + words.Moment(p.answeredAfter, 0) + " after the write that it missed"
	}
	return text + p.Age()
}
