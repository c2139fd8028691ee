package explain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// Explainer describes violations in words: what was done, when, through which server,
// what contradicts it, and which faults may have caused it.
type Explainer struct {
	History *histories.History
	Faults  []recorded.Fault
	Order   *order.Result
	Index   *written.Index
	// WrongReads, if it is set, returns the stale and contradictory reads.
	WrongReads      func() []incident.WrongRead
	LostInvocations []int32 // lost writes, see State.LostInvocations
	// Contradiction, if it is set, returns the anomaly that makes a read contradictory, or nil.
	Contradiction func(read int32) *verdicts.Anomaly
	// Describe, if it is set, says what an operation did, in place of deed.
	Describe func(int32) string
}

// Witness describes the operations of a proof, in order of invocation.
func (x *Explainer) Witness(ops ...int32) []verdicts.Witness {
	slices.Sort(ops)
	ops = slices.Compact(ops)
	out := make([]verdicts.Witness, 0, len(ops))
	for _, i := range ops {
		out = append(out, x.one(i))
	}
	return out
}

func (x *Explainer) one(i int32) verdicts.Witness {
	w := x.Fields(i)
	w.Text = x.Text(i)
	return w
}

// Fields returns an operation as a proof has it, but without its sentence, which takes longest to make.
func (x *Explainer) Fields(i int32) verdicts.Witness {
	op := &x.History.Operations[i]
	w := x.Frame(op)
	w.F, w.Key, w.Value = model.FunctionName(x.History, op.F), x.Key(op.Key), x.value(op)
	if op.Version != histories.UnknownVersion {
		w.Version = new(op.Version)
	}
	return w
}

// Frame returns who did an operation, where, when, and its outcome.
func (x *Explainer) Frame(op *histories.Operation) verdicts.Witness {
	w := verdicts.Witness{Index: int(op.Invoked), Process: int(op.Process), Node: x.History.Nodes[op.Node], Outcome: outcomeName(op.Outcome)}
	origin := x.History.OriginOf(op)
	w.Client = x.History.ClientNames[op.Process]
	w.File = origin.File
	w.Line = origin.Line
	w.Function = origin.Function
	w.Label = origin.Label
	if op.Call != histories.UnknownTime {
		w.CallMS = new(words.MS(op.Call))
	}
	if op.Outcome == histories.Happened {
		w.ReturnMS = words.KnownMS(op.Return)
	}
	return w
}

// outcomeName is the type of the event that ended an operation.
func outcomeName(o histories.Outcome) string {
	switch o {
	case histories.Happened:
		return histories.OK.String()
	case histories.Failed:
		return histories.Fail.String()
	}
	return histories.Info.String()
}

// value returns what an operation wrote or returned, in the form of verdict.json.
func (x *Explainer) value(op *histories.Operation) histories.Value {
	if label := x.History.OriginOf(op).Label; label != "" {
		return histories.String(label)
	}
	v := x.History.Data.Unpack
	switch op.F {
	case histories.CAS:
		return histories.List(v(op.Argument), v(op.Result))
	case histories.Read, histories.Dequeue, histories.Pop:
		return v(op.Result)
	case histories.Txn:
		if op.Outcome == histories.Happened && op.Result != model.NilDatum {
			return v(op.Result)
		}
	}
	if model.FunctionName(x.History, op.F) == model.Generate {
		return v(op.Result)
	}
	if x.returnedSum(op) {
		return histories.List(v(op.Argument), v(op.Result))
	}
	return v(op.Argument)
}

// returnedSum reports whether an operation is an addition that returned the new sum.
func (x *Explainer) returnedSum(op *histories.Operation) bool {
	return op.Result != model.NilDatum && model.FunctionName(x.History, op.F) == functions.AddAndGet.Name()
}

