package checker

import (
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/isolation"
	"github.com/stalemate-io/stalemate/histories"
)

// Objects other than registers have no order of writes that reads could be compared with.
// If they are not linearizable, this file finds out which weaker levels hold.

// judgeObject judges such objects. For sets it reports the fate of each element too.
func (j *judgement) judgeObject(ctx context.Context) {
	j.reason = j.linear.Reason
	for _, l := range objectLevels {
		if j.answers[l] == "" {
			j.answers[l] = Undecided
		}
	}
	if j.linear.Answer == linear.Violated {
		j.reason = fmt.Sprintf("not linearizable; whether reads of the %s were only old is not decided", j.spec.Model)
		switch {
		case j.hasReads():
			if j.answers[OrderedLag] = Violated; !j.judgeInvented() {
				j.answers[OrderedLag] = j.lagOfObjects(histories.Open)
			}
			j.judgeFinalReads(ctx)
			j.judgeGrowth()
		case j.spec.Own == nil || j.spec.Is(model.FencedLock) || j.spec.Is(model.AckQueue) || j.spec.Is(model.UniqueIDs):
			j.answers[OrderedLag] = Violated // all operations are updates, so none may be old
		}
	}
	switch {
	case j.spec.Model == model.Set:
		j.judgeElements()
	case j.spec.Is(model.Bank) && j.linear.Answer != linear.Holds:
		j.judgeTotals()
		j.judgeFinalReads(ctx)
	}
	closeAnswers(j.answers)
}

// judgeInvented records the reads that the rules of the model found to be more than old, and
// reports whether there are any.
func (j *judgement) judgeInvented() (some bool) {
	for _, f := range j.linear.Failures {
		if some = some || f.Invented; f.Invented && f.Final && len(f.Witness) == 1 {
			j.flaw(KindPhantom, noSuchState, f.Witness[0])
		}
	}
	return some
}

const noSuchState = "no order of the changes so far passes through this state"

// hasReads reports whether the model has operations that change nothing.
func (c *check) hasReads() bool { return slices.Contains(c.spec.Actions(c.h)[:], model.ActRead) }

// objectFlaw is an anomaly of such an object. The last of its operations shows it.
type objectFlaw struct {
	kind Kind
	why  string
	ops  []int32
}

// flaw records an anomaly and the levels that it breaks.
func (j *judgement) flaw(kind Kind, why string, ops ...int32) {
	j.flaws = append(j.flaws, objectFlaw{kind, why, ops})
	for _, l := range objectLevels {
		if j.answers[l] != Violated && !j.allows(kind) && kind.Breaks(l) {
			j.answers[l] = Violated
		}
	}
}

// explainObjects adds the anomalies that flaw recorded.
func (j *judgement) explainObjects(v *Verdict) {
	x := &explainer{h: j.h, faults: j.faults}
	for _, f := range j.flaws {
		if v.AnomalyCounts[f.kind]++; v.AnomalyCounts[f.kind] <= maxAnomalies {
			i := f.ops[len(f.ops)-1]
			op := &j.h.Operations[i]
			v.Anomalies = append(v.Anomalies, Anomaly{
				Kind: f.kind, Key: x.key(op.Key), Node: j.h.Nodes[op.Node], Text: f.why + ": " + x.text(i) + x.during(i), Witness: x.witness(f.ops...),
			})
		}
	}
}

