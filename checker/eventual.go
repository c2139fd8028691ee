package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file checks eventual consistency. Earlier reads may return anything. Only the final reads
// count, which clients make after the event "final-reads" has said that the system has settled.
// They must agree, and return a state that the changes (writes or additions) explain.

// judgeEventual sets the answer for the level Eventual, and returns the reason for it. Without the
// event "final-reads", the last read of each node or client stands in. Such reads can show that the
// nodes converged, but not that they never would, so the answer is then never Violated.
func (j *judgement) judgeEventual() string {
	hasFinalReads := recorded.FinalReads(j.h) != histories.Open
	// doubt is the first reason why a key is undecided, and broken the first reason why one is
	// violated.
	doubt := ""
	broken := ""
	readAt := j.lastReadsOfNodes()
	needsEveryNode := sync.OnceValue(j.needsFinalReadOfEveryNode)
	for key, ops := range j.view.Keys {
		reads, changes, missing := j.finalReadsAndChanges(ops, readAt)
		if missing != "" && len(reads) > 0 && !needsEveryNode() {
			missing = ""
		}
		answer := Holds
		why := ""
		var proof []int32
		if len(reads) > 0 {
			answer, why, proof = j.compareFinalReads(int32(key), reads, changes, j.h.Operations[reads[0]].Invoked)
		}
		if answer == Holds && len(reads) > 0 {
			// A change that was acknowledged after the first final read began need not be in that read.
			// But a state that lacks it is not the end.
			if late, _, _ := j.compareFinalReads(int32(key), reads, changes, histories.Open); late != Holds {
				answer = Undecided
				why = "the final reads lack a change that was acknowledged after the first of them began"
			}
		}
		switch {
		case answer == Violated && hasFinalReads:
			j.addFlaw(KindUnconverged, why, proof...)
			broken = cmp.Or(broken, why+order.OnKey(j.h, int32(key)))
		case doubt == "" && (answer != Holds || missing != ""):
			doubt = cmp.Or(why, missing) + order.OnKey(j.h, int32(key))
		}
	}
	switch {
	case broken != "":
		j.answers[Eventual] = Violated
		j.answers[OrderedLag] = Violated
		j.answers[Linearizable] = Violated
		return broken
	case doubt == "" && j.hasNoVisibleChange():
		doubt = "no change was acknowledged and none was read, so there was nothing to agree on"
	case doubt == "":
		j.answers[Eventual] = Holds
		return "the final reads agree, whatever earlier ones returned"
	case !hasFinalReads:
		doubt += "; wait until the system has settled, record the event final-reads, and read from every node"
	}
	j.answers[Eventual] = Undecided
	return doubt
}

// hasNoVisibleChange reports whether no change was acknowledged and every read returned the initial
// state. The final reads then agree trivially, which must not count as a pass.
func (j *judgement) hasNoVisibleChange() bool {
	for _, op := range j.view.Operations {
		if op.Outcome != histories.Happened || (model.SkipsRead(&j.spec, op, model.ActRead) && op.F == histories.Read) {
			continue
		}
		if op.F != histories.Read {
			return false
		}
		start := j.h.Data.Unpack(j.spec.Start(op.Key))
		if examine := j.model.newFinalReadCheck(j.h, start, nil, nil); examine != nil {
			if _, wrong := examine(j.h.Data.Unpack(op.Result)); wrong != "" {
				return false
			}
		}
	}
	return true
}

// replica is a key on a node.
type replica struct {
	key  int32
	node int16
}

// lastReadsOfNodes returns the position at which the last successful read of each replica was
// invoked, on any path.
func (j *judgement) lastReadsOfNodes() map[replica]int32 {
	at := map[replica]int32{}
	for i := range j.h.Operations {
		if op := &j.h.Operations[i]; op.Node > 0 && j.isRead(op) {
			at[replica{op.Key, op.Node}] = op.Invoked
		}
	}
	return at
}