// Text describes an operation: "write of 57 to r1 by client 4 through zk1, acknowledged
// at 11.520 s (version 57)".
func (x *Explainer) Text(i int32) string {
	op := &x.History.Operations[i]
	var b strings.Builder
	if x.Describe != nil {
		b.WriteString(x.Describe(i))
	} else {
		b.WriteString(x.Deed(op))
	}
	b.WriteString(" by " + x.History.DescribeClient(op.Process))
	if op.Node > 0 {
		fmt.Fprintf(&b, " through %s", x.History.Nodes[op.Node])
	}
	switch {
	case x.IsLost(i):
		b.WriteString(", acknowledged" + x.At(" at ", op.Return, op.Completed) + " and lost later")
	case op.Outcome == histories.Failed && op.Completed == histories.Open:
		b.WriteString(", which the system's own log does not hold")
	case op.Outcome == histories.Failed:
		b.WriteString(", which failed")
	case op.Outcome == histories.Happened && op.Completed == histories.Open:
		b.WriteString(", never answered, which the system's own log holds")
	case op.Outcome == histories.Unknown:
		b.WriteString(", outcome unknown" + x.At(" since ", op.Call, op.Invoked))
	case op.F == histories.Read:
		fmt.Fprintf(&b, ", %s", x.span(op))
	default:
		b.WriteString(", acknowledged" + x.At(" at ", op.Return, op.Completed))
	}
	if op.Version != histories.UnknownVersion {
		fmt.Fprintf(&b, " (%s %d)", words.Version(x.History.MessageKeys[op.Key]), op.Version)
	}
	return b.String()
}

func (x *Explainer) IsLost(i int32) bool {
	_, lost := slices.BinarySearch(x.LostInvocations, x.History.Operations[i].Invoked)
	return lost
}

// Deed describes what was done to what.
func (x *Explainer) Deed(op *histories.Operation) string {
	show := func(d histories.Datum) string { return x.History.Label(x.History.Data.Unpack(d)) }
	if label := x.History.OriginOf(op).Label; label != "" {
		return label
	}
	to := x.Key(op.Key)
	if x.History.MessageKeys[op.Key] && (op.F == histories.Read || op.F == histories.Write) {
		return x.messageDeed(op, to)
	}
	switch op.F {
	case histories.Read:
		if op.Outcome != histories.Happened {
			return "read" + words.Prefixed(" of ", to)
		}
		return "read" + words.Prefixed(" of ", to) + " that returned " + show(op.Result)
	case histories.Write:
		return "write of " + show(op.Argument) + words.Prefixed(" to ", to)
	case histories.CAS:
		return "compare-and-set from " + show(op.Argument) + " to " + show(op.Result) + words.Prefixed(" on ", to)
	case histories.Dequeue, histories.Pop:
		if op.Outcome == histories.Happened && op.Result == model.NilDatum {
			return model.FunctionName(x.History, op.F) + words.Prefixed(" from ", to) + " that found nothing"
		}
		return model.FunctionName(x.History, op.F) + words.Prefixed(" from ", to) + " of " + show(op.Result)
	case histories.Acquire, histories.Release:
		return model.FunctionName(x.History, op.F) + words.Prefixed(" of ", to)
	case histories.Txn:
		return "transaction " + x.History.Label(x.value(op))
	}
	if recorded.IsDelete(x.History, op) && op.Argument == model.NilDatum && op.Result == model.NilDatum {
		return "delete" + words.Prefixed(" of ", to)
	}
	if x.returnedSum(op) {
		return "add of " + show(op.Argument) + words.Prefixed(" to ", to) + " that returned " + show(op.Result)
	}
	if op.Argument == model.NilDatum && op.Result != model.NilDatum {
		return model.FunctionName(x.History, op.F) + words.Prefixed(" of ", to) + " that returned " + show(op.Result)
	}
	return model.FunctionName(x.History, op.F) + " of " + show(op.Argument) + words.Prefixed(" to ", to)
}

// WithClient names an operation in a sentence: "the write of 57 to r1 by client 4".
func (x *Explainer) WithClient(op *histories.Operation) string {
	text := x.Deed(op) + " by " + x.History.DescribeClient(op.Process)
	if x.History.OriginOf(op).Label != "" {
		return text
	}
	return "the " + text
}

// Key describes a key; empty if the history has only one object.
func (x *Explainer) Key(key int32) string {
	if k := x.History.Keys[key]; !k.IsNil() {
		return x.History.KeyLabel(k)
	}
	return ""
}

// At describes a time if the history has one, else the position in the history.
func (x *Explainer) At(prefix string, ns int64, position int32) string {
	if ns == histories.UnknownTime || ns == histories.OpenTime {
		return prefix + words.Event(x.History, position)
	}
	return prefix + words.Seconds(ns)
}

