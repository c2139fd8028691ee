package causal

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file confirms a flaw by building the order that a level demands of its operations, and looking for a bad pattern,
// as Bouajjani et al. call it (see doc.go). The order begins with the past of each operation, which is what the operation
// causally depends on. There are two bad patterns: a cycle, and a read that missed a write in its past:
//
//	client 1: write x=1; write x=2
//	client 2: read x=2; read x=1      the write of 2 is in the past of this read, and had replaced the 1

// proofOrder is a relation on the operations of a proof. It is true for {a, b} if a must come before b.
type proofOrder map[[2]int32]bool

// readWithWriters is a read, and the operations of a proof whose writes it returned. There are none for
// the initial value.
type readWithWriters struct {
	access
	writers []int32
}

// hasBadPattern reports whether the order that a level demands has a cycle, or a read missed a write in its past.
func (p *proof) hasBadPattern(level Level) bool {
	reads := p.readsWithCertainWriters()
	past := p.pastOf(reads, level)
	demanded, hasMissedWrite := p.orderWritesByReads(past, reads)
	if hasMissedWrite {
		return true
	}
	if level == Causal && !p.ofTransactions {
		demanded = past // this level needs no common order of concurrent writes
	} else {
		p.addVersions(demanded)
		p.closeTransitively(demanded)
	}
	if level == Sequential {
		p.addReadsBeforeLaterWrites(demanded, reads)
	}
	p.closeTransitively(demanded)
	return slices.ContainsFunc(p.ops, func(i int32) bool { return demanded[[2]int32{i, i}] })
}

// readsWithCertainWriters returns the reads of the proof for which it is certain which writes they returned. A read of a
// register is left out if it has several possible sources, or if its writer is not another operation of the proof.
func (p *proof) readsWithCertainWriters() (reads []readWithWriters) {
	for _, read := range p.own {
		if read.isWrite {
			continue
		}
		if read.isList {
			reads = append(reads, readWithWriters{read, p.appendersOf(read)})
			continue
		}
		sources := p.possibleWriters(read)
		if len(sources) != 1 {
			continue
		}
		switch source := sources[0]; {
		case source == none: // the initial value
			reads = append(reads, readWithWriters{access: read})
		case source != read.op && slices.Contains(p.ops, source):
			reads = append(reads, readWithWriters{read, sources})
		}
	}
	return reads
}

// appendersOf returns the other operations of the proof that appended an element which a read of a list returned.
func (p *proof) appendersOf(read access) (ops []int32) {
	elements := p.elementsOf(read)
	for _, a := range p.own {
		isAppendOfOther := a.isWrite && a.key == read.key && a.op != read.op
		if isAppendOfOther && slices.Contains(elements, a.value) {
			ops = append(ops, a.op)
		}
	}
	return ops
}

// pastOf returns the past of each operation: the earlier acknowledged operations of its client, and the writes that it
// read. For the levels above ReadAtomic the past is transitive, so it also includes the past of those operations.
func (p *proof) pastOf(reads []readWithWriters, level Level) proofOrder {
	past := proofOrder{}
	for n, first := range p.ops {
		for _, later := range p.ops[n+1:] {
			op := &p.h.Operations[first]
			past[[2]int32{first, later}] = op.Process == p.h.Operations[later].Process && op.Outcome == histories.Happened
		}
	}
	for _, read := range reads {
		for _, writer := range read.writers {
			past[[2]int32{writer, read.op}] = true
		}
	}
	if level > ReadAtomic {
		p.closeTransitively(past)
	}
	return past
}

// orderWritesByReads returns a copy of past with the order of writes that reads demand. If a read did not return a
// write of its past, that write must be older than the returned one.
//
// That is impossible if the read returned a list, the initial value, or a value that the write had replaced. Then
// hasMissedWrite is set, and there is no order.
func (p *proof) orderWritesByReads(past proofOrder, reads []readWithWriters) (order proofOrder, hasMissedWrite bool) {
	order = maps.Clone(past)
	for _, write := range p.own {
		for _, read := range reads {
			isInPastOfRead := write.isWrite && write.key == read.key && past[[2]int32{write.op, read.op}]
			if !isInPastOfRead || slices.Contains(read.writers, write.op) {
				continue
			}
			if read.isList || len(read.writers) == 0 {
				return nil, true
			}
			returned := read.writers[0]
			if wasReplaced := past[[2]int32{returned, write.op}]; wasReplaced {
				return nil, true
			}
			order[[2]int32{write.op, returned}] = true
		}
	}
	return order, false
}

// addVersions orders the writes of a proof by their versions.
func (p *proof) addVersions(r proofOrder) {
	writes := slices.DeleteFunc(slices.Clone(p.own), func(a access) bool { return !a.isWrite })
	for n := range writes {
		writes[n].version = p.versionOf(writes[n])
	}
	for _, a := range writes {
		for _, b := range writes {
			if a.op == b.op || a.version == noVersion {
				continue
			}
			// Two values with one version are ordered both ways, and so form a cycle.
			sharesVersion := a.key == b.key && a.version == b.version
			isConflict := sharesVersion && !a.isList && a.value != b.value
			areComparable := a.key == b.key || p.h.Revisions // revisions count the writes of all keys together
			if isConflict || (areComparable && a.version < b.version) {
				r[[2]int32{a.op, b.op}] = true
			}
		}
	}
}

// addReadsBeforeLaterWrites puts each read before the writes that are later than the one it returned, as a sequential
// order must.
func (p *proof) addReadsBeforeLaterWrites(order proofOrder, reads []readWithWriters) {
	for _, read := range reads {
		for _, write := range p.own {
			isWriteOfOther := write.isWrite && write.key == read.key && write.op != read.op
			isLater := len(read.writers) == 0 || (order[[2]int32{read.writers[0], write.op}] && write.op != read.writers[0])
			if isWriteOfOther && isLater {
				order[[2]int32{read.op, write.op}] = true
			}
		}
	}
}

// closeTransitively adds to r all pairs that follow from its pairs (Warshall's algorithm).
func (p *proof) closeTransitively(r proofOrder) {
	for _, middle := range p.ops {
		for _, first := range p.ops {
			for i := 0; i < len(p.ops) && r[[2]int32{first, middle}]; i++ {
				if r[[2]int32{middle, p.ops[i]}] {
					r[[2]int32{first, p.ops[i]}] = true
				}
			}
		}
	}
}
