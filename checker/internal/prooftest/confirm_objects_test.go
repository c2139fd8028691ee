package prooftest

import (
	"github.com/stalemate-io/stalemate/checker"
)

var ofObjects = []confirmer{
	claim("not-linearizable", "", func(p *proof) bool { return p.showsTwoTurnsInARow() || !p.objectFits((*operation).precedes) }),
	countsItsWitness,
	claim("not-linearizable", "never (added|enqueued)", func(p *proof) bool {
		return some(p.shown, func(op *operation) bool {
			return some(step{value: op.result}.seen(), func(v value) bool { return !p.wasAdded(v.String()) })
		})
	}),
	claim("conflict phantom fork regress", "", func(p *proof) bool { return !p.objectFits(precedesDespiteLag) }),
	claim("phantom", `add up to (-?\d+), and at first to (\d+)`, func(p *proof) bool {
		return sum(balances(p.named()[0].result)) == int64(p.saidNumber(1)) && sum(balances(p.options.Default)) == int64(p.saidNumber(2))
	}),
	claim("phantom", "a balance is negative", func(p *proof) bool {
		return some(balances(p.named()[0].result), func(v value) bool { return integer(v) < 0 })
	}),
	claim("regress", "", func(p *proof) bool { return p.shown[0].precedesAtObserver(p.shown[1]) && p.showsShrinking() }),
	claim("monotonic-reads", "", func(p *proof) bool { return p.shown[0].precedesAtClient(p.shown[1]) && p.showsShrinking() }),
	claim("stuck", "", func(p *proof) bool {
		return p.isFinal(p.named()[0]) && !p.objectFits(func(a, b *operation) bool {
			return precedesDespiteLag(a, b) || (a.precedes(b) && p.isFinal(b))
		})
	}),
	claim("stale", "", func(p *proof) bool { return p.named()[0].isRead() && !p.objectFits((*operation).precedes) }),
	claim("read-your-writes", "missed an element", pair(func(add, read *operation) bool {
		return add.isUpdate() && read.isRead() && add.precedesAtClient(read) && !has(read.result, add.argument)
	})),
	claim("read-your-writes", `less than the (\d+) that its own`, func(p *proof) bool {
		read := p.named()[0]
		own := sumOfAdditions(filter(p.shown, func(op *operation) bool { return op.precedesAtClient(read) }))
		return own == int64(p.saidNumber(1)) && integer(read.result) < own
	}),
	claim("duplicate-elements", "", func(p *proof) bool { return hasRepeats(p.shown[0].result) }),
	claim("lost", `the element (\S+) was there`, confirmLostElement),
	claim("unconverged", `has the element (\S+), which was not added`, func(p *proof) bool {
		read := p.named()[0]
		return p.isFinal(read) && has(read.result, number(p.saidNumber(1))) && !p.wasAdded(p.said[1])
	}),
	claim("unconverged", `lacks the element (\d+)`, func(p *proof) bool {
		return p.showsPair(func(add, read *operation) bool {
			return add.argument.String() == p.said[1] && add.happened() && add.precedes(read) && p.isFinal(read) && !has(read.result, add.argument)
		})
	}),
	claim("unconverged", `returned (\d+), but the acknowledged additions make (\d+)`, func(p *proof) bool {
		read := p.named()[0]
		acknowledged := sumOfAdditions(filter(filter(p.all, p.touchesKey), (*operation).happened))
		return p.isFinal(read) && read.result.String() == p.said[1] && acknowledged == int64(p.saidNumber(2)) && p.said[1] != p.said[2]
	}),
}

// precedesDespiteLag is the order that holds even if reads may be old.
func precedesDespiteLag(a, b *operation) bool {
	return a.precedes(b) && (!b.isRead() || (a.isRead() && a.precedesAtObserver(b)))
}