// finalReadsAndChanges divides the operations of one key into its final reads and the changes that
// may have happened. readAt is the result of lastReadsOfNodes. missing says why the final reads are
// incomplete, and is "" if they are complete.
func (j *judgement) finalReadsAndChanges(ops []int32, readAt map[replica]int32) (reads, changes []int32, missing string) {
	h, from, lastAcknowledged := j.h, recorded.FinalReads(j.h), int32(-1)
	// last has the last read of each node or client. It is noOp if a final read was tried but not
	// answered.
	last := map[order.Observer]int32{}
	for _, i := range ops {
		op := &h.Operations[i]
		who := order.ObserverOf(h, op)
		switch {
		case op.F == histories.Read && op.Outcome == histories.Happened && !model.SkipsRead(&j.spec, op, model.ActRead):
			if op.Invoked > from {
				reads = append(reads, i)
			}
			// A client, unlike a node, may have left before the final reads, so it is not expected
			// to make one.
			if op.Node > 0 || from == histories.Open || op.Invoked > from {
				last[who] = i
			}
		case op.F == histories.Read:
			if _, ok := last[who]; !ok && op.Invoked > from {
				last[who] = noOp
			}
		case op.Outcome == histories.Happened:
			changes = append(changes, i)
			lastAcknowledged = max(lastAcknowledged, op.Completed)
		case op.Outcome == histories.Unknown:
			changes = append(changes, i)
		}
		if op.Outcome == histories.Unknown && op.Node == 0 && from == histories.Open {
			// After an unknown outcome, a client continues under another number, so this one makes
			// no more reads.
			delete(last, who)
		}
	}
	// Check that the last read of each node or client came late enough. Without the event
	// "final-reads", these last reads become the final reads.
	for _, i := range slices.Sorted(maps.Values(last)) {
		switch {
		case i == noOp:
			missing = "a final read got no answer"
		case h.Operations[i].Invoked < lastAcknowledged || (from != histories.Open && h.Operations[i].Invoked <= from):
			missing = "not every node or client was read at the end"
		case from == histories.Open:
			reads = append(reads, i)
		}
	}
	if from == histories.Open {
		from = lastAcknowledged
	}
	// Every node that took part must be read at the end, since it may hold a state of its own.
	for _, i := range ops {
		if op := &h.Operations[i]; op.Node > 0 && missing == "" {
			if at, read := readAt[replica{op.Key, op.Node}]; !read || at < from {
				missing = h.Nodes[op.Node] + " was not read at the end"
			}
		}
	}
	if len(reads) == 0 && len(changes)+len(last) > 0 {
		missing = "there is no final read"
	}
	return reads, changes, missing
}

// compareFinalReads compares the final reads of a key with its changes and with each other. The
// reads must include every change that was acknowledged before position. why explains any answer
// but Holds, and proof has the operations that show a violation.
//
//	write 1
//	write 2
//	the system settles
//	read 1 at node a
//	read 2 at node b
//
// Either write may win, but the nodes must agree, so this is a violation. If the write of 2 had an
// unknown outcome, it might still be on its way to a, and the answer would be Undecided.
func (j *judgement) compareFinalReads(key int32, reads, changes []int32, position int32) (answer Answer, why string, proof []int32) {
	h := j.h
	var acknowledged, open []histories.Value
	for _, i := range changes {
		op := &h.Operations[i]
		value := op.Argument
		if op.F == histories.CAS {
			value = op.Result
		}
		if op.Outcome == histories.Happened && op.Completed < position {
			acknowledged = append(acknowledged, h.Data.Unpack(value))
		} else {
			open = append(open, h.Data.Unpack(value))
		}
	}
	examine := j.model.newFinalReadCheck(h, h.Data.Unpack(j.spec.Start(key)), acknowledged, open)
	if examine == nil {
		return Undecided, "additions of unknown outcome allow too many sums", nil
	}
	states := map[histories.Value]bool{}
	settled := noOp
	for _, i := range reads {
		state, wrong := examine(h.Data.Unpack(h.Operations[i].Result))
		if wrong != "" {
			return Violated, "a final read " + wrong, append(j.missedChange(i, changes, position), i)
		}
		// Two different values are a violation only if neither comes from a write that may still be
		// under way.
		if j.spec.Model.Register && !states[state] && !slices.Contains(open, state) {
			if settled != noOp {
				return Violated, "the final reads differ", []int32{settled, i}
			}
			settled = i
		}
		states[state] = true
	}
	if len(states) > 1 {
		return Undecided, "the final reads differ, but only by changes that may still have been under way", nil
	}
	return Holds, "", nil
}

