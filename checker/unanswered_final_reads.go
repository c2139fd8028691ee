package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// unansweredFinalReads returns a doubt if a history announces final reads, and they do not show the final state:
//
//	write 1; read 1; write 2; final-reads; read (timeout)
//
// The write of 2 may be gone, which is what these reads were to find out. One answer for each key is enough, since
// some nodes may be down for good. A history that announces no final reads is judged by the reads that it has.
func unansweredFinalReads(h *histories.History, d *catalog.Descriptor) []verdicts.Note {
	final := recorded.FinalReads(h)
	// Polls of leaders need an answer from every node, which doubtsAboutEnd checks.
	if final == histories.Open || d.ValuesAreLeaders {
		return nil
	}
	doubt := func(what string) []verdicts.Note {
		return []verdicts.Note{{Code: verdicts.CodeNoFinalAnswer, Text: what + ", so the last writes may be lost; repeat the final reads until they succeed"}}
	}
	roles := d.RolesIn(h)
	finalOps := recorded.InvokedAfter(h, final)
	// A dequeue that fails has found its queue empty, so only plain reads can go unanswered.
	isPlainRead := func(op histories.Operation) bool {
		return roles.Reads(&op) && (op.F == histories.Read || op.F == histories.Txn || d.IsUserDefined)
	}
	isAnswer := func(op histories.Operation) bool { return op.IsAnswered() && roles.Observes(&op) }
	if !slices.ContainsFunc(finalOps, isAnswer) {
		if slices.ContainsFunc(h.Operations, isPlainRead) {
			return doubt("no final read was answered")
		}
		return nil
	}
	isAnswered := map[histories.Value]bool{}
	var tried []histories.Value
	for i := range finalOps {
		op := &finalOps[i]
		if !isPlainRead(*op) && !isAnswer(*op) {
			continue
		}
		for _, key := range keysOfOperation(h, op) {
			if _, wasTried := isAnswered[key]; !wasTried {
				tried = append(tried, key)
			}
			isAnswered[key] = isAnswered[key] || op.IsAnswered()
		}
	}
	unanswered := slices.DeleteFunc(tried, func(key histories.Value) bool { return isAnswered[key] })
	if len(unanswered) > 0 {
		return doubt(fmt.Sprintf("no final read was answered for %s, such as %s", english.Count(len(unanswered), "key"), h.KeyLabel(unanswered[0])))
	}
	return nil
}

// keysOfOperation returns the key of an operation, or the keys in the steps of a transaction.
func keysOfOperation(h *histories.History, op *histories.Operation) (keys []histories.Value) {
	if op.F != histories.Txn {
		return []histories.Value{h.Keys[op.Key]}
	}
	for n, to := recorded.StepsOf(h, op); n < to; n++ {
		key, _ := h.Data.StepKey(n)
		keys = append(keys, h.Data.Unpack(h.Data.StepKeys()[key]))
	}
	return keys
}