// objectFits reports whether the witness has an order. Every other update may take effect once it was invoked, or never.
// But if the text says that the proof needs further operations, all count.
func (p *proof) objectFits(isBefore func(a, b *operation) bool) bool {
	isAbridged := p.says(" other") && p.says("operations and ")
	hasOverwrites := p.options.Model == checker.Registers || p.options.Model == checker.KeyValue
	isAnswered := func(op *operation) bool {
		reads := filter(p.shown, func(read *operation) bool { return read.isRead() && read.key == op.key })
		// A proof about the difference of two reads leaves out the updates that both must have.
		isInAllReads := len(reads) > 1 && op.isUpdate() && every(reads, op.precedes)
		// It also leaves out the writes that were over before one of its own.
		isOverwritten := hasOverwrites && op.isUpdate() && some(p.shown[:len(p.shown)-1], op.precedes)
		return op.happened() && (isAbridged || isInAllReads || isOverwritten || p.shows(op))
	}
	ops := filter(p.all, func(op *operation) bool {
		return some(p.shown, func(shown *operation) bool { return shown.key == op.key }) && (op.isUpdate() || isAnswered(op))
	})
	var required uint64
	earlier := make([]uint64, len(ops))
	for n, op := range ops {
		if !isAnswered(op) {
			continue
		}
		required |= 1 << n
		for later := range ops {
			if isBefore(op, ops[later]) {
				earlier[later] |= 1 << n
			}
		}
	}
	const maxKeys = 4
	type point struct {
		placed uint64
		states [maxKeys]value
	}
	visited := map[point]bool{}
	var search func(at point) bool
	search = func(at point) bool {
		if visited[at] || required&^at.placed == 0 {
			return !visited[at]
		}
		visited[at] = true
		for n, op := range ops {
			if at.placed>>n&1 == 1 || earlier[n]&^at.placed != 0 {
				continue
			}
			for _, next := range machines[p.options.Model](at.states[op.Key], op, isAnswered(op) && (isAbridged || p.shows(op))) {
				after := point{at.placed | 1<<n, at.states}
				after.states[op.Key] = next
				if search(after) {
					return true
				}
			}
		}
		return false
	}
	initial := p.options.Default
	return search(point{states: [maxKeys]value{initial, initial, initial, initial}})
}

// showsTwoTurnsInARow reports whether, for some time, a lock has two more acquires than releases, or the other way round.
func (p *proof) showsTwoTurnsInARow() bool {
	function := "acquire"
	if p.says("lock released") {
		function = "release"
	}
	same := filter(p.shown, func(op *operation) bool { return op.function == function && op.happened() })
	between := filter(p.all, func(op *operation) bool {
		isLater := every(same, func(other *operation) bool { return other.precedes(op) })
		return op.function != function && !op.failed() && !isLater && !every(same, op.precedes)
	})
	return p.options.Model == checker.Mutex && every(between, p.shows) && len(same) >= len(between)+2
}

func (p *proof) wasAdded(element string) bool {
	return some(p.all, func(op *operation) bool { return op.isUpdate() && p.touchesKey(op) && op.argument.String() == element })
}

func balances(accounts value) (all []value) {
	pairs, _ := accounts.Pairs()
	for _, account := range pairs {
		all = append(all, account.Value)
	}
	return all
}

func sumOfAdditions(ops []*operation) (total int64) {
	for _, op := range filter(ops, (*operation).isUpdate) {
		total += integer(op.argument)
	}
	return total
}

// showsShrinking reports whether the second of two reads lacks something that the first had.
func (p *proof) showsShrinking() bool {
	first, second := p.shown[0].result, p.shown[1].result
	if p.options.Model == checker.Set {
		return some(elements(first), func(v value) bool { return !has(second, v) })
	}
	return integer(second) < integer(first) && every(p.all, func(op *operation) bool { return integer(op.argument) >= 0 })
}

func confirmLostElement(p *proof) bool {
	known := p.named()[0]
	there := elements(known.result)
	if !known.isRead() {
		there = []value{known.argument}
	}
	return some(there, func(element value) bool {
		isNamed := p.said[1] == element.String()
		return isNamed && some(p.shown, func(read *operation) bool {
			isLater := func(op *operation) bool {
				return op.isRead() && op.key == read.key && op.Invoked >= read.Invoked && (op.Path == read.Path || !p.says("on that path"))
			}
			return read.isRead() && known.precedes(read) && p.says("a read by client %d", read.Process) &&
				!some(filter(p.all, isLater), func(op *operation) bool { return has(op.result, element) })
		})
	})
}
