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
//
// A judgement has the results of the checks on one read path. Its view.Keys lists the operations of
// each key, as indexes into History.Operations, and noOp stands for none. Invoked and Completed are
// positions in the history, and histories.Open is later than every position. Node 0 means that an
// operation names no node.

// judgeEventual sets the answer for the level Eventual, and returns the reason for it. Without the
// event "final-reads", the last read of each node or client stands in. Such reads can show that the
// nodes converged, but not that they never would, so the answer is then never Violated.
func (j *judgement) judgeEventual() string {
	hasFinalReads := recorded.FinalReads(j.h) != histories.Open
	// whyUndecided is the first reason why a key is undecided, and whyViolated the first reason why
	// one is violated.
	whyUndecided := ""
	whyViolated := ""
	readAt := j.lastReadsOfNodes()
	needsEveryNode := sync.OnceValue(j.needsFinalReadOfEveryNode)
	for key, ops := range j.view.Keys {
		reads, changes, whyIncomplete := j.finalReadsAndChanges(ops, readAt)
		// If the key has some final reads, missing ones may be excused, for example because only the
		// leader serves reads.
		if whyIncomplete != "" && len(reads) > 0 && !needsEveryNode() {
			whyIncomplete = ""
		}
		answer := Holds
		why := ""
		var proof []int32
		if len(reads) > 0 {
			answer, why, proof = j.compareFinalReads(int32(key), reads, changes, j.h.Operations[reads[0]].Invoked)
		}
		if answer == Holds && len(reads) > 0 {
			// The comparison above requires only the changes that were acknowledged before the first
			// final read began. Compare again with all acknowledged changes. If the reads lack a later
			// one, that is no violation, but they do not show the final state either.
			if withAllChanges, _, _ := j.compareFinalReads(int32(key), reads, changes, histories.Open); withAllChanges != Holds {
				answer = Undecided
				why = "the final reads lack a change that was acknowledged after the first of them began"
			}
		}
		switch {
		case answer == Violated && hasFinalReads:
			j.addFlaw(KindUnconverged, why, proof...)
			whyViolated = cmp.Or(whyViolated, why+order.OnKey(j.h, int32(key)))
		case whyUndecided == "" && (answer != Holds || whyIncomplete != ""):
			whyUndecided = cmp.Or(why, whyIncomplete) + order.OnKey(j.h, int32(key))
		}
	}
	switch {
	case whyViolated != "":
		j.answers[Eventual] = Violated
		j.answers[OrderedLag] = Violated
		j.answers[Linearizable] = Violated
		return whyViolated
	case whyUndecided == "" && j.hasNoVisibleChange():
		whyUndecided = "no change was acknowledged and none was read, so there was nothing to agree on"
	case whyUndecided == "":
		j.answers[Eventual] = Holds
		return "the final reads agree, whatever earlier ones returned"
	case !hasFinalReads:
		whyUndecided += "; wait until the system has settled, record the event final-reads, and read from every node"
	}
	j.answers[Eventual] = Undecided
	return whyUndecided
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
		// Without any changes, the model's check accepts only the initial state.
		start := j.h.Data.Unpack(j.spec.Start(op.Key))
		if checkRead := j.model.newFinalReadCheck(j.h, start, nil, nil); checkRead != nil {
			if _, wrong := checkRead(j.h.Data.Unpack(op.Result)); wrong != "" {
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
	h := j.h
	settledAt := recorded.FinalReads(h)
	hasFinalEvent := settledAt != histories.Open
	lastAcknowledged := int32(-1)
	// lastRead has the last successful read of each node, or of each client if nodes are not named.
	// It is noOp if there is none, although a final read was tried.
	lastRead := map[order.Observer]int32{}
	for _, i := range ops {
		op := &h.Operations[i]
		observer := order.ObserverOf(h, op)
		isFinal := op.Invoked > settledAt
		switch {
		case op.F == histories.Read && op.Outcome == histories.Happened && !model.SkipsRead(&j.spec, op, model.ActRead):
			if isFinal {
				reads = append(reads, i)
			}
			// A client, unlike a node, may have left before the final reads, so it is not expected
			// to make one.
			if op.Node > 0 || !hasFinalEvent || isFinal {
				lastRead[observer] = i
			}
		case op.F == histories.Read: // a read without a usable result
			if _, ok := lastRead[observer]; !ok && isFinal {
				lastRead[observer] = noOp
			}
		case op.Outcome == histories.Happened:
			changes = append(changes, i)
			lastAcknowledged = max(lastAcknowledged, op.Completed)
		case op.Outcome == histories.Unknown:
			changes = append(changes, i)
		}
		if op.Outcome == histories.Unknown && op.Node == 0 && !hasFinalEvent {
			// After an unknown outcome, a client continues under another number, so this one makes
			// no more reads.
			delete(lastRead, observer)
		}
	}
	// Check that the last read of each node or client came late enough. Without the event
	// "final-reads", these last reads become the final reads.
	for _, i := range slices.Sorted(maps.Values(lastRead)) {
		switch {
		case i == noOp:
			missing = "a final read got no answer"
		case h.Operations[i].Invoked < lastAcknowledged, hasFinalEvent && h.Operations[i].Invoked <= settledAt:
			// The read began before the last change was acknowledged, or before the system settled.
			missing = "not every node or client was read at the end"
		case !hasFinalEvent:
			reads = append(reads, i)
		}
	}
	// Every node that took part must be read at the end, since it may hold a state of its own. That
	// includes a node which only accepted changes. A read on any path will do.
	end := settledAt
	if !hasFinalEvent {
		end = lastAcknowledged
	}
	for _, i := range ops {
		if op := &h.Operations[i]; op.Node > 0 && missing == "" {
			if at, wasRead := readAt[replica{op.Key, op.Node}]; !wasRead || at < end {
				missing = h.Nodes[op.Node] + " was not read at the end"
			}
		}
	}
	wasKeyUsed := len(changes) > 0 || len(lastRead) > 0
	if len(reads) == 0 && wasKeyUsed {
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
//	read 1 at n1
//	read 2 at n2
//
// Either write may win, but the nodes must agree, so this is a violation. If the write of 2 had an
// unknown outcome, it might still be on its way to n1, and the answer would be Undecided.
func (j *judgement) compareFinalReads(key int32, reads, changes []int32, position int32) (answer Answer, why string, proof []int32) {
	h := j.h
	// The reads must include the acknowledged changes. They may or may not include the open ones,
	// whose outcome is unknown or which were acknowledged too late.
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
	checkRead := j.model.newFinalReadCheck(h, h.Data.Unpack(j.spec.Start(key)), acknowledged, open)
	if checkRead == nil {
		return Undecided, "additions of unknown outcome allow too many sums", nil
	}
	states := map[histories.Value]bool{}
	// settledRead is a read of a register whose value comes from no open change.
	settledRead := noOp
	for _, i := range reads {
		state, wrong := checkRead(h.Data.Unpack(h.Operations[i].Result))
		if wrong != "" {
			return Violated, "a final read " + wrong, append(j.missedChange(i, changes, position), i)
		}
		// Two different values are a violation only if neither comes from a write that may still be
		// under way.
		if j.spec.Model.Register && !states[state] && !slices.Contains(open, state) {
			if settledRead != noOp {
				return Violated, "the final reads differ", []int32{settledRead, i}
			}
			settledRead = i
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
