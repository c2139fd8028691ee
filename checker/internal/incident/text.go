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
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file writes the text of an episode, a group of wrong reads. For example:
//
//	n1 was cut off at 4.0 s. n2 took over at 6.0 s.
//	From 8.0 s to 10.0 s n1 still answered as leader: 2 stale reads.
//
// The input is a Period, which is the Episode plus the details that were collected while its reads
// were grouped.

// Description is the text of an episode, and the facts that were found for it.
type Description struct {
	// Candidates are the faults that may be the cause.
	Candidates []*recorded.Fault
	// Successor is the term of the leader that had replaced the episode's node, or nil.
	Successor *histories.Term
	Text      string
	// Before and After are the parts of the text to keep if package narrate later explains a
	// contradiction in detail. That explanation goes between them, in place of the vague phrase
	// FitsNoOrder. For other kinds of episodes, Before is the whole text.
	Before, After string
}

// FitsNoOrder describes a node whose contradictory reads have no more specific explanation.
const FitsNoOrder = "gave answers that no single order explains"

// Describe finds the possible causes of an episode, and writes its text. The sentences come in this
// order: the cause if there is only one, the takeover by another node, what the node did wrong, and
// then remarks.
func (c *Cluster) Describe(p *Period) Description {
	var successor *histories.Term
	var sentences []string
	candidates := p.origin.candidates
	if p.lostTerm != nil { // the node was replaced as leader, so what matters is why it was replaced
		candidates = c.causesOfTakeover(p.lostTerm, p.takeover)
	}
	if len(candidates) == 1 {
		sentences = append(sentences, FaultSentence(candidates[0], p.Node))
	}
	if p.lostTerm != nil {
		successor = p.successorTerm(candidates)
		sentences = append(sentences, c.takeoverText(successor))
	}
	behaviourIndex := len(sentences)
	sentences = append(sentences, p.behaviourText(cmp.Or(c.KeyNames[p.Key], p.Key)))
	if p.AnsweredAfterMS != nil && p.Kind != RolledBack {
		sentences = append(sentences, fmt.Sprintf("Reads had to wait, so an answer came %s after the write that it missed.", words.Moment(p.answeredAfter, 0)))
	}
	if p.Open != nil { // the history cannot decide whether the node was a deposed leader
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
		// The detailed explanation will say what the node did wrong. So After begins with a shorter form
		// of that sentence, which gives only the times and the numbers of reads.
		sentences[behaviourIndex] = fmt.Sprintf("%s %s served %s.", english.Capitalized(p.When()), words.Node(p.Node), p.countsText())
		description.Before = strings.Join(sentences[:behaviourIndex], " ")
		description.After = strings.Join(sentences[behaviourIndex:], " ")
	}
	return description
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

// behaviourText returns the sentence that says what the episode's node did, and when. key names
// what the node had led, or is empty.
func (p *Period) behaviourText(key string) string {
	behaviour := "was behind"
	switch p.Kind {
	case RolledBack:
		return p.strandedText(key)
	case DeposedLeader:
		if p.Evidence == leaders.CutOff { // the node was cut off, but is not known to have claimed the lead
			behaviour = "still answered" + words.Prefixed(" for ", key)
		} else {
			behaviour = "still answered as leader" + words.Prefixed(" of ", key)
		}
	case Contradiction:
		behaviour = FitsNoOrder
	case FormerLeader:
		behaviour = "named former leaders"
	}
	return fmt.Sprintf("%s %s %s: %s.", english.Capitalized(p.When()), words.Node(p.Node), behaviour, p.countsText())
}

// strandedText describes an old leader whose last writes never reached its successor.
// key names what the node had led, or is empty.
func (p *Period) strandedText(key string) string {
	return fmt.Sprintf("%s %s showed writes%s that appear to have been rolled back: the other nodes never returned them. That left %s at %s.",
		english.Capitalized(p.When()), words.Node(p.Node), words.Prefixed(" to ", key), english.Count(p.StaleReads, "stale read")+words.Prefixed(" on path ", p.Path), words.Nodes(p.lackingNodes))
}

// replayText returns a sentence that says that the episode's node returned older values only because
// it replayed its log after a restart. It returns "" if the history does not suggest that.
func (c *Cluster) replayText(p *Period) string {
	// A replay looks like this: the node goes back to an older value, and later catches up. Episodes
	// of other kinds already have an explanation, and Kafka's leader metadata is not examined.
	wentBack := len(p.setbacks) > 0 && p.Kind == Contradiction
	if !wentBack || c.ValuesAreLeaders || !p.caughtUpAgain() {
		return ""
	}
	// A setback is a pair of reads in which the node returned a newer value, and then an older one.
	newerRead := p.setbacks[0].wentBackFrom
	olderRead := p.setbacks[0].firstBadRead
	// The node must have been killed between these two reads.
	if lastKillBefore(c.History, c.Faults, newerRead.Invoked, olderRead) == nil {
		return ""
	}
	const text = "It had restarted, and went back only until it had caught up, as a replica does that replays its log."
	ops := c.opsOfRegister(olderRead.Key)
	// A node that lost the newer writes for good would look the same. So call it a replay only if these
	// writes survived: another node had them, or they were read again.
	if keeper := ops.nodeThatKeptWrites(c.History, c.Faults, c.terms(), olderRead); keeper != "" {
		return text + " " + nodeAsSubject(keeper) + " still had the newer writes."
	}
	// LastRead is where the last read began that may have returned the newer value.
	if ops.stateOf(newerRead).LastRead > olderRead.Completed {
		return text
	}
	return ""
}

// takeoverText returns the sentence that says which node took over as leader, and when.
func (c *Cluster) takeoverText(t *histories.Term) string {
	text := nodeAsSubject(t.Node) + " took over"
	if !t.Key.IsNil() {
		text += " " + cmp.Or(c.KeyNames[c.History.KeyLabel(t.Key)], c.History.KeyLabel(t.Key))
	}
	return text + " " + boundsText(t.Began.Earliest, t.Began.Latest, words.Moment(t.Began.Latest, t.Began.Position)) + "."
}

// maxSpanOfMoment is how many nanoseconds apart two bounds may be and still be printed as one time.
// The value is a judgement: "at 4.0 s" is easier to read than a range, but less exact.
const maxSpanOfMoment = episodeGap / 4

// boundsText returns "between 4.0 s and 5.0 s", or "at " and the given moment if the times are close.
// It returns "by 5.0 s" if the only lower bound is the start of the history.
func boundsText(earliest, latest int64, moment string) string {
	switch {
	case latest-earliest <= maxSpanOfMoment:
		return "at " + moment
	case earliest <= 0:
		return "by " + words.Moment(latest, 0)
	}
	return "between " + words.Moment(earliest, 0) + " and " + words.Moment(latest, 0)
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
// if the staleness is zero or unknown. If e.LowerBounds is set, the true staleness may be greater.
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
	// words.Moment prints a time, or else the index of the event.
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

// FaultSentence returns a sentence about the beginning of a fault, such as "n1 was cut off at 4.0 s."
// If the fault hit several nodes, the sentence prefers the given node as its subject.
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
