package prooftest

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

var ofTransactions = []confirmer{
	claim("garbage", `^T(\d+) read a value of key (\S+) that was never`, func(p *proof) bool {
		return some(p.readsOf(1, 2), func(read step) bool {
			return some(read.seen(), func(v value) bool { return len(p.stepsThatWrite(read.key, v)) == 0 })
		})
	}),
	claim("duplicate-elements", `^T(\d+) read a list of key (\S+)`, func(p *proof) bool {
		return some(p.readsOf(1, 2), func(read step) bool { return hasRepeats(read.value) })
	}),
	claim("incompatible-order", `^T(\d+) and T(\d+) read lists of key (\S+)`, func(p *proof) bool {
		return p.said[1] != p.said[2] && somePair(p.readsOf(1, 3), p.readsOf(2, 3), p.areIncompatible)
	}),
	claim("incompatible-order", `^T(\d+) read two lists of key (\S+)`, func(p *proof) bool {
		return somePair(p.readsOf(1, 2), p.readsOf(1, 2), p.areIncompatible)
	}),
	claim("misordered-appends", `^T(\d+) appended two elements to key (\S+), and T(\d+) read`, func(p *proof) bool {
		return somePair(p.writesBy(1, 2), p.writesBy(1, 2), func(first, second step) bool {
			return first.place < second.place && some(p.readsOf(3, 2), func(read step) bool { return read.listsBefore(second, first) })
		})
	}),
	claim("G1a", `^T(\d+) read of key (\S+) what T(\d+) had written`, func(p *proof) bool {
		return p.isSaidToFail(3) && somePair(p.readsOf(1, 2), p.writesBy(3, 2), step.sees)
	}),
	claim("dirty-update", `^T(\d+) appended to key (\S+) behind an element of T(\d+), .* T(\d+) read`, func(p *proof) bool {
		return p.isSaidToFail(3) && !p.transaction(1).failed() && somePair(p.writesBy(3, 2), p.writesBy(1, 2), func(a, b step) bool {
			return some(p.readsOf(4, 2), func(read step) bool {
				return read.sees(a) && slices.Contains(read.seen()[slices.Index(read.seen(), a.value):], b.value)
			})
		})
	}),
	claim("G1b", `^T(\d+) read key (\S+) as an intermediate write of T(\d+)`, func(p *proof) bool {
		return p.said[1] != p.said[3] && somePair(p.writesBy(3, 2), p.writesBy(3, 2), func(first, second step) bool {
			return first.place < second.place && some(p.readsOf(1, 2), func(read step) bool {
				seen := p.seenOfOthers(read)
				return len(seen) > 0 && seen[len(seen)-1] == first.value
			})
		})
	}),
	claim("future-read", `^T(\d+) read a value of key (\S+) before`, func(p *proof) bool {
		return somePair(p.readsOf(1, 2), p.writesBy(1, 2), func(read, write step) bool { return read.place < write.place && read.sees(write) })
	}),
	claim("internal", `^what T(\d+) read of key (\S+) contradicts`, confirmInternal),
	claim("fractured-read", `^T(\d+) read something that T(\d+) had written, yet missed its write to key ([^\s;]+)`, func(p *proof) bool {
		return p.said[1] != p.said[2] && p.transaction(1).readsFrom(p.transaction(2)) && somePair(p.readsOf(1, 3), p.writesBy(2, 3), p.misses)
	}),
	claim("lost-update", `^T(\d+) and T(\d+) read the same state of key (\S+)`, func(p *proof) bool {
		return p.said[1] != p.said[2] && somePair(p.readsOf(1, 3), p.readsOf(2, 3), func(a, b step) bool {
			return slices.Equal(p.seenOfOthers(a), p.seenOfOthers(b)) && a.isWrittenOver() && b.isWrittenOver()
		})
	}),
	claim("overlap", `^T(\d+) and T(\d+) both appended to key (\S+),`, func(p *proof) bool {
		return p.said[1] != p.said[2] && len(p.writesBy(1, 3)) > 0 && len(p.writesBy(2, 3)) > 0
	}),
	claim("conflicting-versions", `key (\S+)`, confirmConflictingVersions),
	claim("conflicting-versions", `^T(\d+) wrote key (\S+) twice`, func(p *proof) bool {
		return somePair(p.writesBy(1, 2), p.writesBy(1, 2), func(a, b step) bool { return a.place < b.place })
	}),
	claim("stale stuck", "missed what was known|read an old state", func(p *proof) bool {
		read := p.named()[0]
		return read.node == p.Node && (p.Kind == verdicts.KindStale || p.isFinal(read)) && some(p.shown, func(known *operation) bool {
			return known.precedes(read) && somePair(read.reads(), known.steps, p.isBehind)
		})
	}),
	claim("stuck", "read different states", func(p *proof) bool {
		reads := onKey(allSteps(p.shown), p.Key)
		return every(p.shown, p.isFinal) && somePair(reads, reads, func(a, b step) bool { return a.value != b.value })
	}),
	claim("lost-commit", "", confirmLostCommit),
	claim("log-lost", "", func(p *proof) bool { return p.shown[0].happened() && p.missingWrites(p.shown[0], p.all) > 0 }),
	claim("not-linearizable", "", func(p *proof) bool { return !p.hasSerialOrder(p.shown, map[value]value{}) }),
	countsItsWitness,
}

func (p *proof) hasLists() bool { return p.options.Model == checker.ListAppend }

