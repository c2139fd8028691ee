package model

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// appendChains is the second half of AsRegister. It turns the appends of each value that was seen into a chain of
// compare-and-sets. Calls are indexes into valueParser.calls, and values are those of the register.
type appendChains struct {
	*valueParser
	register *Rewritten
	// made has the register's value for each value of the key that was seen.
	made map[histories.Datum]histories.Datum
	// writers counts the ways in which a value can have been written whole, and unknownCAS lists the compare-and-sets of
	// unknown outcome among them that no value needs so far.
	writers    []int32 // by numberOfValue
	unknownCAS map[histories.Datum][]int32
	// certain has the calls that have seen a value, and possible those that may have.
	certain, possible []valueNeed
}

// valueNeed is a call that needs a value. shownBy is the operation whose result shows that.
type valueNeed struct{ call, shownBy int32 }

func newAppendChains(sp *valueParser, r *Rewritten) *appendChains {
	c := &appendChains{
		valueParser: sp, register: r, made: make(map[histories.Datum]histories.Datum, len(sp.calls)/4),
		writers: make([]int32, len(sp.numbers)+len(sp.calls)), unknownCAS: map[histories.Datum][]int32{},
	}
	c.writers[numberOfValue(r.Spec.Fallback)]++
	for i, call := range sp.calls {
		op := &r.History.Operations[i]
		if op.F != histories.Read {
			c.writers[numberOfValue(Written(op))]++
		}
		if _, sees := seenBy(op); sees && call.Known {
			c.certain = append(c.certain, valueNeed{int32(i), call.Op})
		} else if sees {
			c.unknownCAS[op.Result] = append(c.unknownCAS[op.Result], int32(i))
			op.Argument = c.impossibleValue() // unless some value turns out to need it
		}
	}
	return c
}

// impossibleValue returns a value that the register never has.
func (c *appendChains) impossibleValue() histories.Datum {
	return numberedValue(len(c.numbers) + len(c.calls))
}

// linkAll returns a violation or an error if the key cannot be rewritten. Both lists grow while it goes through them.
func (c *appendChains) linkAll() (Ruling, error) {
	var ambiguity error
	for n := 0; n < len(c.certain); n++ {
		violation, err := c.link(c.certain[n], true)
		if violation.Kind != "" {
			return violation, nil
		}
		if err != nil { // another value may still prove a violation
			ambiguity = err
		}
	}
	for n := 0; n < len(c.possible) && ambiguity == nil; n++ {
		_, ambiguity = c.link(c.possible[n], false)
	}
	return Ruling{}, ambiguity
}

// link gives a call the register's value for the value that it needs.
func (c *appendChains) link(s valueNeed, isCertain bool) (Ruling, error) {
	saw, _ := seenBy(&c.h.Operations[c.calls[s.call].Op])
	if _, isMade := c.made[saw]; !isMade {
		if violation, err := c.makeValue(saw, s, isCertain); violation.Kind != "" || err != nil {
			return violation, err
		}
	}
	if op := &c.register.History.Operations[s.call]; op.F == histories.Read {
		op.Result = c.made[saw]
	} else {
		op.Argument = c.made[saw]
	}
	return Ruling{}, nil
}

// makeValue links the appends of a value, and adds it to made.
func (c *appendChains) makeValue(saw histories.Datum, s valueNeed, isCertain bool) (Ruling, error) {
	call := c.calls[s.call]
	ways, value, appends := c.countWays(c.h.Data.Unpack(saw))
	switch {
	case ways == 0 && call.Known:
		v := c.violationOf(violationPhantom, call)
		v.Invented = true
		return v, nil
	case ways == 0:
		c.made[saw] = c.impossibleValue()
		return Ruling{}, nil
	case ways > 1:
		return Ruling{}, errAmbiguousValue
	}
	c.needWriterOf(value, s.shownBy, isCertain)
	for _, a := range appends {
		op := &c.register.History.Operations[a]
		isLinked := op.F == histories.CAS
		switch {
		case isLinked && op.Argument == value:
		case isLinked && call.Known:
			other := slices.IndexFunc(c.calls, func(other Call) bool { return other.Op == c.register.Seen[a] })
			v := c.violationOf(violationAppendedTwice, c.calls[a], c.calls[other], call)
			v.Final.Machine = nil // without the other parts, any read is illegal
			v.Invented = true
			return v, nil
		case isLinked || !isCertain:
			return Ruling{}, errAmbiguousValue
		default:
			op.F = histories.CAS
			op.Result = op.Argument
			op.Argument = value
			c.register.Seen[a] = s.shownBy
		}
		value = op.Result
	}
	c.made[saw] = value
	return Ruling{}, nil
}

// needWriterOf queues the compare-and-sets of unknown outcome that may have written the beginning of a value.
func (c *appendChains) needWriterOf(value histories.Datum, shownBy int32, isCertain bool) {
	for _, cas := range c.unknownCAS[value] {
		if isCertain && c.writers[numberOfValue(value)] == 1 {
			c.certain = append(c.certain, valueNeed{cas, shownBy})
		} else {
			c.possible = append(c.possible, valueNeed{cas, shownBy})
		}
	}
	delete(c.unknownCAS, value)
}