// showNoOrder records a few reads that no order of the changes explains, however old they
// are. The witness against linearizability may show mere lag.
func (j *judgement) showNoOrder(calls []model.Call, search func([]model.Call) *orderSearch) {
	const mostShown = 20
	var reads []int32
	for i := range calls {
		if calls[i].IsRead() {
			reads = append(reads, calls[i].Op)
		}
	}
	steps := proofSteps
	for size := len(reads) / 2; size >= 1; size /= 2 {
		for from := 0; from < len(reads) && steps > 0; from += size {
			to := min(from+size, len(reads))
			rest := slices.DeleteFunc(slices.Clone(calls), func(c model.Call) bool { return c.IsRead() && reads[from] <= c.Op && c.Op <= reads[to-1] })
			s, most := search(rest), min(steps, orderSteps/10)
			if s.run(most) == Violated {
				calls, reads, from = rest, slices.Delete(reads, from, to), from-size
			}
			steps -= most - s.steps + len(rest)
		}
	}
	shown := slices.ContainsFunc(j.linear.Failures, func(f linear.Failure) bool {
		return !slices.ContainsFunc(reads, func(i int32) bool { return !slices.Contains(f.Witness, i) })
	})
	if shown || len(reads) == 0 {
		return
	}
	if len(reads) > mostShown {
		j.flaw(KindFork, fmt.Sprintf("no order of the changes explains %d reads together, however old they are; these are the last of them, up to", len(reads)), reads[len(reads)-mostShown:]...)
		return
	}
	var changes []int32
	for _, c := range calls {
		if !c.IsRead() && slices.ContainsFunc(reads, func(i int32) bool { return !j.h.Operations[i].Precedes(&j.h.Operations[c.Op]) }) {
			changes = append(changes, c.Op)
		}
	}
	kind, why := KindFork, "no order of the "+plural(len(changes), "change")+" so far explains these reads, however old they are, up to"
	if len(reads) == 1 {
		kind, why = KindPhantom, noSuchState
	}
	if len(changes) > mostShown {
		changes = nil
	}
	j.flaw(kind, why, append(changes, reads...)...)
}

// judgeFinalReads checks that the reads after the system had settled are not old. The
// history must be linearizable without the other reads.
func (j *judgement) judgeFinalReads(ctx context.Context) {
	final := finalReads(j.h)
	if final == histories.Open || j.answers[OrderedLag] == Violated || j.allows(KindStuck) {
		return
	}
	acts := j.spec.Actions(j.h)
	reads := func(i int32) bool { f := j.h.Operations[i].F; return f == histories.Read || acts[f] == model.ActRead }
	fresh := make([][]int32, len(j.view.keys))
	for key, ops := range j.view.keys {
		change := slices.IndexFunc(ops, func(i int32) bool { return !reads(i) })
		fresh[key] = slices.DeleteFunc(slices.Clone(ops), func(i int32) bool {
			op := &j.h.Operations[i] // a read before every change cannot be old either
			return reads(i) && op.Invoked < final && change >= 0 && !op.Precedes(&j.h.Operations[ops[change]])
		})
	}
	for _, f := range linear.Check(ctx, j.h, fresh, j.spec, j.searchOptions()).Failures {
		j.answers[OrderedLag] = Violated
		if n := slices.IndexFunc(f.Witness, func(i int32) bool { return reads(i) && j.h.Operations[i].Invoked > final }); n >= 0 {
			j.flaw(KindStuck, "after the system had settled, a read did not return the newest state", append(f.Witness, f.Witness[n])...)
		}
	}
	if j.answers[OrderedLag] == Holds { // an earlier read may have shown that an unknown write happened
		j.answers[OrderedLag] = j.lagOfObjects(final)
	}
}

// judgeElements follows the elements of sets. No level holds while one of them is missing.
func (j *judgement) judgeElements() {
	s := accountSet(j.view)
	j.set = &s
	for _, read := range s.repeating {
		j.flaw(Kind(isolation.DuplicateElements), "a read of a set returned an element twice", read)
	}
	if len(s.lost) == 0 || j.allows(KindStuck) && j.allows(KindLost) {
		return
	}
	final := finalReads(j.h)
	if slices.ContainsFunc(s.lost, func(e element) bool { return j.h.Operations[e.lastAbsent].Invoked > final }) {
		j.answers[OrderedLag] = Violated
	}
	for l, a := range j.answers {
		if a == Holds && l != None {
			j.answers[l] = Undecided
			j.reason = were(len(s.lost), "element") + " missing in the last read, lost or only late; record the event final-reads, and read again after it"
		}
	}
}

// judgeGrowth checks monotonic reads and read your writes, for objects that only grow: sets,
// and counters without negative additions. The sum of a counter does not show whose
// additions it has, so there only violations are certain.
func (j *judgement) judgeGrowth() {
	switch j.spec.Model {
	case model.Set:
		j.answers[MonotonicReads], j.answers[ReadYourWrites] = Holds, Holds
		for _, ops := range j.view.keys {
			j.sessionsOfSet(ops)
		}
	case model.Counter:
		for key, ops := range j.view.keys {
			j.sessionsOfCounter(int32(key), ops)
		}
	}
}