// span describes the time from start to end of an operation.
func (x *Explainer) span(op *histories.Operation) string {
	if op.Call == histories.UnknownTime && x.History.OriginOf(op).Line > 0 {
		return "in " + words.Number(x.History, op)
	}
	return "asked" + x.At(" at ", op.Call, op.Invoked) + " and answered" + x.At(" at ", op.Return, op.Completed)
}

// StaleRead describes a stale read.
func (x *Explainer) StaleRead(s *order.StaleRead, kind verdicts.Kind, proof ...int32) verdicts.Anomaly {
	h := x.History
	read, missed := &h.Operations[s.Op], &h.Operations[s.Missed]
	if read.F != histories.Read || x.Index == nil || x.Index.Register(written.Key(read.Key)) == nil {
		text := fmt.Sprintf("%s, though a newer state was known %s earlier: %s", x.Text(s.Op), words.Milliseconds(s.Lag), x.Text(s.Missed))
		return verdicts.Anomaly{Kind: kind, Key: x.Key(read.Key), Node: h.Nodes[read.Node], Text: text + x.CauseClause(s.Op, s.Missed), Witness: x.Witness(s.Op, s.Missed)}
	}
	var b strings.Builder
	b.WriteString(x.Text(s.Op))
	known := fmt.Sprintf(", though %s had been", x.History.Label(h.Data.Unpack(order.WroteOrSaw(&x.History.Operations[s.Missed]))))
	if recorded.IsDelete(h, missed) {
		known = ", though a delete had been"
	}
	if missed.F == histories.Read {
		known += " read"
	} else {
		known += " acknowledged"
	}
	b.WriteString(known)
	b.WriteString(" by " + h.DescribeClient(missed.Process))
	if missed.Node > 0 {
		fmt.Fprintf(&b, " through %s", h.Nodes[missed.Node])
	}
	b.WriteString(x.At(" at ", missed.Return, missed.Completed))
	if s.Lag >= 0 {
		fmt.Fprintf(&b, ", %s earlier", words.Milliseconds(s.Lag))
	}
	if s.Behind > 1 {
		fmt.Fprintf(&b, "; it was %d %s behind", s.Behind, words.Versions(h.MessageKeys[read.Key]))
	}
	if len(proof) > 0 {
		b.WriteString("; in every order of the writes, this or another final read is stale")
	} else if x.Order != nil {
		proof = x.Order.ProofOfOrder(s.Op, s.Missed)
	}
	b.WriteString(x.CauseClause(s.Op, s.Missed))
	proof, others := ShortenProof(proof, s.Op)
	b.WriteString(others)
	ops := slices.Concat([]int32{s.Op, s.Missed}, proof, x.sightingOf(read, missed))
	for _, i := range []int32{s.Op, s.Missed} {
		if write := x.writerOf(i); write != model.NoOp {
			ops = append(ops, write)
		}
	}
	return verdicts.Anomaly{Kind: kind, Key: x.Key(read.Key), Node: h.Nodes[read.Node], Text: b.String(), Witness: x.Witness(ops...)}
}

// sightingOf returns the writes of a stale value, and the operations which show that they came before the missed write.
// If the order of writes names the write that the read returned, ProofOfOrder has them.
func (x *Explainer) sightingOf(read, missed *histories.Operation) []int32 {
	values := x.Index.Register(written.Key(read.Key))
	candidates := values.Candidates(written.Entry{Operation: read, Datum: read.Result})
	if candidates.Len() == 0 || x.orderNamesWriteOf(read, candidates.MayBeInitial) {
		return nil
	}
	var proof []int32
	for write := range candidates.NewestFirst() {
		if write.IsInitial() || len(proof) >= maxListed {
			break
		}
		proof = append(proof, recorded.IndexOf(x.History, write.Operation))
		if write.Shown != nil && !write.Precedes(missed) {
			proof = append(proof, recorded.IndexOf(x.History, write.Shown))
		}
	}
	return proof
}

