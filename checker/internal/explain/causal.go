package explain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/causal"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file turns a causal.Flaw, which proves a violation of sequential or causal consistency, into
// an Anomaly that a person can read. The flaw's operations are indexes into History.Operations. An
// explainer (explain.go) describes single operations, and lists them as the anomaly's witness.

// CausalAnomaly describes what each client in the flaw did, and why that is a contradiction.
func (x *Explainer) CausalAnomaly(f *causal.Flaw) verdicts.Anomaly {
	a := verdicts.Anomaly{Kind: verdicts.Kind(causal.Levels[f.Breaks]), Witness: x.Witness(slices.Clone(f.Ops)...)}
	// If the system returned versions, only orders that agree with them were tried. The text must say
	// so, since another order might fit the values.
	byVersions := ""
	if x.History.Data.HasStepVersions() || slices.ContainsFunc(a.Witness, func(w verdicts.Witness) bool { return w.Version != nil }) {
		byVersions = " that follows the versions"
	}
	var conclusion string
	switch f.Shape {
	case causal.UnexplainedRead:
		conclusion = "no write that may have happened explains the read of " + x.History.DescribeClient(x.History.Operations[f.Read].Process)
	case causal.CircularReads:
		conclusion = "so a read comes before the write that it returned"
	case causal.MissedWrite:
		conclusion = fmt.Sprintf("so %s missed that %s %s", x.History.DescribeClient(x.History.Operations[f.Read].Process),
			x.History.DescribeClient(x.History.Operations[f.Missed].Process), x.describeAction(&x.History.Operations[f.Missed]))
	case causal.NoOrderOfWrites:
		conclusion = "no order of these writes" + byVersions + " makes each read return the last one in its past"
	case causal.NoOrderOfAll:
		conclusion = "no order of these operations" + byVersions + " keeps each client's order, and makes each read return the last write"
	}
	// If a value was written more than once, a read of it may have seen any of those writes. The field
	// IsOneOfMany is then true: the flaw shows one such choice, and all other choices fail too.
	if f.IsOneOfMany {
		conclusion += "; values repeat, and it is no better if the reads saw other writes of them"
	}
	a.Text = "no order of all operations keeps each client's order, and makes each read return the last write; a search has tried them all"
	if f.Ops != nil {
		a.Text = x.describeOpsByClient(f.Ops) + "; " + conclusion
	}
	// f.Chain is a cycle of operations, each of which must come before the next. Do not show a cycle
	// that holds for only one choice of writes.
	if len(f.Chain) > 1 && !f.IsOneOfMany {
		// Claim is the sentence that goes with the cycle. If there are too many operations to list in
		// one sentence, it has only the conclusion.
		const maxOpsInClaim = 6
		a.Claim = a.Text
		if len(f.Ops) > maxOpsInClaim {
			a.Claim = strings.TrimPrefix(conclusion, "so ")
		}
		a.Cycle = x.causalLinks(f, a.Witness)
	}
	return a
}

// causalLinks describes each step of the flaw's cycle. The links refer to operations by their index
// in witness.
func (x *Explainer) causalLinks(f *causal.Flaw, witness []verdicts.Witness) (links []verdicts.Link) {
	for n, i := range f.Chain {
		first, second := &x.History.Operations[i], &x.History.Operations[f.Chain[(n+1)%len(f.Chain)]]
		link := verdicts.Link{From: indexInWitness(witness, first), To: indexInWitness(witness, second), Key: x.History.Keys[first.Key]}
		// Transactions are called T1, T2 and so on, by their place in the witness.
		firstName, secondName := fmt.Sprint("T", link.From+1), fmt.Sprint("T", link.To+1)
		if first.F != histories.Txn {
			firstName, secondName = x.describeOp(first), x.describeOp(second)
		}
		switch {
		case f.Shape == causal.MissedWrite && n == len(f.Chain)-1:
			// The last link closes the cycle, from the read back to the write that it missed.
			link.Label = "had not seen"
			link.Text = firstName + " found a value from before " + secondName
		case first.Process == second.Process && first.Invoked < second.Invoked:
			link.Key = histories.Nil
			link.Label = "then, by the same client"
			link.Text = firstName + " came before " + secondName + " from the same client"
		default:
			link.Label = "was read by"
			link.Text = firstName + " was seen by " + secondName
		}
		links = append(links, link)
	}
	return links
}

