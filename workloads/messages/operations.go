package messages

import (
	"math/rand/v2"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// mostMessages is the maximum number of messages that an operation sends.
const mostMessages = 4

// draw returns random messages for one operation, still without values. Those of a
// transaction may go to several logs; others go to one, so that they show its order.
func draw(rng *rand.Rand, logs int, txn bool) []systems.Message {
	messages := make([]systems.Message, 1+rng.IntN(mostMessages))
	if !txn && rng.IntN(2) == 0 {
		messages = messages[:1]
	}
	log := rng.IntN(logs)
	for i := range messages {
		if txn {
			log = rng.IntN(logs)
		}
		messages[i].Log = log
	}
	return messages
}

var pollWord, sendWord = histories.String("poll"), histories.String("send")

// asked returns the steps that record an operation before it is done.
func asked(poll bool, send []systems.Message) histories.Value {
	var steps []histories.Value
	if poll {
		steps = append(steps, histories.List(pollWord))
	}
	for _, m := range send {
		steps = append(steps, histories.List(sendWord, histories.Int(int64(m.Log)), histories.Int(m.Value)))
	}
	return histories.List(steps...)
}

// parse is the inverse of asked.
func parse(steps histories.Value) (poll bool, send []systems.Message) {
	steps.EachElement(func(step histories.Value) {
		parts, _ := step.Elements()
		if parts[0] == pollWord {
			poll = true
			return
		}
		log, _ := parts[1].AsInt()
		value, _ := parts[2].AsInt()
		send = append(send, systems.Message{Log: int(log), Value: value})
	})
	return poll, send
}

// answered returns the steps that record an operation afterwards: every message that was
// sent, in the same order, including those whose offset is unknown.
func answered(poll bool, send []systems.Message, d systems.Delivery) histories.Value {
	var steps []histories.Value
	if poll {
		byLog := map[int][]histories.Value{}
		for _, m := range d.Polled {
			byLog[m.Log] = append(byLog[m.Log], placed(m))
		}
		var polled []histories.Pair
		for log, messages := range byLog {
			polled = append(polled, histories.Pair{Key: histories.String(strconv.Itoa(log)), Value: histories.List(messages...)})
		}
		steps = append(steps, histories.List(pollWord, histories.Map(polled...)))
	}
	for _, m := range send {
		for _, sent := range d.Sent {
			if sent.Log == m.Log && sent.Value == m.Value {
				m = sent
			}
		}
		steps = append(steps, histories.List(sendWord, histories.Int(int64(m.Log)), placed(m)))
	}
	return histories.List(steps...)
}

// placed returns a message with its offset.
func placed(m systems.Message) histories.Value {
	offset := histories.Nil
	if n, told := m.Offset.Get(); told {
		offset = histories.Int(n)
	}
	return histories.List(offset, histories.Int(m.Value))
}

// moved returns the field by which Jepsen's clients list logs that were reassigned.
func moved(logs []int) []histories.Field {
	if len(logs) == 0 {
		return nil
	}
	return []histories.Field{{Name: "rebalance-log", Value: histories.List(histories.Map(histories.Pair{Key: histories.String("keys"), Value: numbers(logs)}))}}
}

func numbers(logs []int) histories.Value {
	return histories.List(xslices.ConvertAll(logs, func(n int) histories.Value { return histories.Int(int64(n)) })...)
}