// orderNamesWriteOf reports whether the order of writes knows where the value of a read came from. It does not if the
// read's version belongs to a write of another value, or to no write at all.
func (x *Explainer) orderNamesWriteOf(read *histories.Operation, mayBeInitial bool) bool {
	i := recorded.IndexOf(x.History, read)
	if x.Order == nil || !x.Order.Identifies(i) {
		return false
	}
	write := x.Order.Writer(i)
	if write == model.NoOp {
		return mayBeInitial
	}
	return order.WroteOrSaw(&x.History.Operations[write]) == read.Result
}

// writerOf returns the write whose value an operation has, or noOp.
func (x *Explainer) writerOf(i int32) int32 {
	if x.Order != nil {
		if write := x.Order.Writer(i); write != model.NoOp || x.Order.Identifies(i) {
			return write
		}
	}
	read := &x.History.Operations[i]
	if write := x.Index.Register(written.Key(read.Key)).LastWriteOf(read.Result, read.Completed); write != nil && read.F == histories.Read {
		return recorded.IndexOf(x.History, write)
	}
	return model.NoOp
}

// Flaw describes a violation of one order.
func (x *Explainer) Flaw(f *order.Flaw, kind verdicts.Kind) verdicts.Anomaly {
	last := f.Ops[len(f.Ops)-1]
	if f.Leap != nil || f.Searched && len(f.Ops) > model.MaxProofOpsShown {
		return x.describeLongFlaw(f, kind)
	}
	a := verdicts.Anomaly{Kind: kind, Witness: x.Witness(x.Order.Proof(f)...)}
	a.Node = x.History.Nodes[x.History.Operations[last].Node]
	if f.Key != order.NoKey {
		a.Key = x.Key(f.Key)
	}
	claim := f.Why
	switch a.Kind {
	case verdicts.KindRegress:
		a.Node, claim = x.whoWentBack(f)
		a.Text = x.regress(f, claim)
	case verdicts.KindPhantom:
		failed := x.failedWrites(f)
		a.Text = x.phantom(f, failed)
		a.Witness = x.Witness(append(x.Order.Proof(f), failed...)...)
	case verdicts.KindFork:
		a.Node = ""
		claim = "no single order of the writes explains what nodes or clients saw"
		a.Text = x.fork(f)
	default:
		a.Text = x.list(f.Why, f.Ops)
	}
	a.Text += x.causeClauseOfFlaw(kind, last, f.Ops)
	if f.Steps != nil {
		a.Claim = claim // without a cause, which the story beside it gives
		a.Cycle = x.describeCycle(f, a.Witness)
	}
	return a
}

// whoWentBack returns the node that a regress is certain of, if any, and what it claims. If n1 returns 1 and then 2, and
// n2 returns 2 and then 1, the history may not show which of them is wrong.
func (x *Explainer) whoWentBack(f *order.Flaw) (node, claim string) {
	names := xslices.ConvertAll(f.Observers(x.History), func(o order.Observer) string { return o.Name(x.History) })
	slices.Sort(names)
	names = slices.Compact(names) // a node is one observer on each path
	if len(names) > 1 {
		return "", strings.Join(names, " or ") + " went back to an older value, since they saw writes in contradictory orders"
	}
	read := &x.History.Operations[f.Ops[len(f.Ops)-1]]
	for _, step := range f.Steps {
		if step.Reason == order.ByObserver {
			read = &x.History.Operations[step.Second]
		}
	}
	return x.History.Nodes[read.Node], order.ObserverOf(x.History, read).Name(x.History) + " went back to an older value"
}

func (x *Explainer) regress(f *order.Flaw, claim string) string {
	if len(f.Ops) != 2 {
		return x.list(claim, f.Ops)
	}
	return fmt.Sprintf("%s went back: %s; then %s", f.Observer.Name(x.History), x.Text(f.Ops[0]), x.Text(f.Ops[1]))
}

// failedWrites returns the first few failed writes of the value that a phantom read returned.
func (x *Explainer) failedWrites(f *order.Flaw) (failed []int32) {
	read := &x.History.Operations[f.Ops[len(f.Ops)-1]]
	for j := 0; j < len(x.History.Operations) && f.Why == "" && len(failed) < maxListed; j++ {
		w := &x.History.Operations[j]
		if w.Outcome == histories.Failed && w.Key == read.Key && w.F != histories.Read && model.Written(w) == read.Result {
			failed = append(failed, int32(j))
		}
	}
	return failed
}

