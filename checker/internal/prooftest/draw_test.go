package prooftest

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// dice draws histories.
type dice struct {
	*rand.Rand
	t *testing.T
}

func (d dice) chance(share float64) bool { return d.Float64() < share }

func oneOf[E any](d dice, choices ...E) E { return choices[d.IntN(len(choices))] }

// rarely draws how often one kind of trouble occurs in a history. Mostly it is never, since grave anomalies hide mild ones.
func (d dice) rarely() float64 { return oneOf(d, 0, 0, 0, 0, 0, 0.1, 0.3) }

// call is an operation whose client, node, times and outcome are drawn, and whose content is not yet.
type call struct {
	request, answer *histories.Event
	// moment is a position between the two events.
	moment  float64
	isFinal bool
}

func (c call) set(function string, key, argument, result value) {
	c.request.F, c.answer.F = function, function
	c.request.Key, c.answer.Key = key, key
	c.request.Value, c.answer.Value = argument, result
}

// takesEffect draws whether a call changes anything. With the share wrong, it is the opposite of what its client hears.
func (d dice) takesEffect(c call, wrong float64) bool {
	if c.answer.Type == histories.Info {
		return d.chance(0.6)
	}
	return (c.answer.Type == histories.OK) != d.chance(wrong)
}

// schedule draws some calls, in the order of their requests. Some schedules end with a final call at each node.
func (d dice) schedule(count int) (calls []call, events []*histories.Event) {
	nodes := oneOf(d, []string{""}, []string{"n1"}, []string{"n1", "n2"}, []string{"n1", "n2", "n3"}, []string{"", "n1"})
	trouble := oneOf(d, 0, 0, 0.15, 0.3)
	begin := func(client int, node string) call {
		request := histories.Event{Type: histories.Invoke, Process: histories.Process{Client: client}, Node: node}
		answer := request
		answer.Type = histories.OK
		events = append(events, &request)
		return call{request: &request, answer: &answer, moment: float64(len(events))}
	}
	clients := 1 + d.IntN(5)
	open := map[int]int{} // by client, an index into calls
	for len(calls) < count || len(open) > 0 {
		client := d.IntN(clients)
		if n, isOpen := open[client]; isOpen {
			c := &calls[n]
			c.moment += d.Float64() * (float64(len(events)) - c.moment)
			if d.chance(trouble) {
				c.answer.Type = oneOf(d, histories.Info, histories.Fail)
			}
			events = append(events, c.answer)
			delete(open, client)
		} else if len(calls) < count {
			open[client] = len(calls)
			calls = append(calls, begin(client, oneOf(d, nodes...)))
		}
	}
	if d.chance(0.3) {
		events = append(events, finalReads())
		for n, node := range nodes {
			c := begin(clients+n, node)
			c.isFinal = true
			calls = append(calls, c)
			events = append(events, c.answer)
		}
	}
	return calls, events
}

func finalReads() *histories.Event {
	return &histories.Event{Type: histories.Info, Process: histories.Nemesis, F: "final-reads"}
}

// build makes a history in which each event takes a millisecond.
func (d dice) build(events []*histories.Event) *histories.History {
	var builder histories.Builder
	for n, e := range events {
		e.Index = n
		e.Time = int64(n) * 1e6
		if err := builder.Add(e); err != nil {
			d.t.Fatal(err)
		}
	}
	h, err := builder.History()
	if err != nil {
		d.t.Fatal(err)
	}
	return h
}

// edn formats a text, and parses it as a value.
func (d dice) edn(format string, arguments ...any) value {
	v, err := histories.ParseEDN(fmt.Sprintf(format, arguments...))
	if err != nil {
		d.t.Fatal(err)
	}
	return v
}