// transaction returns the one whose number is in a group of the pattern.
func (p *proof) transaction(group int) *operation {
	if n := p.saidNumber(group); n >= 1 && n <= len(p.shown) {
		return p.shown[n-1]
	}
	return &operation{}
}

// readsOf and writesBy return steps, given the groups of the pattern that name a transaction and a key.
func (p *proof) readsOf(name, key int) []step { return onKey(p.transaction(name).reads(), p.said[key]) }
func (p *proof) writesBy(name, key int) []step {
	return onKey(p.transaction(name).writes(), p.said[key])
}

// isSaidToFail reports whether a transaction failed, or the text explains why it counts as failed.
func (p *proof) isSaidToFail(group int) bool {
	op := p.transaction(group)
	return op.failed() && (op.recorded == histories.Failed || p.says("T%s counts as failed", p.said[group]))
}

func allSteps(ops []*operation) (steps []step) {
	for _, op := range ops {
		steps = append(steps, op.steps...)
	}
	return steps
}

func (p *proof) stepsThatWrite(key, v value) []step {
	return filter(allSteps(p.all), func(s step) bool { return s.changes && s.key == key && s.value == v })
}

// seen returns the elements of a list, or the one value of a register.
func (s step) seen() []value {
	if all, isList := s.value.Elements(); isList || s.value.IsNil() {
		return all
	}
	return []value{s.value}
}

// seenOfOthers leaves out what the reader itself wrote, and what was rolled back.
func (p *proof) seenOfOthers(read step) []value {
	return filter(read.seen(), func(v value) bool {
		return !some(p.stepsThatWrite(read.key, v), func(write step) bool { return write.op == read.op || write.op.failed() })
	})
}

func (s step) sees(write step) bool {
	return !s.changes && s.key == write.key && slices.Contains(s.seen(), write.value)
}

func (s step) endsWith(write step) bool {
	return s.sees(write) && s.seen()[len(s.seen())-1] == write.value
}

// listsBefore reports whether a read has the first element, without the second before it.
func (s step) listsBefore(first, second step) bool {
	return s.sees(first) && !slices.Contains(s.seen()[:slices.Index(s.seen(), first.value)], second.value)
}

func (s step) isWrittenOver() bool {
	return some(s.op.writes(), func(write step) bool { return write.key == s.key && write.place > s.place })
}

func (op *operation) readsFrom(writer *operation) bool {
	return somePair(op.reads(), writer.writes(), step.sees)
}

func (p *proof) areIncompatible(a, b step) bool {
	first, second := a.seen(), b.seen()
	for n := range min(len(first), len(second)) {
		if first[n] != second[n] {
			return !p.says("element") || p.says("element %d is %v in one and %v in the other", n+1, first[n], second[n])
		}
	}
	return false
}

func confirmInternal(p *proof) bool {
	var expected []value // the end of the list, or all of it once it was read
	isWhole := false
	for _, s := range onKey(p.transaction(1).steps, p.said[2]) {
		seen := s.seen()
		if s.changes && p.hasLists() {
			expected = append(expected, s.value)
			continue
		}
		end := seen[max(0, len(seen)-len(expected)):]
		if len(expected) > 0 { // an element that it appended once must not be there twice
			end = seen[max(0, slices.Index(seen, expected[0])):]
		}
		if !s.changes && (!slices.Equal(end, expected) || (isWhole && len(seen) > len(expected))) {
			return true
		}
		expected = seen
		isWhole = true
	}
	return false
}

func confirmConflictingVersions(p *proof) bool {
	if p.showsPair(func(reader, writer *operation) bool {
		return reader.readsFrom(writer) && hasLowerVersion(reader, writer)
	}) {
		return true
	}
	steps := filter(onKey(allSteps(p.shown), p.said[1]), func(s step) bool { return s.version != noVersion })
	return somePair(steps, steps, func(a, b step) bool {
		if a.value == b.value {
			return a.version != b.version
		}
		isEarlier := a.value.IsNil() || somePair(p.stepsThatWrite(a.key, a.value), p.stepsThatWrite(b.key, b.value), func(x, y step) bool {
			return x.op == y.op && p.shows(x.op) && x.place < y.place
		})
		return (a.version == b.version && (a.op != b.op || a.op.Version == noVersion)) || (isEarlier && a.version > b.version)
	})
}

// isBehind reports whether a read missed something that another step wrote or saw.
func (p *proof) isBehind(read, known step) bool {
	return read.key == known.key && (p.Key == "" || p.Key == read.key.String()) && some(known.seen(), func(v value) bool {
		if p.hasLists() {
			return !slices.Contains(read.seen(), v) || (hasRepeats(known.value) && len(p.seenOfOthers(read)) < len(known.seen()))
		}
		return some(p.stepsThatWrite(read.key, v), func(write step) bool { return p.misses(read, write) || p.missesInTime(read, write) })
	})
}

func confirmLostCommit(p *proof) bool {
	writer := p.named()[0]
	isCommitted := writer.happened() || some(p.shown, func(op *operation) bool { return op.readsFrom(writer) })
	finals := onKey(allSteps(filter(p.all, p.isFinal)), p.Key)
	return isCommitted && some(p.shown, p.isFinal) && some(onKey(writer.writes(), p.Key), func(write step) bool {
		isOlder := func(read step) bool {
			isUncommitted := every(p.stepsThatWrite(read.key, read.value), func(source step) bool { return source.op.failed() })
			return isUncommitted || p.isBehind(read, write)
		}
		return every(filter(finals, func(read step) bool { return p.shows(read.op) }), isOlder) &&
			!some(finals, func(read step) bool { return read.sees(write) })
	})
}
