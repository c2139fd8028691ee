package prooftest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const conflicts = "conflict dual-leader"

var ofRegisters = []confirmer{
	claim(conflicts+" phantom fork regress", "", func(p *proof) bool {
		return p.hasTrueSteps() && (p.showsPair(p.hasFallingRevisions) || !p.registersFit(reference.Question{Lag: true}))
	}),
	claim("fork", "", func(p *proof) bool {
		isFromSearch := strings.HasPrefix(p.Text, "no order of") // the claim above confirms such a proof, which has no cycle
		return (len(p.Cycle) > 0 || isFromSearch) && p.Node == ""
	}),
	claim("dual-leader", "", pair(hasOneVersionAndTwoValues)),
	claim(conflicts, "one version (has|and) two values|but another value", pair(hasOneVersionAndTwoValues)),
	claim(conflicts, "two reads tell one version", pair(func(a, b *operation) bool {
		return a.isRead() && b.isRead() && hasOneVersionAndTwoValues(a, b)
	})),
	claim(conflicts, "two writes were acknowledged with one version", pair(func(a, b *operation) bool {
		return a.isUpdate() && b.isUpdate() && hasSameVersion(a, b)
	})),
	claim(conflicts, "has two versions", pair(func(a, b *operation) bool { return a.state() == b.state() && hasLowerVersion(a, b) })),
	claim(conflicts, "one write has", func(p *proof) bool { return some(p.shown, (*operation).isUpdate) }),
	claim(conflicts, "the versions order two writes against|had seen a later version", func(p *proof) bool {
		named := p.named()
		early, write := named[0], named[1]
		return early.precedes(write) && write.isUpdate() && some(p.shown, func(op *operation) bool {
			tellsItsVersion := op == write || (write.Version == noVersion && op.state() == write.state())
			return tellsItsVersion && p.isOlder(op, early)
		})
	}),
	claim(conflicts+" not-linearizable", "two compare-and-sets", pair(func(a, b *operation) bool {
		return a.function == "cas" && b.function == "cas" && a.argument == b.argument
	})),
	claim("phantom", "", func(p *proof) bool {
		return p.showsSeenValue(isFailedOrLate) || p.showsPair(func(read, write *operation) bool {
			// Its version shows which write of the value it returned.
			return read.isRead() && read.Version != noVersion && write.isUpdate() && read.precedes(write) && read.result == write.state()
		})
	}),
	claim("phantom not-linearizable", "never written", func(p *proof) bool {
		return p.showsSeenValue(func(_, write *operation) bool { return write.failed() })
	}),
	claim("phantom", "only writer failed|was lost|whose write", func(p *proof) bool { return some(p.shown, (*operation).failed) }),
	claim("phantom", "only writer", func(p *proof) bool {
		return p.showsSeenValue(func(_, write *operation) bool { return len(p.writesOf(write.key, write.state())) == 1 })
	}),
	claim("not-linearizable", "failed write|read before it was written", func(p *proof) bool { return p.showsSeenValue(isFailedOrLate) }),
	claim("regress", "^(.*?) went back", confirmRegress),
	claim("stale too-stale stuck", `though (\S+) had been (read|acknowledged) by client (\d+).*?, (\S+) ms earlier`, confirmStaleRead),
	claim("stuck", "did not return the newest state|in every order", func(p *proof) bool {
		return !p.registersFit(reference.Question{Lag: true, Final: p.settledAt()})
	}),
	claim("monotonic-reads", "", brokenSession((*operation).isRead, (*operation).isRead)),
	claim("read-your-writes", "", brokenSession((*operation).isUpdate, (*operation).isRead)),
	claim("monotonic-writes", "", brokenSession((*operation).isUpdate, (*operation).isUpdate)),
	claim("writes-follow-reads", "", brokenSession((*operation).isRead, (*operation).isUpdate)),
	claim("not-linearizable", "", func(p *proof) bool {
		return !p.registersFit(reference.Question{Counted: p.options.Model == checker.VersionedRegister})
	}),
	countsItsWitness,
	claim("unconverged", "the final reads differ", func(p *proof) bool {
		a, b := p.shown[0], p.shown[1]
		return every(p.shown, p.isFinal) && a.isRead() && b.isRead() && a.key == b.key && a.result != b.result
	}),
	claim("unconverged", "none of the written values", func(p *proof) bool {
		read := p.named()[0]
		isReplaced := some(p.shown, func(op *operation) bool { return op.isUpdate() && op.precedes(read) })
		return p.isFinal(read) && every(p.writesOf(read.key, read.result), (*operation).failed) && (!read.result.IsNil() || isReplaced)
	}),
}

var countsItsWitness = claim("not-linearizable", `these (\d+) (operations|transactions)`, func(p *proof) bool {
	return p.saidNumber(1) == len(p.shown)
})

func pair(holds func(a, b *operation) bool) func(*proof) bool {
	return func(p *proof) bool { return p.showsPair(holds) }
}

func hasSameVersion(a, b *operation) bool {
	return a.key == b.key && a.Version != noVersion && a.Version == b.Version
}

func hasLowerVersion(a, b *operation) bool { return a.Version != noVersion && a.Version < b.Version }

func hasOneVersionAndTwoValues(a, b *operation) bool {
	return hasSameVersion(a, b) && a.state() != b.state()
}

func (p *proof) hasFallingRevisions(a, b *operation) bool {
	return p.history.Revisions && a.isUpdate() && b.isUpdate() && a.precedes(b) && hasLowerVersion(b, a)
}

