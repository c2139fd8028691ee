package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// explained returns the episode with its fault, its successor and its text.
func (p *period) explained(faults []fault) Episode {
	var story []string
	f, who := p.cause(faults), cmp.Or(p.Node, "the system")
	if f != nil {
		p.Fault = f.public()
		story = append(story, f.told(p.Node))
	}
	from, to := momentText(p.from, int32(p.FirstEvent)), momentText(p.to, int32(p.LastEvent))
	when := "From " + from + " to " + to
	if from == to {
		when = "At " + from
	}
	did := "was behind"
	switch p.Kind {
	case EpisodeDeposedLeader:
		// The takeover may have been noticed late. It came after its cause, and before the reads.
		next := *p.reign.successor
		next.Began.Latest, next.Began.Position = min(next.Began.Latest, p.from), min(next.Began.Position, int32(p.FirstEvent))
		if f != nil {
			next.Began.Earliest = max(next.Began.Earliest, f.From)
		}
		next.Began.Earliest = min(next.Began.Earliest, next.Began.Latest)
		term := newTerm(&next)
		p.Successor, did = &term, "still answered"
		if p.reign.Resigned != nil || !next.Key.IsNil() {
			did += " as leader"
		}
		story = append(story, takeoverText(&next))
	case EpisodeContradiction:
		did = "gave answers that no single order explains"
	case EpisodeFormerLeader:
		did = "named former leaders"
	}
	p.Text = strings.Join(append(story, fmt.Sprintf("%s %s %s: %s.", when, who, did, p.counts())), " ")
	return p.Episode
}

// cause returns the fault to blame for a period, or nil. It began before the first of the reads
// returned, and for a deposed leader before the takeover.
func (p *period) cause(faults []fault) *fault {
	first := int32(p.FirstEvent)
	if r := p.reign; r != nil {
		first = min(first, r.successor.Began.Position)
		return cmp.Or(r.deposedBy(faults, first), lasting(faults, p.Node, min(p.outdated, first), first))
	}
	// A fault that takes no time, such as a delayed message, has its effect afterwards.
	return cmp.Or(lasting(faults, p.Node, p.outdated, first), blamed(faults, p.Node, p.outdated, func(f *fault) bool {
		return f.hits(p.Node) && !f.lasts() && f.Start < first && f.To >= p.since-moment
	}))
}

// takeoverText says when a term began. It gives both bounds unless they are close.
func takeoverText(t *histories.Term) string {
	text := t.Node + " took over"
	if !t.Key.IsNil() {
		text += " " + short(t.Key)
	}
	if t.Began.Latest-t.Began.Earliest > episodeGap/4 {
		return text + " between " + momentText(t.Began.Earliest, 0) + " and " + momentText(t.Began.Latest, 0) + "."
	}
	return text + " at " + momentText(t.Began.Latest, t.Began.Position) + "."
}

func (p *period) counts() string {
	var counts []string
	if p.ContradictoryReads > 0 {
		counts = append(counts, plural(p.ContradictoryReads, "contradictory read"))
	}
	if p.StaleReads > 0 {
		counts = append(counts, plural(p.StaleReads, "stale read"))
	}
	text := strings.Join(counts, " and ")
	if p.Path != "" {
		text += " on path " + p.Path
	}
	age := milliseconds(p.lag)
	if p.lag >= 1e9 {
		age = momentText(p.lag, 0)
	}
	switch {
	case p.lag <= 0:
		return text
	case p.StaleReads == 1:
		return text + ", " + age + " old"
	}
	return text + ", up to " + age + " old"
}

// momentText formats a time to a tenth of a second, or the position if there is no time.
func momentText(ns int64, position int32) string {
	switch {
	case ns == histories.UnknownTime:
		return fmt.Sprintf("event %d", position)
	case ns < 1e8:
		return milliseconds(ns)
	}
	return fmt.Sprintf("%.1f s", float64(ns)/1e9)
}

// told says in a sentence when a fault began, in the episode of a node.
func (f *fault) told(node string) string {
	at := momentText(f.From, f.Start)
	switch verb := f.verb(); {
	case verb != "" && slices.Contains(f.Targets, node):
		return fmt.Sprintf("%s %s at %s.", node, verb, at)
	case verb != "" && len(f.Targets) == 1:
		return fmt.Sprintf("%s %s at %s.", f.Targets[0], verb, at)
	case len(f.Targets) > 0:
		return fmt.Sprintf("The fault %s hit %s at %s.", f.Name, strings.Join(f.Targets, " and "), at)
	case f.Name == "fault":
		return "A fault began at " + at + "."
	}
	return fmt.Sprintf("The fault %s began at %s.", f.Name, at)
}
