package verify

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file has the objects that hold sums: counters and banks.

// counter holds the sum of its additions. A read of nil found the sum 0.
type counter struct {
	h   *histories.History
	sum int64
	// returnsSums is set if the result of an addition is the new sum. Otherwise it means nothing.
	returnsSums bool
}

func (c *counter) execute(op *histories.Operation) (isChange bool, err error) {
	returned, hasResult := c.h.Data.Unpack(op.Result).AsInt()
	if op.F == histories.Read {
		if returned != c.sum {
			return false, ErrWrongValue
		}
		return false, nil
	}
	amount, _ := c.h.Data.Unpack(op.Argument).AsInt()
	next := c.sum + amount
	overflows := (next > c.sum) != (amount > 0)
	returnsOtherSum := hasResult && c.returnsSums && returned != next
	if overflows || returnsOtherSum {
		return false, ErrWrongValue
	}
	c.sum = next
	return amount != 0, nil
}

// findSpareAdds returns the value of Replay.spareAdds.
func (r *Replay) findSpareAdds() []int32 {
	leftOut := slices.Repeat([]int32{histories.Open}, len(r.h.Keys))
	for i := range r.h.Operations {
		op := &r.h.Operations[i]
		isUnknownAdd := op.Outcome == histories.Unknown && op.F != histories.Read
		if isUnknownAdd && r.stateOf[i] == none {
			leftOut[op.Key] = min(leftOut[op.Key], op.Invoked)
		}
	}
	spareAdds := make([]int32, len(r.states))
	key := len(r.h.Keys) - 1
	for n, s := range slices.Backward(r.states) {
		spareAdds[n] = leftOut[key]
		if s.write == none { // the initial state, so the states before it are of the previous key
			key--
		} else if add := &r.h.Operations[s.write]; add.Outcome == histories.Unknown {
			leftOut[key] = min(leftOut[key], add.Invoked)
		}
	}
	return spareAdds
}

// mayBeMadeUp reports whether a read of a counter may owe its sum to an addition that timed out, in place of one that
// the order puts before it. Here the last read does not show that the first addition was kept:
//
//	add 1; read 0; add 1, which times out; read 1
func (r *Replay) mayBeMadeUp(read int32) bool {
	return r.spareAdds != nil && r.spareAdds[r.stateOf[read]] < r.h.Operations[read].Completed
}

// bank holds the balances of accounts, of which none may be negative. Without initial balances, the first read shows
// them. Until then, balances has the changes so far, and lowest has the lowest of these for each account.
type bank struct {
	h                *histories.History
	balances, lowest map[histories.Value]int64
	isKnown          bool
}

func newBank(h *histories.History, initial histories.Value) *bank {
	return &bank{h: h, balances: balancesIn(initial), lowest: map[histories.Value]int64{}, isKnown: !initial.IsNil()}
}

func balancesIn(ledger histories.Value) map[histories.Value]int64 {
	balances := map[histories.Value]int64{}
	histories.EachPair(ledger, func(account, balance histories.Value) {
		balances[histories.LogKey(account)], _ = balance.AsInt()
	})
	return balances
}

func (b *bank) execute(op *histories.Operation) (isChange bool, err error) {
	if op.F == histories.Read {
		return false, b.read(balancesIn(b.h.Data.Unpack(op.Result)))
	}
	fields := map[string]histories.Value{}
	histories.EachPair(b.h.Data.Unpack(op.Argument), func(field, value histories.Value) {
		name, _ := field.Name()
		fields[name] = value
	})
	amount, _ := fields["amount"].AsInt()
	return b.transfer(histories.LogKey(fields["from"]), histories.LogKey(fields["to"]), amount)
}

func (b *bank) transfer(from, to histories.Value, amount int64) (isChange bool, err error) {
	if from == to {
		amount = 0
	}
	if b.isKnown && min(b.balances[from]-amount, b.balances[to]+amount) < 0 {
		return false, ErrOverdrawn
	}
	b.balances[from] -= amount
	b.balances[to] += amount
	b.lowest[from] = min(b.lowest[from], b.balances[from])
	b.lowest[to] = min(b.lowest[to], b.balances[to])
	return amount != 0, nil
}

func (b *bank) read(returned map[histories.Value]int64) error {
	if b.isKnown {
		if !maps.Equal(returned, b.balances) {
			return ErrWrongValue
		}
		return nil
	}
	for account := range b.balances {
		if _, isListed := returned[account]; !isListed {
			return ErrWrongValue
		}
	}
	for account, balance := range returned {
		if initial := balance - b.balances[account]; initial+b.lowest[account] < 0 {
			return ErrOverdrawn
		}
	}
	b.balances = returned
	b.isKnown = true
	return nil
}
