package incident

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
)

// This file writes the text of an episode, a group of wrong reads that periods.go has formed. For example: "a
// was cut off at 4.0 s. b took over at 6.0 s. From 8.0 s to 10.0 s a still answered as leader: 2 stale reads."

// Description is the text of an episode, and the facts that were found for it.
type Description struct {
	// Candidates are the faults that may be the cause.
	Candidates []*recorded.Fault
	// Successor is the term of the leader that had replaced the episode's node, or nil.
	Successor *histories.Term
	Text      string
	// Package narrate may later explain a contradiction in detail. Its sentences then replace
	// FitsNoOrder, and Before and After are the parts of the text that surround them.
	Before, After string
}

// FitsNoOrder describes a node whose contradictory reads have no more specific explanation.
const FitsNoOrder = "gave answers that no single order explains"

// Describe finds the possible causes of a period that Periods has returned, and writes its text.
func (c *Cluster) Describe(p *Period) Description {
	var successor *histories.Term
	var sentences []string
	candidates := p.origin.candidates
	if p.lostTerm != nil {
		candidates = c.causesOfTakeover(p.lostTerm, p.takeover)
	}
	if len(candidates) == 1 {
		sentences = append(sentences, FaultSentence(candidates[0], p.Node))
	}
	if p.lostTerm != nil {
		next := *p.lostTerm.ReplacedBy.Term
		next.Began = p.takeover
		if len(candidates) > 0 { // the takeover came after its cause
			next.Began.Earliest = max(next.Began.Earliest, candidates[0].From)
		}
		next.Began.Earliest = min(next.Began.Earliest, next.Began.Latest)
		successor = &next
		sentences = append(sentences, c.takeoverText(&next))
	}
	behaviourIndex := len(sentences)
	sentences = append(sentences, p.behaviourText(cmp.Or(c.KeyNames[p.Key], p.Key)))
	if p.AnsweredAfterMS != nil && p.Kind != RolledBack {
		sentences = append(sentences, fmt.Sprintf("Reads had to wait, so an answer came %s after the write that it missed.", words.Moment(p.answeredAfter, 0)))
	}
	if p.Open != nil {
		sentences = append(sentences, "It may have been a deposed leader: "+p.Open.Why+".")
	} else if p.wasJustElected {
		sentences = append(sentences, "It had just been elected.")
	}
	if len(candidates) > 1 {
		sentences = append(sentences, english.Capitalized(severalCausesText(candidates))+".")
	}
	if text := c.replayText(p); text != "" {
		sentences = append(sentences, text)
	}
	description := Description{Candidates: candidates, Successor: successor, Text: strings.Join(sentences, " ")}
	description.Before = description.Text
	if p.Kind == Contradiction {
		sentences[behaviourIndex] = fmt.Sprintf("%s %s served %s.", english.Capitalized(p.When()), words.Node(p.Node), p.countsText())
		description.Before = strings.Join(sentences[:behaviourIndex], " ")
		description.After = strings.Join(sentences[behaviourIndex:], " ")
	}
	return description
}

// behaviourText returns the sentence that says what the node of a period did, and when. key names
// what the node had led, or is empty.
func (p *Period) behaviourText(key string) string {
	did := "was behind"
	switch p.Kind {
	case RolledBack:
		return p.strandedText(key)
	case DeposedLeader:
		switch {
		case p.Evidence != leaders.CutOff:
			did = "still answered as leader" + words.Prefixed(" of ", key)
		default:
			did = "still answered" + words.Prefixed(" for ", key)
		}
	case Contradiction:
		did = FitsNoOrder
	case FormerLeader:
		did = "named former leaders"
	}
	return fmt.Sprintf("%s %s %s: %s.", english.Capitalized(p.When()), words.Node(p.Node), did, p.countsText())
}

// takeoverText returns the sentence that says which node took over as leader, and when.
func (c *Cluster) takeoverText(t *histories.Term) string {
	text := nodeAsSubject(t.Node) + " took over"
	if !t.Key.IsNil() {
		text += " " + cmp.Or(c.KeyNames[c.History.KeyLabel(t.Key)], c.History.KeyLabel(t.Key))
	}
	return text + " " + boundsText(t.Began.Earliest, t.Began.Latest, words.Moment(t.Began.Latest, t.Began.Position)) + "."
}

// boundsText returns "between 4.0 s and 5.0 s", or "at " and the given moment if the times are close.
func boundsText(earliest, latest int64, moment string) string {
	if latest-earliest > episodeGap/4 {
		return "between " + words.Moment(earliest, 0) + " and " + words.Moment(latest, 0)
	}
	return "at " + moment
}

// countsText returns a text such as "3 stale reads on path local, up to 1.2 s old".
func (p *Period) countsText() string {
	var counts []string
	if p.ContradictoryReads > 0 {
		counts = append(counts, english.Count(p.ContradictoryReads, "contradictory read"))
	}
	if p.StaleReads > 0 {
		counts = append(counts, english.Count(p.StaleReads, "stale read"))
	}
	text := strings.Join(counts, " and ")
	if p.Path != "" {
		text += " on path " + p.Path
	}
	return text + p.Age()
}

// Age returns a clause about the staleness of the reads, such as ", up to 1.2 s old". It is empty
// if the staleness is zero or unknown.
func (e *Episode) Age() string {
	if e.StalenessMS == nil || *e.StalenessMS == 0 {
		return ""
	}
	lag := int64(math.Round(*e.StalenessMS * 1e6))
	age := words.Milliseconds(lag)
	if lag >= 1e9 && !e.LowerBounds { // a bound must not be rounded up
		age = words.Moment(lag, 0)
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

// When returns "from 8.0 s to 10.0 s", or "at 8.0 s". It uses event numbers if the history has no times.
func (e *Episode) When() string {
	at := func(ms *float64, position int) string {
		if ms == nil {
			return words.Moment(histories.UnknownTime, int32(position))
		}
		return words.Moment(int64(math.Round(*ms*1e6)), 0)
	}
	from, to := at(e.FromMS, e.FirstEvent), at(e.ToMS, e.LastEvent)
	if from == to {
		return "at " + from
	}
	return "from " + from + " to " + to
}

// nodeAsSubject names a node at the beginning of a sentence. It capitalizes "node 1" and "the
// system", but not a name such as "b2".
func nodeAsSubject(node string) string {
	if name := words.Node(node); name != node {
		return english.Capitalized(name)
	}
	return node
}

// FaultSentence returns a sentence about the beginning of a fault, such as "a was cut off at 4.0
// s." If the fault hit several nodes, the sentence prefers the given node as its subject.
func FaultSentence(f *recorded.Fault, node string) string {
	when := boundsText(f.From, f.From+f.Beginning, words.Moment(f.From, f.Start))
	switch verb := f.PlainVerb(); {
	case verb != "" && slices.Contains(f.Targets, node):
		return fmt.Sprintf("%s %s %s.", nodeAsSubject(node), verb, when)
	case verb != "" && len(f.Targets) == 1:
		return fmt.Sprintf("%s %s %s.", nodeAsSubject(f.Targets[0]), verb, when)
	case len(f.Targets) > 0 && f.Unnamed():
		return fmt.Sprintf("A fault hit %s %s.", english.List(f.Targets), when)
	case len(f.Targets) > 0:
		return fmt.Sprintf("The fault %s hit %s %s.", f.Name, english.List(f.Targets), when)
	case f.Unnamed():
		return "A fault began " + when + "."
	}
	return fmt.Sprintf("The fault %s began %s.", f.Name, when)
}