// missedChange returns the first change that was acknowledged before position and that a final read
// lacks, as a slice of one element. It returns nil if no single change can be named, as for a
// counter.
func (j *judgement) missedChange(read int32, changes []int32, position int32) []int32 {
	op := &j.h.Operations[read]
	isUnchanged := j.spec.Model.Register && op.Result == j.spec.Start(op.Key)
	has := map[histories.Value]bool{}
	j.h.Data.Unpack(op.Result).EachElement(func(v histories.Value) { has[v] = true })
	for _, i := range changes {
		change := &j.h.Operations[i]
		if change.Completed < position && (isUnchanged || (j.model.collectsElements && !has[j.h.Data.Unpack(change.Argument)])) {
			return []int32{i}
		}
	}
	return nil
}

// finalReadCheck examines the result of one final read. It returns the state in a form that can be
// compared with other reads, and a phrase that says what is wrong with it, or "".
//
// Each model builds one from the key's initial value, the changes that were acknowledged in time,
// and the open changes, which may or may not have taken effect.
type finalReadCheck func(read histories.Value) (state histories.Value, wrong string)

// checkFinalRegister accepts any written value, since any write may win under "last write wins"
// with clocks that differ. It accepts the initial value only if no write was acknowledged.
func checkFinalRegister(_ *histories.History, initial histories.Value, acknowledged, open []histories.Value) finalReadCheck {
	return func(read histories.Value) (histories.Value, string) {
		if slices.Contains(acknowledged, read) || slices.Contains(open, read) || (read == initial && len(acknowledged) == 0) {
			return read, ""
		}
		return read, "returned none of the written values"
	}
}

// checkFinalSet accepts a set that has every acknowledged element, and no element that was never
// added.
func checkFinalSet(h *histories.History, initial histories.Value, acknowledged, open []histories.Value) finalReadCheck {
	initial.EachElement(func(v histories.Value) { acknowledged = append(acknowledged, v) })
	added := map[histories.Value]bool{}
	for _, v := range slices.Concat(acknowledged, open) {
		added[v] = true
	}
	return func(read histories.Value) (state histories.Value, wrong string) {
		has := map[histories.Value]bool{}
		read.EachElement(func(v histories.Value) {
			has[v] = true
			if !added[v] && wrong == "" {
				wrong = "has the element " + h.Label(v) + ", which was not added"
			}
		})
		if n := slices.IndexFunc(acknowledged, func(v histories.Value) bool { return !has[v] }); n >= 0 {
			wrong = "lacks the element " + h.Label(acknowledged[n])
		}
		return histories.Set(slices.Collect(maps.Keys(has))...), wrong
	}
}

// checkFinalCounter accepts the sum of all acknowledged additions and any subset of the open ones.
// It returns nil if there are too many such sums to list.
func checkFinalCounter(_ *histories.History, initial histories.Value, acknowledged, open []histories.Value) finalReadCheck {
	const maxSums, maxSteps = 1 << 20, 1 << 26
	number := func(v histories.Value) int64 { n, _ := v.AsInt(); return n }
	sum := number(initial)
	for _, v := range acknowledged {
		sum += number(v)
	}
	sums := []int64{sum}
	possible := map[int64]bool{sum: true}
	steps := 0
	for _, v := range open {
		if steps += len(sums); steps > maxSteps || len(sums) > maxSums {
			return nil
		}
		for _, s := range sums {
			if s += number(v); !possible[s] {
				sums = append(sums, s)
				possible[s] = true
			}
		}
	}
	return func(read histories.Value) (histories.Value, string) {
		if possible[number(read)] {
			return histories.Int(number(read)), ""
		}
		wrong := fmt.Sprintf("returned %d, but the acknowledged additions make %d", number(read), sum)
		if len(open) > 0 {
			wrong += ", and no choice of the others makes up the difference"
		}
		return read, wrong
	}
}
