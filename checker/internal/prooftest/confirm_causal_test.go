package prooftest

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
)

const causalKinds = "causal causal-convergent sequential strong-session-read-atomic"

var ofCausality = []confirmer{
	claim(causalKinds, "; so ", (*proof).hasTrueCausalSteps),
	claim(causalKinds, "", func(p *proof) bool {
		if p.all[0].function == "txn" {
			return !p.hasCausalOrderOfCommits()
		}
		h := p.withOnlyShownReads()
		if p.Kind == checker.Kind(checker.Sequential) {
			return !reference.Holds(h, reference.Question{Sequential: true, Path: -1})
		}
		return !reference.IsCausal(h, p.Kind == checker.Kind(checker.CausalConvergent))
	}),
	claim(causalKinds, `so client (\d+) missed that client (\d+)`, func(p *proof) bool {
		return somePair(p.shown, p.shown, func(read, write *operation) bool {
			return int(read.Process) == p.saidNumber(1) && int(write.Process) == p.saidNumber(2) &&
				read.function != "write" && write.isUpdate() && read.key == write.key
		})
	}),
}

// hasTrueCausalSteps reports whether each step of a cycle is true, and begins where the last one ended.
func (p *proof) hasTrueCausalSteps() bool {
	for n, link := range p.Cycle {
		a, b := p.shown[link.From], p.shown[link.To]
		isOneRegister := a.function != "txn" && a.key == b.key
		holds := false
		switch {
		case strings.Contains(link.Text, "from the same client"):
			holds = a.precedesAtClient(b)
		case strings.Contains(link.Text, "was seen by"):
			holds = b.readsFrom(a) || (isOneRegister && a.isUpdate() && b.function != "write" && b.found() == a.state())
		case isOneRegister:
			holds = a.function != "write" && b.isUpdate() && (a.found() != b.state() || p.isRepeated(b.key, b.state()))
		default:
			holds = somePair(a.reads(), b.writes(), func(read, write step) bool { return read.key == write.key && !read.sees(write) })
		}
		if !holds || link.To != p.Cycle[(n+1)%len(p.Cycle)].From {
			return false
		}
	}
	return true
}

// withOnlyShownReads returns the witness, with the other writes of the values that it needs. If the text says that the
// witness stands for many, or there is none, it returns the whole history.
func (p *proof) withOnlyShownReads() *histories.History {
	kept := slices.Clone(p.shown)
	if p.says("values repeat") || p.says("a search has tried them all") {
		kept = slices.Clone(p.all)
	}
	for n := 0; n < len(kept); n++ {
		sources := slices.Concat(p.writesOf(kept[n].key, kept[n].argument), p.writesOf(kept[n].key, kept[n].result))
		kept = append(kept, filter(sources, func(op *operation) bool { return !slices.Contains(kept, op) })...)
	}
	h := *p.history
	h.Operations = nil
	for _, op := range p.all {
		if slices.Contains(kept, op) {
			h.Operations = append(h.Operations, op.Operation)
		}
	}
	return &h
}

// hasCausalOrderOfCommits reports whether the transactions of the witness have an order in which each read returns
// the last of the writes that it had to see (Biswas and Enea 2019).
func (p *proof) hasCausalOrderOfCommits() bool {
	mustSee := func(a, b *operation) bool { return a != b && (a.precedesAtClient(b) || b.readsFrom(a)) }
	if p.Kind != checker.Kind(checker.StrongSessionReadAtomic) {
		mustSee = closure(p.shown, mustSee)
	}
	isBefore := closure(p.shown, func(a, b *operation) bool {
		isOverwritten := somePair(a.writes(), allSteps(p.shown), func(write, read step) bool {
			if read.changes || read.key != write.key || read.op == a || !mustSee(a, read.op) {
				return false
			}
			if a == b { // nothing can have overwritten it
				return !read.sees(write) && (p.hasLists() || read.value.IsNil())
			}
			return b != read.op && some(b.writes(), read.endsWith)
		})
		return mustSee(a, b) || isOverwritten || (a != b && somePair(a.writes(), b.writes(), p.isListedOrNumberedBefore))
	})
	return !some(p.shown, func(op *operation) bool { return isBefore(op, op) })
}

// closure returns the transitive closure of a relation.
func closure(ops []*operation, holds func(a, b *operation) bool) func(a, b *operation) bool {
	pairs := map[[2]*operation]bool{}
	leads := func(a, b *operation) bool { return pairs[[2]*operation{a, b}] }
	for n, via := range slices.Concat([]*operation{nil}, ops) {
		for _, a := range ops {
			for _, b := range ops {
				if (n == 0 && holds(a, b)) || (leads(a, via) && leads(via, b)) {
					pairs[[2]*operation{a, b}] = true
				}
			}
		}
	}
	return leads
}
