package model

import (
	"errors"
	"fmt"
	"maps"

	"github.com/stalemate-io/stalemate/histories"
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

func (q *plainAckQueue) deliver(m histories.Value) {
	q.delivered[m]++
	if q.waiting[m]--; q.waiting[m] == 0 {
		delete(q.waiting, m)
	}
}

func (q *plainAckQueue) take(op *histories.Operation) error {
	happened := op.Outcome == histories.Happened
	switch m := q.data.Unpack(op.Argument); {
	case op.F == histories.Enqueue:
		q.waiting[m]++
	case op.F != histories.Dequeue:
		if q.delivered[m] == 0 && q.waiting[m] > 0 && q.unknown > 0 {
			q.unknown--
			q.deliver(m)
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
			q.delivered[m], q.unknown = q.delivered[m]+n, q.unknown-n
		}
		if len(q.waiting) > 0 {
			q.waiting = map[histories.Value]int{}
		}
		if q.unknown < 0 {
			return errors.New("found nothing while a message was waiting")
		}
	default:
		if m = q.data.Unpack(op.Result); q.waiting[m] > 0 {
			q.deliver(m)
		} else if q.delivered[m] == 0 {
			return fmt.Errorf("returned %v, which was not in the queue", m)
		}
	}
	return nil
}

// plainBank holds the balances, or until they are known, how much each has changed.
type plainBank struct {
	data     *histories.Data
	balances map[histories.Value]int64
	known    bool
}

func (b *plainBank) take(op *histories.Operation) error {
	happened := op.Outcome == histories.Happened
	if op.F != histories.Read {
		t, _ := newTransfer(b.data.Unpack(op.Argument))
		before := b.balances
		if !happened {
			before = maps.Clone(before)
		}
		b.balances[t.from] -= t.amount
		b.balances[t.to] += t.amount
		if b.known && Overdrawn(b.balances) {
			if b.balances = before; happened {
				return errors.New("left an account overdrawn")
			}
		}
		return nil
	}
	if !happened {
		return nil
	}
	all, _ := Balances(b.data.Unpack(op.Result))
	if !b.known {
		for account, change := range b.balances {
			if all[account] < change {
				return fmt.Errorf("shows that account %v was overdrawn at first", account)
			}
		}
		if Overdrawn(all) {
			return errors.New("returned a negative balance")
		}
		b.balances, b.known = all, true
	}
	if !maps.Equal(all, b.balances) {
		return found(ledger(b.balances), ledger(all))
	}
	return nil
}
