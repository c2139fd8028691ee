package objects

import (
	"cmp"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks eventual consistency. The event "final-reads" in a history says that the system has
// settled, and the reads after that event are the final reads. Earlier reads may return anything. The
// final reads of each key must pass three tests:
//
//   - They are complete: no node was left out (eventual_reads.go).
//   - Each returns a state that the key's writes or additions can produce (see package catalog).
//   - They agree with each other (compareFinalReads).
//
// Operations are passed around as indexes into History.Operations.

// judgeEventual sets the answer for the level Eventual, and returns the reason for it. It judges each
// key separately. The level is violated if any key is violated, and holds only if all keys hold.
//
// If the history lacks the event "final-reads", the last read of each node or client stands in for the
// final reads. If those reads agree, the nodes have converged. If they differ, the nodes might have
// converged a moment later. So without the event, the answer is never Violated.
func (j *judgement) judgeEventual() string {
	hasFinalReads := recorded.FinalReads(j.History) != histories.Open
	// whyUndecided is the first reason why a key is undecided, and whyViolated the first reason why
	// one is violated.
	whyUndecided := ""
	whyViolated := ""
	// replicaReadAt says when each key was last read at each node. It shows which nodes were left out.
	replicaReadAt := j.lastReadsOfNodes()
	needsEveryNode := sync.OnceValue(j.needsFinalReadOfEveryNode)
	for key, ops := range j.view.Keys {
		// Step 1: collect the key's final reads, and its changes (writes or additions). whyIncomplete is
		// "" unless a final read is missing.
		reads, changes, whyIncomplete := j.finalReadsAndChanges(ops, replicaReadAt)
		// If the key has some final reads, missing ones may be excused, for example because only the
		// leader serves reads.
		if whyIncomplete != "" && len(reads) > 0 && !needsEveryNode() {
			whyIncomplete = ""
		}
		// Step 2: compare the final reads. They must include every change that was acknowledged before
		// the first of them began. For a violation, proof has the operations of the witness.
		answer := verdicts.Holds
		why := ""
		var proof []int32
		if len(reads) > 0 {
			answer, why, proof = j.compareFinalReads(int32(key), reads, changes, j.History.Operations[reads[0]].Invoked)
		}
		if answer == verdicts.Holds && len(reads) > 0 {
			// Step 3: look for changes that were acknowledged too late for step 2:
			//
			//	write 1; the system settles; read 1 at n1; write 2; read 1 at n2
			//
			// That is no violation, since n2 may get the 2 soon. But these reads do not show the final
			// state either. So compare again, and this time require all acknowledged changes.
			if withAllChanges, _, _ := j.compareFinalReads(int32(key), reads, changes, histories.Open); withAllChanges != verdicts.Holds {
				answer = verdicts.Undecided
				why = "the final reads lack a change that was acknowledged after the first of them began"
			}
		}
		switch {
		case answer == verdicts.Violated && hasFinalReads:
			j.addFlaw(verdicts.KindUnconverged, why, proof...)
			whyViolated = cmp.Or(whyViolated, why+order.OnKey(j.History, int32(key)))
		case whyUndecided == "" && (answer != verdicts.Holds || whyIncomplete != ""):
			whyUndecided = cmp.Or(why, whyIncomplete) + order.OnKey(j.History, int32(key))
		}
	}
	switch {
	case whyViolated != "": // the stronger levels require convergence too
		j.answers[verdicts.Eventual] = verdicts.Violated
		j.answers[verdicts.OrderedLag] = verdicts.Violated
		j.answers[verdicts.Linearizable] = verdicts.Violated
		return whyViolated
	case whyUndecided == "" && j.hasNoVisibleChange():
		whyUndecided = "no change was acknowledged and none was read, so there was nothing to agree on"
	case whyUndecided == "":
		j.answers[verdicts.Eventual] = verdicts.Holds
		return "the final reads agree, whatever earlier ones returned"
	case !hasFinalReads:
		whyUndecided += "; wait until the system has settled, record the event final-reads, and read from every node"
	}
	j.answers[verdicts.Eventual] = verdicts.Undecided
	return whyUndecided
}

// hasNoVisibleChange reports whether no change was acknowledged and every read returned the initial
// state. The final reads then agree trivially, which must not count as a pass.
func (j *judgement) hasNoVisibleChange() bool {
	for _, op := range j.view.Operations {
		// Skip operations that did not succeed, and reads whose nil stands for an unknown result.
		if op.Outcome != histories.Happened || (model.SkipsRead(&j.Spec, op, model.ActRead) && op.F == histories.Read) {
			continue
		}
		if op.F != histories.Read {
			return false
		}
		// checkRead tests whether a list of changes can produce a result. The list is empty here, so
		// checkRead accepts only the initial state.
		start := j.History.Data.Unpack(j.Spec.Start(op.Key))
		if checkRead := j.Model.NewFinalReadCheck(j.History, start, nil, nil); checkRead != nil {
			if _, wrong := checkRead(j.History.Data.Unpack(op.Result)); wrong != "" {
				return false
			}
		}
	}
	return true
}

// compareFinalReads compares the final reads of a key with its changes and with each other. The reads
// must include every change that was acknowledged before position. why explains any answer but Holds.
// proof has the witness, which is the operations that show a violation. For example:
//
//	write 1
//	write 2
//	the system settles
//	read 1 at n1
//	read 2 at n2
//
// Either write may win, but the nodes must agree, so this is a violation. If the write of 2 had an
// unknown outcome, it might still be on its way to n1, and the answer would be Undecided.
func (j *judgement) compareFinalReads(key int32, reads, changes []int32, position int32) (answer verdicts.Answer, why string, proof []int32) {
	h := j.History
	// The reads must include the acknowledged changes. A change is optional if its outcome is unknown,
	// or if it was acknowledged too late.
	var acknowledged, optional []histories.Value
	for _, i := range changes {
		op := &h.Operations[i]
		value := model.Written(op)
		if op.Outcome == histories.Happened && op.Completed < position {
			acknowledged = append(acknowledged, h.Data.Unpack(value))
		} else {
			optional = append(optional, h.Data.Unpack(value))
		}
	}
	// checkRead takes the result of a read. It returns the state that the result stands for, and a
	// complaint if these changes cannot produce that state.
	checkRead := j.Model.NewFinalReadCheck(h, h.Data.Unpack(j.Spec.Start(key)), acknowledged, optional)
	if checkRead == nil {
		return verdicts.Undecided, "additions of unknown outcome allow too many sums", nil
	}
	states := map[histories.Value]bool{}
	// stableRead is the first read of a register whose value does not come from an optional change.
	stableRead := model.NoOp
	for _, i := range reads {
		state, wrong := checkRead(h.Data.Unpack(h.Operations[i].Result))
		if wrong != "" {
			return verdicts.Violated, "a final read " + wrong, append(j.missedChange(i, changes, position), i)
		}
		// Two nodes may differ while an optional write has reached only one of them. So two values of a
		// register are a violation only if neither comes from an optional write.
		if j.Spec.Model.Register && !states[state] && !slices.Contains(optional, state) {
			if stableRead != model.NoOp {
				return verdicts.Violated, "the final reads differ", []int32{stableRead, i}
			}
			stableRead = i
		}
		states[state] = true
	}
	if len(states) > 1 {
		return verdicts.Undecided, "the final reads differ, but only by changes that may still have been under way", nil
	}
	return verdicts.Holds, "", nil
}

// missedChange finds a change to show in the witness beside a wrong final read. It returns the first
// change that was acknowledged before position and that the read lacks, as a slice of one element.
//
// Such a change can be named in two cases: a register still has its initial value, or a collection lacks
// an element. Otherwise, as for a counter, the result is nil.
func (j *judgement) missedChange(read int32, changes []int32, position int32) []int32 {
	op := &j.History.Operations[read]
	isUnchanged := j.Spec.Model.Register && op.Result == j.Spec.Start(op.Key)
	has := map[histories.Value]bool{}
	j.History.Data.Unpack(op.Result).EachElement(func(v histories.Value) { has[v] = true })
	for _, i := range changes {
		change := &j.History.Operations[i]
		if change.Completed >= position {
			continue
		}
		lacksElement := j.Model.CollectsElements && !has[j.History.Data.Unpack(change.Argument)]
		if isUnchanged || lacksElement {
			return []int32{i}
		}
	}
	return nil
}
