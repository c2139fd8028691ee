package checker

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// explained returns the episode of a period with its faults, its successor and its text. stories is as
// in replayText.
func (c *check) explained(p *period, stories func(key int32) *keyStory) Episode {
	var story []string
	candidates := p.origin.candidates
	if p.reign != nil {
		candidates = p.reign.candidates(c.h, c.faults, p.takeover)
	}
	p.setFaults(candidates)
	if len(candidates) == 1 {
		story = append(story, candidates[0].told(p.Node))
	}
	if p.reign != nil {
		next := *p.reign.successor
		next.Began = p.takeover
		if len(candidates) > 0 { // it came after its cause
			next.Began.Earliest = max(next.Began.Earliest, candidates[0].From)
		}
		next.Began.Earliest = min(next.Began.Earliest, next.Began.Latest)
		p.Successor = new(newTerm(&next))
		story = append(story, takeoverText(&next))
	}
	story = append(story, p.deedText())
	if p.AnsweredAfterMS != nil && p.Kind != EpisodeRolledBack {
		story = append(story, fmt.Sprintf("Reads had to wait, so an answer came %s after the write that it missed.", momentText(p.answeredAfter, 0)))
	}
	if p.elected {
		story = append(story, "It had just been elected.")
	}
	if len(candidates) > 1 {
		story = append(story, capital(anyOfFaults(candidates))+".")
	}
	if text := c.replayText(p, stories); text != "" {
		story = append(story, text)
	}
	p.Text = strings.Join(story, " ")
	return p.Episode
}

// deedText says what the node of a period did when.
func (p *period) deedText() string {
	did := "was behind"
	switch p.Kind {
	case EpisodeRolledBack:
		return p.strandedText()
	case EpisodeDeposedLeader:
		switch {
		case p.onlyAsLeader || p.reign.claimedAt(p.to):
			did = "still answered as leader" + prefixed(" of ", p.Key)
		default:
			did = "still answered" + prefixed(" for ", p.Key)
		}
	case EpisodeContradiction:
		did = "gave answers that no single order explains"
	case EpisodeFormerLeader:
		did = "named former leaders"
	}
	return fmt.Sprintf("%s %s %s: %s.", capital(p.when()), called(p.Node), did, p.counts())
}

// setFaults sets the fault of an episode if there is one candidate, and else lists them.
func (e *Episode) setFaults(candidates []*fault) {
	var all []Fault
	for _, f := range candidates {
		all = append(all, *f.public())
	}
	if len(all) == 1 {
		e.Fault = &all[0]
	} else if len(all) > 1 {
		e.Candidates = &all
	}
}

// takeoverText says when a term began. It gives both bounds unless they are close.
func takeoverText(t *histories.Term) string {
	text := subject(t.Node) + " took over"
	if !t.Key.IsNil() {
		text += " " + short(t.Key)
	}
	return text + " " + boundsText(t.Began.Earliest, t.Began.Latest, momentText(t.Began.Latest, t.Began.Position)) + "."
}

// boundsText says that something happened between two times, or at one moment if they are close.
func boundsText(earliest, latest int64, moment string) string {
	if latest-earliest > episodeGap/4 {
		return "between " + momentText(earliest, 0) + " and " + momentText(latest, 0)
	}
	return "at " + moment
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
	return text + p.age()
}

// age says in a clause how old the answers were. It is empty if that is not known.
func (e *Episode) age() string {
	if e.StalenessMS == nil || *e.StalenessMS == 0 {
		return ""
	}
	lag := int64(math.Round(*e.StalenessMS * 1e6))
	age := milliseconds(lag)
	if lag >= 1e9 && !e.LowerBounds { // a bound must not be rounded up
		age = momentText(lag, 0)
	}
	switch {
	case e.LowerBounds && e.StaleReads == 1:
		return ", at least " + age + " old"
	case e.LowerBounds:
		return ", the oldest at least " + age + " old"
	case e.StaleReads == 1:
		return ", " + age + " old"
	}
	return ", up to " + age + " old"
}

// staleClause tells the worst episode of a verdict that has stale reads, and how many others there
// are. It is empty if there is none.
func staleClause(v *Verdict) string {
	i := slices.IndexFunc(v.Episodes, func(e Episode) bool { return e.StaleReads > 0 && e.Kind != EpisodeRolledBack })
	if i < 0 {
		return ""
	}
	e := &v.Episodes[i]
	text := called(e.Node)
	if e.DeposedLeader {
		text += ", a deposed leader,"
	}
	text += " served " + plural(e.StaleReads, "stale read") + " " + e.when() + e.age()
	if more := v.StaleReads - e.StaleReads; more > 0 {
		text += fmt.Sprintf(", and other episodes have %d more", more)
	}
	return text
}

// when says from when to when an episode lasted.
func (e *Episode) when() string {
	at := func(ms *float64, position int) string {
		if ms == nil {
			return momentText(histories.UnknownTime, int32(position))
		}
		return momentText(int64(math.Round(*ms*1e6)), 0)
	}
	from, to := at(e.FromMS, e.FirstEvent), at(e.ToMS, e.LastEvent)
	if from == to {
		return "at " + from
	}
	return "from " + from + " to " + to
}

// called returns how a sentence names a node. A bare number would read as a count.
func called(node string) string {
	switch {
	case node == "":
		return "the system"
	case strings.Trim(node, "0123456789") == "":
		return "node " + node
	}
	return node
}

// subject is called at the beginning of a sentence. A name keeps its spelling.
func subject(node string) string {
	if name := called(node); name != node {
		return capital(name)
	}
	return node
}

func capital(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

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
	when := boundsText(f.From, f.From+f.Beginning, momentText(f.From, f.Start))
	switch verb := f.verb(); {
	case verb != "" && slices.Contains(f.Targets, node):
		return fmt.Sprintf("%s %s %s.", subject(node), verb, when)
	case verb != "" && len(f.Targets) == 1:
		return fmt.Sprintf("%s %s %s.", subject(f.Targets[0]), verb, when)
	case len(f.Targets) > 0 && f.unnamed():
		return fmt.Sprintf("A fault hit %s %s.", strings.Join(f.Targets, " and "), when)
	case len(f.Targets) > 0:
		return fmt.Sprintf("The fault %s hit %s %s.", f.Name, strings.Join(f.Targets, " and "), when)
	case f.unnamed():
		return "A fault began " + when + "."
	}
	return fmt.Sprintf("The fault %s began %s.", f.Name, when)
}