// writesOf returns all attempts to write a value.
func (p *proof) writesOf(key, v value) []*operation {
	return filter(p.all, func(op *operation) bool { return op.function != "read" && op.key == key && op.state() == v })
}

// isRepeated reports whether a value may have come about in several ways. Every register begins with nil.
func (p *proof) isRepeated(key, v value) bool {
	writes := len(filter(p.writesOf(key, v), (*operation).isUpdate))
	return writes > 1 || (writes == 1 && v.IsNil())
}

// counts reports whether a proof may use an operation. If a value was written a thousand times, no witness can list
// all the writes that a read of it did not see. So these count too.
func (p *proof) counts(op *operation) bool {
	return p.shows(op) || (op.isUpdate() && p.isRepeated(op.key, op.state()))
}

// forgetful returns the history in which only the operations that count have an outcome. To leave the
// others out would prove too much: any read contradicts a history that lacks its write. An operation is
// left out only if nobody needs its value.
func (p *proof) forgetful() *histories.History {
	h := *p.history
	h.Operations = nil
	for _, op := range p.all {
		raw := op.Operation
		if !p.counts(op) {
			needsIt := func(other *operation) bool {
				return (p.shows(other) && other.state() == op.state()) || (other.function == "cas" && other.argument == op.state())
			}
			if !op.isUpdate() || (p.options.Model != checker.VersionedRegister && !some(p.all, needsIt)) {
				continue
			}
			raw.Outcome = histories.Unknown
			raw.Completed = histories.Open
			raw.Version = noVersion
		}
		h.Operations = append(h.Operations, raw)
	}
	return &h
}

func (p *proof) registersFit(question reference.Question) bool {
	question.Path = -1
	return reference.Holds(p.forgetful(), question)
}

// showsSeenValue reports whether the witness read or expected a value of which every write has some property.
func (p *proof) showsSeenValue(holds func(reader, write *operation) bool) bool {
	return some(p.shown, func(op *operation) bool {
		seen := op.found()
		return op.function != "write" && !op.failed() && !seen.IsNil() &&
			every(p.writesOf(op.key, seen), func(write *operation) bool { return holds(op, write) })
	})
}

func isFailedOrLate(reader, write *operation) bool { return write.failed() || reader.precedes(write) }

// confirmRegress requires that the witness has no order even if only the accused observers must move forward.
func confirmRegress(p *proof) bool {
	accused := strings.Split(p.said[1], " or ")
	if p.Node != "" && p.Node != p.said[1] {
		return false
	}
	isAccused := func(op *operation) bool { return slices.Contains(accused, op.observer()) }
	return every(accused, func(name string) bool {
		return p.showsPair(func(a, b *operation) bool {
			return a.isRead() && b.isRead() && a.observer() == name && a.precedesAtObserver(b) && p.isOlderTrusting(isAccused, b, a)
		})
	})
}

func confirmStaleRead(p *proof) bool {
	read := p.named()[0]
	if !read.isRead() || read.node != p.Node || (p.Kind == verdicts.KindStuck && !p.isFinal(read)) {
		return false
	}
	return some(p.shown, func(missed *operation) bool {
		lag := read.Call - missed.Return
		isNamed := missed.state().String() == p.said[1] && missed.isRead() == (p.said[2] == "read") &&
			int(missed.Process) == p.saidNumber(3) && strings.TrimSuffix(p.said[4], ".0") == fmt.Sprint(lag/1e6)
		isLateEnough := p.Kind != verdicts.KindTooStale || lag > p.options.MaxStaleness.Nanoseconds()
		return isNamed && isLateEnough && missed.precedes(read) && (p.says("in every order") || p.isOlder(read, missed))
	})
}

func brokenSession(isFirst, isSecond func(*operation) bool) func(*proof) bool {
	return func(p *proof) bool {
		named := p.named()
		first, second := named[0], named[1]
		return isFirst(first) && isSecond(second) && first.precedesAtClient(second) && p.isOlder(second, first)
	}
}

// hasTrueSteps reports whether each step of a cycle of registers is true, and begins where the last one ended.
func (p *proof) hasTrueSteps() bool {
	for n, link := range p.Cycle {
		a, b := p.shown[link.From], p.shown[link.To]
		next := p.shown[p.Cycle[(n+1)%len(p.Cycle)].From]
		isJoined := b == next || (p.Kind != verdicts.KindFork && b.state() == next.state())
		_, rest, _ := strings.Cut(link.Text, fmt.Sprintf("%v (event %d)", a.state(), a.Invoked))
		isNamed := strings.Contains(rest, fmt.Sprintf("%v (event %d)", b.state(), b.Invoked))
		if !isJoined || !isNamed || !p.isTrueStep(link.Text, a, b) {
			return false
		}
	}
	return true
}

func (p *proof) isTrueStep(text string, a, b *operation) bool {
	says := func(words string) bool { return strings.Contains(text, words) }
	switch {
	case says("was over before"):
		return a.precedes(b) && b.isUpdate()
	case says("and then"):
		return says(a.observer()+" read") && a.isRead() && b.isRead() && a.precedesAtObserver(b)
	case a.key != b.key:
		return false
	case says("lower version"):
		return hasLowerVersion(a, b)
	case says("expected"):
		return b.function == "cas" && b.argument == a.state()
	case says("initial value"):
		return a.isRead() && a.result.IsNil() && b.isUpdate()
	case says("was seen by"):
		return a.isUpdate() && b.isRead() && a.state() == b.state()
	}
	return says("older value") && p.isOlder(a, b)
}
