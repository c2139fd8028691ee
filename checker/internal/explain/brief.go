package explain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// The proof of a violation is a set of operations that cannot all be right, also called its witness.
// Some proofs have more operations than anybody can follow. This file shows only a few of these
// operations, and says in words what the others establish.
//
// Operations are given as indexes into History.Operations.

// ShortenProof chooses which operations of a proof to show. A short proof is shown whole. Of a long
// proof, only the last few operations are shown, and clause says how many were left out. The
// operation mustShow is never left out: if necessary, it replaces the earliest shown operation.
func ShortenProof(proof []int32, mustShow int32) (shown []int32, clause string) {
	all := slices.Compact(slices.Sorted(slices.Values(proof)))
	if len(all) <= model.MaxProofOpsShown {
		return proof, ""
	}
	shown = all[len(all)-model.LastShown:]
	if !slices.Contains(shown, mustShow) {
		shown[0] = mustShow
	}
	return shown, fmt.Sprintf("; the proof needs %d earlier operations too", len(all)-len(shown))
}

// describeLongFlaw describes a long proof that no order of a register's writes explains the reads.
func (x *Explainer) describeLongFlaw(f *order.Flaw, kind verdicts.Kind) verdicts.Anomaly {
	last := f.Ops[len(f.Ops)-1]
	shown, _ := ShortenProof(f.Ops, last)
	text := fmt.Sprintf("no order of these %d operations and %d earlier ones agrees with what each observer saw", len(shown), len(f.Ops)-len(shown))
	if l := f.Leap; l != nil {
		// A Leap proves that an observer (a node or client) went back, although values repeat:
		//
		//	write 1; write 2; read 2; read 1; write 1
		//
		// The read of 2 shows that the observer had reached the write of 2 (l.Floor). The read of 1
		// (l.Read) then fits neither write of 1. The first was over before the write of 2 began, and
		// the second began too late.
		text = fmt.Sprintf("%s went back: in every order, %s in a row had brought it to the %s, or to one that began later; "+
			"each write of %s was over before these began, or came too late for its %s",
			l.Observer.Name(x.History), english.Count(l.Reads, "read"), x.Text(l.Floor), x.History.Label(x.History.Data.Unpack(x.History.Operations[l.Read].Result)), x.Text(l.Read))
	}
	key := ""
	if f.Key != order.NoKey {
		key = x.Key(f.Key)
	}
	return verdicts.Anomaly{Kind: kind, Key: key, Node: x.History.Nodes[x.History.Operations[last].Node], Text: text + x.CauseClause(last, shown...), Witness: x.Witness(slices.Clone(shown)...)}
}

// maxStatesInText is how many states describeStates lists.
const maxStatesInText = 4

// maxStateWidth is how many characters of a state a text shows.
const maxStateWidth = 61

// describeAbridgedFailure describes a violation of linearizability by its brief, which must be set.
func (x *Explainer) describeAbridgedFailure(f *linear.Failure) verdicts.Anomaly {
	b := f.Brief
	a := verdicts.Anomaly{Kind: verdicts.KindNotLinearizable, Key: x.Key(f.Key), Witness: x.Witness(slices.Clone(b.Shown)...)}
	these := "these " + english.Count(len(b.Shown), "operation")
	if len(b.Shown) == 1 {
		these = "this operation"
	}
	if b.Omitted > 0 {
		these += " and " + english.Count(b.Omitted, "other")
	}
	last := b.Shown[len(b.Shown)-1]
	// A brief has one of three forms: a count of how often one element entered and left a queue, a
	// list of states, or just a part of the proof. In a count, More is the greater of the two
	// numbers, and Fewer the smaller.
	switch c := b.Count; {
	case c != nil && c.PassedOver:
		// A dequeue skipped an element. The element had entered more often than it can have left, so
		// it was still in the queue.
		last = c.Dequeue
		a.Text = fmt.Sprintf("%s was passed over: it had entered %s before, and can have left only %s, so it was there during the %s",
			x.History.Label(c.Element), english.Count(c.More, "time"), english.Count(c.Fewer, "time"), x.Text(last))
	case c != nil:
		// A queue returned an element more often than it was enqueued.
		last = c.Dequeue
		a.Text = fmt.Sprintf("%s came out too often: it had left %s, and can have entered only %s, by the end of the %s",
			x.History.Label(c.Element), english.Count(c.More, "time"), english.Count(c.Fewer, "time"), x.Text(last))
	case b.States != nil:
		// The early operations are summed up by the states in which they can leave the object.
		a.Text = fmt.Sprintf("once the %s that had ended by %s have taken effect, every order is in %s; from there, no order of %s agrees with real time and with what each returned",
			english.Count(b.Before, "operation"), words.Event(x.History, int32(b.After)), describeStates(b.States), these)
	default:
		a.Text = fmt.Sprintf("no order of %s agrees with real time and with what each returned", these)
		if f.Kind != model.ViolationOrder {
			a.Text = f.Kind + ": " + a.Text
		}
	}
	a.Node = x.History.Nodes[x.History.Operations[last].Node]
	a.Text += x.CauseClause(last, b.Shown...)
	return a
}

// describeStates lists the possible states of an object, which must be sorted. If there are too
// many, it gives their number and the words with which they all begin. For a queue, those words are
// the elements that leave next.
func describeStates(states []string) string {
	if len(states) <= maxStatesInText {
		labels := shorten.Among(states, maxStateWidth)
		shown := xslices.ConvertAll(states, labels.Of)
		return "the state " + strings.Join(shown, " or ")
	}
	// In a sorted list, a prefix of both the first and the last state is common to all.
	first := strings.Fields(states[0])
	last := strings.Fields(states[len(states)-1])
	n := 0
	for n < min(len(first), len(last)) && first[n] == last[n] {
		n++
	}
	start := strings.Join(first[:n], " ")
	if n == 0 || slices.ContainsFunc(states, func(s string) bool { return !strings.HasPrefix(s, start+" ") }) {
		return fmt.Sprintf("one of %d states, such as %s", len(states), shorten.Text(states[0], maxStateWidth))
	}
	return fmt.Sprintf("one of %d states that begin with %s", len(states), shorten.Text(start+" …", maxStateWidth))
}
