package model

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The states of a Definition are values, which each step copies. These objects change theirs in
// place, so that checking a certificate takes linear time.

// plainAckQueue counts the copies of each message.
type plainAckQueue struct {
	data               *histories.Data
	waiting, delivered map[histories.Value]int
	unknown            int // dequeues of unknown outcome that have not taken anything yet
}

func newPlainAckQueue(data *histories.Data, first []histories.Value) *plainAckQueue {
	q := &plainAckQueue{data: data, waiting: map[histories.Value]int{}, delivered: map[histories.Value]int{}}
	for _, m := range first {
		q.waiting[m]++
	}
	return q
}

func (q *plainAckQueue) markDelivered(m histories.Value) {
	q.delivered[m]++
	if q.waiting[m]--; q.waiting[m] == 0 {
		delete(q.waiting, m)
	}
}

func (q *plainAckQueue) execute(op *histories.Operation) error {
	happened := op.Outcome == histories.Happened
	switch m := q.data.Unpack(op.Argument); {
	case op.F == histories.Enqueue:
		q.waiting[m]++
	case op.F != histories.Dequeue:
		if q.delivered[m] == 0 && q.waiting[m] > 0 && q.unknown > 0 {
			q.unknown--
			q.markDelivered(m)
		}
		if q.delivered[m] > 0 {
			q.delivered[m]--
		} else if happened {
			return fmt.Errorf("acknowledged %v, which was not delivered", m)
		}
	case !happened:
		q.unknown++
	case op.Result == NilDatum:
		for m, n := range q.waiting {
			q.delivered[m] += n
			q.unknown -= n
		}
		if len(q.waiting) > 0 {
			q.waiting = map[histories.Value]int{}
		}
		if q.unknown < 0 {
			return errors.New("found nothing while a message was waiting")
		}
	default:
		if m = q.data.Unpack(op.Result); q.waiting[m] > 0 {
			q.markDelivered(m)
		} else if q.delivered[m] == 0 {
			return fmt.Errorf("returned %v, which was not in the queue", m)
		}
	}
	return nil
}

// plainBank holds the balances. Until they are known, it keeps the transfers, which the first
// read then takes back one by one.
type plainBank struct {
	data     *histories.Data
	balances map[histories.Value]int64
	known    bool
	early    []transfer
}

func (b *plainBank) execute(op *histories.Operation) error {
	happened := op.Outcome == histories.Happened
	if op.F != histories.Read {
		t, _ := newTransfer(b.data.Unpack(op.Argument))
		if !b.known {
			b.early = append(b.early, t)
			return nil
		}
		before := b.balances
		if !happened {
			before = maps.Clone(before)
		}
		b.balances[t.from] -= t.amount
		b.balances[t.to] += t.amount
		if Overdrawn(b.balances) {
			b.balances = before
			if happened {
				return errors.New("left an account overdrawn")
			}
		}
		return nil
	}
	if !happened {
		return nil
	}
	returned := b.data.Unpack(op.Result)
	if !b.known {
		all, _ := Balances(returned)
		before := maps.Clone(all)
		for _, t := range slices.Backward(b.early) {
			before[t.from] += t.amount
			before[t.to] -= t.amount
			if before[t.from] < 0 || before[t.to] < 0 || len(before) > len(all) {
				return fmt.Errorf("shows that account %v or %v was overdrawn before, or lacks it", t.from, t.to)
			}
		}
		b.balances = all
		b.known = true
	}
	var listed, equal int
	isOverdrawn := false
	eachBalance(returned, func(account histories.Value, balance int64) {
		listed++
		if held, exists := b.balances[account]; exists && held == balance {
			equal++
		}
		isOverdrawn = isOverdrawn || balance < 0
	})
	if isOverdrawn {
		return errors.New("returned a negative balance")
	}
	if equal != listed || equal != len(b.balances) {
		return mismatchError(accountsOfBalances(b.balances), returned)
	}
	return nil
}