func (x *Explainer) phantom(f *order.Flaw, failed []int32) string {
	i := f.Ops[len(f.Ops)-1]
	switch lost := slices.IndexFunc(failed, x.IsLost); {
	case f.Why != "":
		return x.list(f.Why, f.Ops)
	case lost >= 0:
		return x.Text(i) + ", a value that was lost: " + x.Text(failed[lost])
	case len(failed) == 1:
		return x.Text(i) + ", a value whose only writer failed: " + x.Text(failed[0])
	case len(failed) > 1:
		return x.Text(i) + ", a value whose writers all failed, such as the " + x.Text(failed[0])
	}
	return x.Text(i) + ", a value that was never written"
}

// fork describes a flaw across keys. A cycle starts with its earliest operation.
func (x *Explainer) fork(f *order.Flaw) string {
	if f.Searched {
		return x.list(f.Why, f.Ops)
	}
	first := slices.Index(f.Ops, slices.Min(f.Ops)) // operations are in order of invocation
	cycle := slices.Concat(f.Ops[first:], f.Ops[:first])
	return x.list("no single order is possible, because each of these must come before the next, and the last before the first", cycle)
}

// maxListed is how many operations a text lists; the witness holds them all.
const maxListed = 8

func (x *Explainer) list(head string, ops []int32) string {
	var b strings.Builder
	b.WriteString(head)
	for n, i := range ops {
		if n == maxListed {
			fmt.Fprintf(&b, "; and %d more", len(ops)-n)
			break
		}
		sep := "; "
		if n == 0 {
			sep = ": "
		}
		b.WriteString(sep + x.Text(i))
	}
	return b.String()
}

// LinearizabilityFailure describes a failure of the linearizability check.
func (x *Explainer) LinearizabilityFailure(f *linear.Failure) verdicts.Anomaly {
	if f.Brief != nil {
		return x.describeAbridgedFailure(f)
	}
	a := verdicts.Anomaly{Kind: verdicts.KindNotLinearizable, Key: x.Key(f.Key), Witness: x.Witness(slices.Clone(f.Witness)...)}
	for n := range a.Witness {
		if slices.Contains(f.Loose, f.Witness[n]) {
			a.Witness[n].Text += "; only its invocation matters"
		}
	}
	with := "real time and with their results"
	if f.Versions {
		with = "real time, their versions and their results"
	}
	a.Text = fmt.Sprintf("no order of these %d operations agrees with %s", len(f.Witness), with)
	if f.Omitted > 0 {
		a.Text = fmt.Sprintf("no order of these %d operations and %d others agrees with %s", len(f.Witness), f.Omitted, with)
	}
	if f.Kind != model.ViolationOrder {
		a.Text = f.Kind + ": " + a.Text
	}
	if len(f.Witness) == 1 {
		a.Text = fmt.Sprintf("%s: this operation could not have happened at any time", f.Kind)
	}
	if len(f.Witness) > 0 {
		last := f.Witness[len(f.Witness)-1]
		a.Node = x.History.Nodes[x.History.Operations[last].Node]
		a.Text += x.CauseClause(last, f.Witness...)
	}
	return a
}

// sessionWords describes how each guarantee is violated.
var sessionWords = map[verdicts.Level]string{
	verdicts.MonotonicReads:    "a client read an older value after a newer one",
	verdicts.ReadYourWrites:    "a client did not read its own write",
	verdicts.MonotonicWrites:   "a client's writes took effect in the wrong order",
	verdicts.WritesFollowReads: "a client's write took effect before what it had read",
}

func (x *Explainer) SessionFlaw(f *order.SessionFlaw) verdicts.Anomaly {
	op := &x.History.Operations[f.Second]
	proof := slices.Clip(f.Proof)
	if proof == nil {
		proof = x.Order.ProofOfOrder(f.Second, f.First)
	}
	return verdicts.Anomaly{
		Kind: verdicts.Kind(f.Level), Key: x.Key(op.Key), Node: x.History.Nodes[op.Node],
		Text:    x.list(sessionWords[verdicts.Level(f.Level)], []int32{f.First, f.Second}) + x.CauseClause(f.Second, f.First),
		Witness: x.Witness(append(proof, f.First, f.Second)...),
	}
}

// MaxAnomalies is how many anomalies of one kind a verdict shows.
const MaxAnomalies = 3
