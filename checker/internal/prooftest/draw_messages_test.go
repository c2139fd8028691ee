package prooftest

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// broker is two logs that lose, repeat and reorder messages.
type broker struct {
	dice
	logs [2][]int
	// positions has the next offset of each client in each log.
	positions map[int][2]int
	// The shares of each kind of trouble.
	misplaced, jumping, invented, unplaced float64
}

// messageLogs draws sends, polls and transactions of both.
func (d dice) messageLogs() input {
	b := broker{dice: d, positions: map[int][2]int{}}
	b.misplaced, b.jumping, b.invented, b.unplaced = d.rarely(), d.rarely(), d.rarely(), d.rarely()
	b.unplaced = oneOf(d, b.unplaced, b.unplaced, 1) // for sends; polls lack a third as many offsets
	wrong := d.rarely()
	calls, events := d.schedule(4 + d.IntN(8))
	asked, answered := make([]string, len(calls)), make([]string, len(calls))
	polls := map[int][]int{} // the calls that poll once the sends of some call are done
	delay := oneOf(d, 1, 1, 3)
	for n, c := range calls {
		c.request.F = oneOf(d, "send", "send", "batch", "poll", "poll", "poll", "txn", "txn", "assign")
		switch c.request.F {
		case "assign":
			asked[n], answered[n] = "0 1", "0 1"
			c.request.Extra = []histories.Field{{Name: "seek-to-beginning?", Value: histories.Bool(true)}}
			c.answer.Extra = c.request.Extra
			delete(b.positions, c.request.Process.Client)
		case "send", "batch", "txn":
			asked[n], answered[n] = b.send(10*(n+1), d.takesEffect(c, wrong))
		}
		if c.request.F == "poll" || c.request.F == "txn" {
			due := min(n+d.IntN(delay), len(calls)-1)
			polls[due] = append(polls[due], n)
		}
		for _, poll := range polls[n] {
			asked[poll] += "[:poll]"
			answered[poll] += b.poll(calls[poll].request.Process.Client)
		}
	}
	for n, c := range calls {
		c.set(c.request.F, histories.Nil, d.edn("[%s]", asked[n]), d.edn("[%s]", answered[n]))
	}
	return input{history: d.build(events), options: checker.Options{Model: checker.Log}}
}

func (b *broker) send(first int, takesEffect bool) (asked, answered string) {
	for n := range 1 + b.IntN(2) {
		key := b.IntN(len(b.logs))
		offset := len(b.logs[key])
		if b.chance(b.misplaced) {
			offset = b.IntN(offset + 1)
		}
		if takesEffect {
			b.logs[key] = slices.Insert(b.logs[key], offset, first+n)
		}
		asked += fmt.Sprintf("[:send %d %d]", key, first+n)
		answered += fmt.Sprintf("[:send %d %s]", key, b.placed(offset, first+n, b.unplaced))
	}
	return asked, answered
}

func (b *broker) poll(client int) string {
	key := b.IntN(len(b.logs))
	next := b.positions[client]
	messages := ""
	for range 4 {
		if b.chance(b.jumping) {
			next[key] = max(0, next[key]+b.IntN(5)-2)
		}
		if next[key] >= len(b.logs[key]) {
			break
		}
		message := b.logs[key][next[key]]
		if b.chance(b.invented / 2) {
			message = 10 * b.IntN(10)
		}
		messages += b.placed(next[key], message, b.unplaced/3)
		next[key]++
	}
	b.positions[client] = next
	return fmt.Sprintf("[:poll {%d [%s]}]", key, messages)
}

func (b *broker) placed(offset, message int, unplaced float64) string {
	if b.chance(unplaced) {
		return fmt.Sprintf("[nil %d]", message)
	}
	return fmt.Sprintf("[%d %d]", offset, message)
}

// messageQueues draws a queue that loses, repeats, invents and reorders messages.
func (d dice) messageQueues() input {
	calls, events := d.schedule(4 + d.IntN(10))
	wrong, invented := d.rarely(), d.rarely()
	values := oneOf(d, 3, 100, 100)
	var queue []value
	for n, c := range calls {
		switch {
		case c.isFinal:
			c.set("drain", histories.Nil, histories.Nil, histories.List(queue...))
			queue = nil
		case d.chance(0.5):
			c.set("enqueue", histories.Nil, number(n%values), number(n%values))
			if d.takesEffect(c, wrong) {
				queue = slices.Insert(queue, d.IntN(len(queue)+1), c.request.Value)
			}
		case d.chance(invented):
			c.set("dequeue", histories.Nil, histories.Nil, number(d.IntN(8)))
		case len(queue) == 0:
			c.set("dequeue", histories.Nil, histories.Nil, histories.Nil)
		default:
			c.set("dequeue", histories.Nil, histories.Nil, queue[0])
			if d.takesEffect(c, wrong) {
				queue = queue[1:]
			}
		}
	}
	return input{history: d.build(events), options: checker.Options{Model: checker.MessageQueue}}
}
