package explain

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A divergence of registers is proven by a cycle (order.Flaw): each operation must come before the
// next, and the last must come before the first. This file puts each step of such a cycle into
// words, as a Link of the anomaly.

// describeCycle returns one link for each step of a flaw. witness must have all operations of the
// steps, since links refer to them by index.
func (x *Explainer) describeCycle(f *order.Flaw, witness []verdicts.Witness) (links []verdicts.Link) {
	for _, step := range f.Steps {
		first := &x.History.Operations[step.First]
		second := &x.History.Operations[step.Second]
		link := x.describeLink(first, second, step.Reason)
		link.From = indexInWitness(witness, first)
		link.To = indexInWitness(witness, second)
		// A cycle within one key is about the order of its values, so name the two values first.
		if f.Key != order.NoKey {
			link.Text = fmt.Sprintf("%s before %s: %s", x.valueText(first), x.valueText(second), link.Text)
		}
		links = append(links, link)
	}
	return links
}

// indexInWitness returns the index of an operation in witness, or -1. A Witness identifies its
// operation by the position of the invocation.
func indexInWitness(witness []verdicts.Witness, op *histories.Operation) int {
	return slices.IndexFunc(witness, func(w verdicts.Witness) bool { return w.Index == int(op.Invoked) })
}

// describeLink says why the operation first must come before the operation second.
func (x *Explainer) describeLink(first, second *histories.Operation, reason order.Reason) verdicts.Link {
	key := x.History.Keys[first.Key]
	firstName, secondName := x.describeOp(first), x.describeOp(second)
	switch reason {
	case order.ByTime:
		return verdicts.Link{Label: "was over before", Text: firstName + " was over before " + secondName + " began"}
	case order.ByClient:
		return verdicts.Link{Label: "then, by the same client", Text: firstName + " was over before the same client began " + secondName}
	case order.ByObserver:
		label := "then, at the same node"
		if first.Node == 0 {
			label = "then, by the same client"
		}
		observer := order.ObserverOf(x.History, first).Name(x.History)
		return verdicts.Link{Label: label, Text: observer + " read " + x.valueAndEvent(first) + ", and then " + x.valueAndEvent(second)}
	case order.ByVersion:
		return verdicts.Link{Key: key, Label: "has a lower version than", Text: firstName + " has a lower version than " + secondName}
	case order.ByExpected:
		return verdicts.Link{Key: key, Label: "is followed by", Text: firstName + " left the value that " + secondName + " expected"}
	case order.ByInitial:
		return verdicts.Link{Key: key, Label: "had not seen", Text: firstName + " has the initial value, from before " + secondName}
	case order.ByReading:
		return verdicts.Link{Key: key, Label: "was read by", Text: firstName + " was seen by " + secondName}
	}
	// What remains is order.ByOrderOfKey: the order of the key's values puts first before second.
	label := "is followed by"
	if first.F == histories.Read {
		label = "had not seen"
	}
	return verdicts.Link{Key: key, Label: label, Text: firstName + " has an older value than " + secondName}
}

// describeOp names an operation on a register in a few words: "the read of x=1 (event 4)".
func (x *Explainer) describeOp(op *histories.Operation) string {
	if op.F == histories.Read {
		return "the read of " + x.valueAndEvent(op)
	}
	if op.F == histories.CAS {
		return "the compare-and-set to " + x.valueAndEvent(op)
	}
	return "the write of " + x.valueAndEvent(op)
}

func (x *Explainer) valueAndEvent(op *histories.Operation) string {
	value := x.History.Data.Unpack(order.WroteOrSaw(op))
	return fmt.Sprintf("%s (%s)", assignmentText(x.History, x.History.Keys[op.Key], value), words.Number(x.History, op))
}

// valueText returns the value that an operation on a register wrote or saw.
func (x *Explainer) valueText(op *histories.Operation) string {
	return x.History.Label(x.History.Data.Unpack(order.WroteOrSaw(op)))
}
