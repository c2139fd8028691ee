package prooftest

import (
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
)

// games are the models that modeltest.Game can play.
var games = map[checker.Model]*model.Model{
	checker.Bank: model.Bank, checker.Counter: model.Counter, checker.FencedLock: model.FencedLock,
	checker.AckQueue: model.AckQueue, checker.KeyValue: model.KeyValue, checker.Registers: model.Registers,
}

// objects draws one object that sometimes gives a wrong answer.
func (d dice) objects() (in input) {
	in.options.Model = oneOf(d, checker.Bank, checker.Counter, checker.FencedLock, checker.AckQueue, checker.KeyValue,
		checker.Registers, checker.Queue, checker.UnorderedQueue, checker.PriorityQueue, checker.Stack, checker.Mutex, checker.UniqueIDs)
	switch m := in.options.Model; {
	case games[m] != nil:
		game := modeltest.Game{
			Model: games[m], Clients: 1 + d.IntN(3), Operations: 4 + d.IntN(8), Unknown: d.rarely(),
			Values: oneOf(d, 0, 3), Variant: d.chance(0.5), Wrong: 1 + d.IntN(2), Lose: d.rarely(),
		}
		in.history, in.options.Default = game.Play(d.t, d.Rand)
	case m == checker.Mutex || m == checker.UniqueIDs:
		calls, events := d.schedule(3 + d.IntN(6))
		for n, c := range calls {
			if m == checker.Mutex {
				c.set([]string{"acquire", "release"}[(n+d.IntN(6)/5)%2], histories.Nil, histories.Nil, histories.Nil)
			} else {
				c.set("generate", histories.Nil, histories.Nil, number(d.IntN(20)))
			}
		}
		in.history = d.build(events)
	default:
		in.history = d.build(pointersTo(reference.QueueEvents(d.Rand, m.String(), "enqueue", "dequeue")))
	}
	return in
}

// replicatedObjects draws sets or counters whose reads lag, skip additions, or invent some.
func (d dice) replicatedObjects() (in input) {
	in.options.Model = oneOf(d, checker.Set, checker.Counter)
	in.options.Promise = oneOf(d, "", "", checker.Eventual)
	calls, events := d.schedule(4 + d.IntN(8))
	keys := oneOf(d, 1, 1, 2)
	paths := oneOf(d, []string{""}, []string{""}, []string{"local", "sync"})
	values := oneOf(d, 3, 100)
	lost, skipped, invented := d.rarely(), d.rarely(), d.rarely()
	lag := oneOf(d, 0, 4.0, 12)
	var adds, reads []call
	for n, c := range calls {
		if c.isFinal || d.chance(0.5) {
			reads = append(reads, c)
			continue
		}
		c.set("add", number(d.IntN(keys)), number(1+n%values), number(1+n%values))
		if d.takesEffect(c, lost) {
			adds = append(adds, c)
		}
	}
	for _, c := range reads {
		key := number(d.IntN(keys))
		moment := c.moment - lag*d.Float64()
		var seen []value
		for _, add := range adds {
			isRepeat := in.options.Model == checker.Set && has(histories.List(seen...), add.request.Value)
			if add.request.Key == key && add.moment < moment && !isRepeat && !d.chance(skipped) {
				seen = append(seen, add.request.Value)
			}
		}
		if d.chance(invented) {
			seen = append(seen, number(1+d.IntN(6)))
		}
		c.set("read", key, histories.Nil, histories.List(seen...))
		if in.options.Model == checker.Counter {
			c.answer.Value = histories.Int(sum(seen))
		}
		c.answer.Path = oneOf(d, paths...)
	}
	in.history = d.build(events)
	return in
}