// describeOpsByClient lists operations by client, as in "client 1 wrote x=1, then y=2; client 2 read y=2, then x=nil".
func (x *Explainer) describeOpsByClient(ops []int32) string {
	const maxOpsInText = 24
	var clients []int32
	textByClient := map[int32]string{}
	last := map[int32]*histories.Operation{}
	for _, i := range ops[:min(len(ops), maxOpsInText)] {
		op := &x.History.Operations[i]
		switch before := last[op.Process]; {
		case before == nil:
			clients = append(clients, op.Process)
			textByClient[op.Process] = x.History.DescribeClient(op.Process) + " " + x.describeAction(op)
		case before.F == op.F:
			textByClient[op.Process] += ", then " + x.describeKeyAndValue(op)
		default:
			textByClient[op.Process] += ", then " + x.describeAction(op)
		}
		last[op.Process] = op
	}
	parts := xslices.ConvertAll(clients, func(client int32) string { return textByClient[client] })
	if len(ops) > maxOpsInText {
		parts = append(parts, english.Count(len(ops)-maxOpsInText, "more operation")+" follow")
	}
	return strings.Join(parts, "; ")
}

// pastVerbs has the verb for each function on registers. A transaction has none, since
// describeTransaction gives each step its own verb.
var pastVerbs = map[histories.Func]string{histories.Read: "read ", histories.Write: "wrote ", histories.CAS: "changed "}

// describeAction says what an operation or a transaction did, as in "wrote x=1".
func (x *Explainer) describeAction(op *histories.Operation) string {
	if recorded.IsDelete(x.History, op) {
		return "deleted " + x.describeKeyAndValue(op)
	}
	return pastVerbs[op.F] + x.describeKeyAndValue(op)
}

// describeKeyAndValue returns the part of describeAction after the verb, such as "x=1 (version 3)".
func (x *Explainer) describeKeyAndValue(op *histories.Operation) (text string) {
	key := x.History.Keys[op.Key]
	switch op.F {
	case histories.Read:
		text = assignmentText(x.History, key, x.History.Data.Unpack(op.Result))
	case histories.Write:
		text = assignmentText(x.History, key, x.History.Data.Unpack(op.Argument))
	case histories.CAS:
		text = assignmentText(x.History, key, x.History.Data.Unpack(op.Argument)) + " to " + x.History.Label(x.History.Data.Unpack(op.Result))
	case histories.Txn:
		text = x.describeTransaction(op)
	default: // a delete
		text = "the value"
		if !key.IsNil() {
			text = x.History.KeyLabel(key)
		}
	}
	if op.Version != histories.UnknownVersion {
		text += fmt.Sprintf(" (%s %d)", words.Version(x.History.MessageKeys[op.Key]), op.Version)
	}
	return text
}

// describeTransaction lists the first steps of a transaction, as in "read x=1 and wrote y=2".
func (x *Explainer) describeTransaction(op *histories.Operation) string {
	const maxStepsInText = 6
	steps, _ := x.value(op).Elements()
	var parts []string
	for _, value := range steps[:min(len(steps), maxStepsInText)] {
		// A step is a function, a key, a value, and optionally a version.
		fields, _ := value.Elements()
		function, _ := fields[0].Name()
		step := histories.TxnStep{F: function, Key: fields[1], Value: fields[2]}
		switch {
		case step.F == "append":
			parts = append(parts, "appended "+x.History.Label(step.Value)+" to "+x.History.KeyLabel(step.Key))
		case step.Changes():
			parts = append(parts, "wrote "+assignmentText(x.History, step.Key, step.Value))
		case op.Outcome == histories.Happened:
			parts = append(parts, "read "+assignmentText(x.History, step.Key, step.Value))
		}
	}
	if len(steps) > maxStepsInText {
		parts = append(parts, "took "+english.Count(len(steps)-maxStepsInText, "more step"))
	}
	return strings.Join(parts, " and ")
}

// assignmentText returns "x=1", or only the value if the history has no keys.
func assignmentText(h *histories.History, key, value histories.Value) string {
	if key.IsNil() {
		return h.Label(value)
	}
	return h.KeyLabel(key) + "=" + h.Label(value)
}
