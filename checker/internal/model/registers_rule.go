package model

import "slices"

// This file applies the rule of sources.go to transactions on registers. Writes that a transaction
// overwrites itself count as possible sources, and so do the writes of the reading transaction. That can
// hide a violation, but cannot make one up.

const violationUnwritten = "value that had not been written"

// ruleRegisters finds a read of a value that nobody had written, or else one that was overwritten
// before the read began. All else needs a search.
func ruleRegisters(o *keyHistory) (Ruling, error) {
	calls := slices.Clone(o.calls)
	m, err := newRegistersMachine(o.h, o.initial, calls)
	if err != nil {
		return Ruling{}, err
	}
	written := newSources[cellValue](calls, len(m.next)/cellBytes)
	for at := uint32(0); int(at) < len(m.next); at += cellBytes {
		written.last[m.valueAt(0, at)] = noCall
	}
	var stale Ruling
	begun := int32(0)
	for _, i := range ByCompletion(calls) {
		for ; int(begun) < len(calls) && calls[begun].Invoked < calls[i].Completed; begun++ {
			for _, s := range m.txns[calls[begun].Arg] {
				if s.write {
					written.noteInvoked(begun, s.cellValue)
				}
			}
		}
		for _, s := range m.txns[calls[i].Arg] {
			register := int(s.at / cellBytes)
			if s.write {
				written.noteCompleted(i, register)
				continue
			}
			source, some := written.last[s.cellValue]
			if !some {
				r := o.violationOf(violationUnwritten, o.calls[i])
				r.Invented = true
				return r, nil
			}
			next := written.writeBetween(source, i, register)
			if next != noCall && stale.Kind == "" {
				stale = staleReadProof(calls, source, next, i)
			}
		}
	}
	if stale.Kind != "" {
		return stale, nil
	}
	return Ruling{}, BeyondError("the fast engine finds only reads of registers that are invented or stale")
}

// staleReadProof returns the proof of a stale read, on a register for its key alone.
func staleReadProof(calls []Call, writer, next, read int32) Ruling {
	const old, other = 0, 1
	proof := []Call{calls[next], calls[read]}
	proof[0].Action = ActWrite
	proof[0].Arg = other
	proof[1].Action = ActRead
	proof[1].Res = old
	if writer != noCall {
		proof = append(proof, calls[writer])
		proof[2].Action = ActWrite
		proof[2].Arg = old
	}
	r := provenViolation(ViolationStale, proof)
	r.Final.Machine = RegisterMachine{old}
	return r
}