// byClient groups the operations that happened and returned something by their clients.
func (j *judgement) byClient(ops []int32) (clients [][]int32) {
	all, acts := map[int32][]int32{}, j.spec.Actions(j.h)
	for _, i := range ops {
		if op := &j.h.Operations[i]; op.Outcome == histories.Happened && !model.SkipsRead(&j.spec, op, acts[op.F]) {
			all[op.Process] = append(all[op.Process], i)
		}
	}
	for _, process := range sortedKeys(all) {
		clients = append(clients, all[process])
	}
	return clients
}

func (j *judgement) sessionsOfSet(ops []int32) {
	var added []histories.Datum
	for _, i := range ops {
		if op := &j.h.Operations[i]; op.F == histories.Add {
			added = append(added, op.Argument)
		}
	}
	index, _ := model.NewElementIndex(j.h, added)
	seenBy := slices.Repeat([]int32{noOp}, len(added)) // by element: the last read that returned it
	for _, session := range j.byClient(ops) {
		var adds []int32
		before, size := noOp, 0
		for _, i := range session {
			op := &j.h.Operations[i]
			if op.F == histories.Add {
				adds = append(adds, i)
				continue
			}
			missing := size
			size = 0
			j.h.Data.Unpack(op.Result).EachElement(func(v histories.Value) {
				n := index.Number(v)
				for int(n) >= len(seenBy) {
					seenBy = append(seenBy, noOp)
				}
				if seenBy[n] == before {
					missing--
				}
				if seenBy[n] != i {
					seenBy[n], size = i, size+1
				}
			})
			if missing > 0 {
				j.flaw(Kind(MonotonicReads), "a client missed an element that it had read before", before, i)
			}
			if n := slices.IndexFunc(adds, func(a int32) bool { return seenBy[index.Added.Find(j.h.Operations[a].Argument)] != i }); n >= 0 {
				j.flaw(Kind(ReadYourWrites), "a client missed an element that it had added", adds[n], i)
			}
			before = i
		}
	}
}

func (j *judgement) sessionsOfCounter(key int32, ops []int32) {
	number := func(x histories.Datum) int64 { n, _ := j.h.Data.Unpack(x).AsInt(); return n }
	if slices.ContainsFunc(ops, func(i int32) bool { return number(j.h.Operations[i].Argument) < 0 }) {
		return
	}
	for _, session := range j.byClient(ops) {
		read, add, own := noOp, noOp, number(j.spec.Start(key))
		for _, i := range session {
			op := &j.h.Operations[i]
			if op.F == histories.Add {
				add, own = i, own+number(op.Argument)
				continue
			}
			if read != noOp && number(op.Result) < number(j.h.Operations[read].Result) {
				j.flaw(Kind(MonotonicReads), "a client read less than before, though nothing was subtracted", read, i)
			}
			if add != noOp && number(op.Result) < own {
				j.flaw(Kind(ReadYourWrites), fmt.Sprintf("a client read less than the %d that its own additions make", own), add, i)
			}
			read = i
		}
	}
}

// judgeTotals finds reads of balances that a bank never had, however old they are.
func (j *judgement) judgeTotals() {
	for key, ops := range j.view.keys {
		first, known := model.Balances(j.h.Data.Unpack(j.spec.Start(int32(key))))
		var proof []int32
		for _, i := range ops {
			op := &j.h.Operations[i]
			if op.F != histories.Read || op.Outcome != histories.Happened {
				continue
			}
			switch all, _ := model.Balances(j.h.Data.Unpack(op.Result)); {
			case model.Overdrawn(all):
				j.flaw(KindPhantom, "a balance is negative", i)
			case !known:
				first, known, proof = all, true, []int32{i}
			case model.Total(all) != model.Total(first):
				j.flaw(KindPhantom, fmt.Sprintf("the balances add up to %d, and at first to %d", model.Total(all), model.Total(first)), append(slices.Clip(proof), i)...)
			}
		}
	}
}
