package listappend

import (
	"context"
	"math/rand/v2"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

const (
	// mostSteps is the maximum number of steps in a transaction.
	mostSteps = 4
	// fullList is how many elements a list gets, plus a few that are in transit by then.
	fullList = 32
)

// draw returns a random transaction that appends to some places, and perhaps reads
// others. Each place stands for the list that is there when the transaction is sent.
func draw(rng *rand.Rand, places int) systems.Op {
	steps := make([]histories.TxnStep, 1+rng.IntN(mostSteps))
	for i := range steps {
		steps[i] = histories.TxnStep{F: "r", Key: histories.Int(rng.Int64N(int64(places)))}
		if i == 0 || rng.IntN(2) == 0 {
			steps[i].F = "append"
		}
	}
	rng.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	return systems.Op{F: "txn", Value: histories.Transaction(steps...)}
}

// snapshot returns a transaction that reads every place: the more it sees, the more it
// reveals about the order in which others committed.
func snapshot(places int, path string) systems.Op {
	steps := make([]histories.TxnStep, places)
	for i := range steps {
		steps[i] = histories.TxnStep{F: "r", Key: histories.Int(int64(i))}
	}
	return systems.Op{F: "txn", Value: histories.Transaction(steps...), Path: path}
}

// lists are all lists so far, and those that are currently in their places.
type lists struct {
	mu       sync.Mutex
	places   []place
	count    int
	elements int64
}

type place struct {
	list int // its number
	room int // how many more elements it gets
}

func newLists(places int) *lists {
	l := &lists{places: make([]place, places)}
	for i := range l.places {
		l.renew(&l.places[i])
	}
	return l
}

func (l *lists) renew(p *place) {
	*p = place{l.count, fullList}
	l.count++
}

// fill replaces the places in a random transaction with lists and elements.
func (l *lists) fill(op systems.Op) histories.Value {
	l.mu.Lock()
	defer l.mu.Unlock()
	steps, _ := op.Value.AsTransaction()
	for i := range steps {
		s := &steps[i]
		n, drawn := s.Key.AsInt()
		if !drawn {
			continue // a final read names its list
		}
		s.Key = histories.String(workloads.KeyName(l.places[n].list))
		if !s.Changes() {
			continue
		}
		l.elements++
		s.Value = histories.Int(l.elements)
	}
	return histories.Transaction(steps...)
}

// client executes transactions, and replaces a list when enough was appended to it.
// Failed appends do not count: a node that was down has to continue with the lists that
// it had, which shows whether it still has them.
type client struct {
	systems.Client
	lists *lists
}

func (c client) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	o := c.Client.Invoke(ctx, op)
	if o.Type == histories.Fail {
		return o
	}
	c.lists.mu.Lock()
	defer c.lists.mu.Unlock()
	steps, _ := op.Value.AsTransaction()
	for _, s := range steps {
		for i := range c.lists.places {
			p := &c.lists.places[i]
			if !s.Changes() || s.Key != histories.String(workloads.KeyName(p.list)) {
				continue
			}
			if p.room--; p.room == 0 {
				c.lists.renew(p)
			}
		}
	}
	return o
}

// reads returns transactions that read every list once, starting from a number.
func (l *lists) reads(from int) (all []histories.Value) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for from < l.count {
		var steps []histories.TxnStep
		for ; from < l.count && len(steps) < mostSteps; from++ {
			steps = append(steps, histories.TxnStep{F: "r", Key: histories.String(workloads.KeyName(from))})
		}
		all = append(all, histories.Transaction(steps...))
	}
	return all
}
