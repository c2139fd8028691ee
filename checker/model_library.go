package checker

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// Models for which there is no faster way than a search. They are built with the public
// interface, as examples for your own.
var (
	// KeyValue is the value of a key that can be read, written, deleted and appended to:
	// strings to strings, and elements to lists. A cas works as on a register.
	KeyValue = NewModel(keyValue)
	// Registers is all keys of a store together. An operation is a txn: a list of reads
	// [:r key value] and writes [:w key value] that take effect at one moment.
	Registers = NewModel(registers)
	// FencedLock is a lock that its holder can lose, as when a lease expires. Each acquire
	// returns a token, an integer greater than all before, so that a store can reject
	// earlier holders of the lock. To check whether two clients ever held it at once, use
	// Mutex.
	FencedLock = NewModel(fencedLockModel)
	// AckQueue is a queue that removes a message once it is acknowledged. Until then it
	// may deliver the message again. The order of messages does not matter.
	AckQueue = NewModel(ackQueueModel)
	// Bank is a set of accounts between which money is moved: a transfer {:from a :to b
	// :amount n}, and a read of all balances, as in Jepsen's bank workload. So the total
	// never changes. An account cannot go below 0. If no initial balances are given, the
	// first read and the transfers before it show them.
	Bank = NewModel(bank)
)

var keyValue = Definition[stored]{
	Name:  "key-value",
	Reads: []string{"read"}, Updates: []string{"write", "cas", "append", "delete"},
	Start: func(v histories.Value) (stored, error) { return stored{value: v}, nil },
	Step: func(s stored, op Op) (stored, bool) {
		switch op.F {
		case "read":
			return s, s.is(op.Output)
		case "cas":
			expected, replacement, _ := op.Input.AsPair()
			return stored{value: replacement}, s.is(expected)
		case "append":
			return s.with(op.Input), true
		case "delete":
			return stored{}, true
		}
		return stored{value: op.Input}, true
	},
}

// stored is the value of a key. Strings that were appended where there was nothing may be
// one string or a list of them, depending on the store: then other is that list.
type stored struct{ value, other histories.Value }

func (s stored) is(v histories.Value) bool { return v == s.value || v == s.other && !v.IsNil() }

// with returns a value with another one added at its end.
func (s stored) with(more histories.Value) stored {
	tail, text := more.AsString()
	head, ofText := s.value.AsString()
	if !text || !ofText && !s.value.IsNil() {
		elements, _ := cmp.Or(s.other, s.value).Elements()
		return stored{value: histories.List(append(elements, more)...)}
	}
	next := stored{value: histories.String(head + tail)}
	if elements, _ := s.other.Elements(); s.value.IsNil() || len(elements) > 0 {
		next.other = histories.List(append(elements, more)...)
	}
	return next
}

var registers = Definition[histories.Value]{
	Name:    "registers",
	Updates: []string{"txn"},
	Start: func(v histories.Value) (histories.Value, error) {
		if _, ok := v.Pairs(); !ok && !v.IsNil() {
			return v, fmt.Errorf("expected a map of keys and values, found %v", v)
		}
		return v, nil
	},
	Refuse: func(op Op) error {
		steps, ok := txnSteps(op)
		if slices.ContainsFunc(steps, func(s txnStep) bool { return s.versioned }) {
			return fmt.Errorf("expected no versions, which the model rw-register knows, found %.200v and the answer %.200v", op.Input, op.Output)
		}
		if !ok {
			return fmt.Errorf("expected a list of reads [:r key value] and writes [:w key value], found %.200v and the answer %.200v", op.Input, op.Output)
		}
		return nil
	},
	Step: func(store histories.Value, op Op) (histories.Value, bool) {
		held := map[histories.Value]histories.Value{}
		pairs, _ := store.Pairs()
		for _, p := range pairs {
			held[p.Key] = p.Value
		}
		steps, _ := txnSteps(op)
		for _, s := range steps {
			if s.write {
				held[s.key] = s.value
			} else if op.Known && !op.Output.IsNil() && held[s.key] != s.value {
				return store, false
			}
		}
		pairs = pairs[:0]
		for k, v := range held {
			if !v.IsNil() {
				pairs = append(pairs, histories.Pair{Key: k, Value: v})
			}
		}
		return histories.Map(pairs...), true
	},
}

// txnStep is a read or write of a txn.
type txnStep struct {
	write, versioned bool
	key, value       histories.Value
}

// txnSteps returns the steps of a txn: those of its result, if it returned one.
func txnSteps(op Op) (steps []txnStep, ok bool) {
	list := op.Output
	if list.IsNil() {
		list = op.Input
	}
	all, ok := list.Elements()
	for _, v := range all {
		step, _ := v.Elements()
		if len(step) != 3 && len(step) != 4 {
			return nil, false
		}
		name, _ := step[0].Name()
		if !slices.Contains([]string{"r", "read", "w", "write"}, name) {
			return nil, false
		}
		steps = append(steps, txnStep{name[0] == 'w', len(step) == 4, step[1], step[2]})
	}
	return steps, ok
}

var fencedLockModel = Definition[fencedLock]{
	Name:    "fenced-lock",
	Updates: []string{"acquire", "release"},
	Start: func(v histories.Value) (fencedLock, error) {
		if v.IsNil() {
			return fencedLock{last: math.MinInt64}, nil
		}
		if n, ok := v.AsInt(); ok {
			return fencedLock{last: n}, nil
		}
		return fencedLock{}, fmt.Errorf("expected the last token that was given, found %v", v)
	},
	Refuse: func(op Op) error {
		if _, ok := op.Output.AsInt(); op.F == "acquire" && op.Known && !ok {
			return fmt.Errorf("expected an acquire to return its token, an integer, found %v", op.Output)
		}
		return nil
	},
	Step: func(l fencedLock, op Op) (fencedLock, bool) {
		token, told := op.Output.AsInt()
		if op.F == "release" {
			if token, told = op.Input.AsInt(); !told {
				return l, true
			}
			return fencedLock{token, false}, token == l.last || l.guessed && token > l.last
		}
		if !told {
			return fencedLock{l.last + 1, true}, true
		}
		return fencedLock{token, false}, token > l.last
	},
}

// fencedLock is the last token, or the least that it can be if no client received it.
type fencedLock struct {
	last    int64
	guessed bool
}

var ackQueueModel = Definition[ackQueue]{
	Name:    "ack-queue",
	Updates: []string{"enqueue", "dequeue", "ack"},
	Start: func(v histories.Value) (q ackQueue, err error) {
		if !v.IsNil() && !v.EachElement(func(message histories.Value) { q, _ = q.count(message, 1, 0) }) {
			err = fmt.Errorf("expected a list of messages, found %v", v)
		}
		return q, err
	},
	Step: func(q ackQueue, op Op) (ackQueue, bool) {
		switch {
		case op.F == "enqueue":
			return q.count(op.Input, 1, 0)
		case op.F == "ack":
			if next, ok := q.count(op.Input, 0, -1); ok || q.lost == 0 {
				return next, ok
			}
			q.lost--
			return q.count(op.Input, -1, 0) // a client received it whose answer is unknown
		case !op.Known:
			q.lost++
			return q, true
		case op.Output.IsNil():
			return q.deliver(), q.fresh <= q.lost
		}
		if next, ok := q.count(op.Output, -1, 1); ok {
			return next, true
		}
		_, again := q.count(op.Output, 0, -1)
		return q, again
	},
}

// repeatedAcks returns the acks that change nothing: a message that was enqueued once and
// delivered several times may be acknowledged once for each delivery. The first ack to
// complete stands for all.
func repeatedAcks(h *histories.History, s *spec) (repeated []int32) {
	copies, deliveries := map[keyedDatum]int{}, map[keyedDatum]int{}
	for key := range int32(len(h.Keys)) {
		h.Data.Unpack(s.start(key)).EachElement(func(v histories.Value) { copies[keyedDatum{key, h.Data.Pack(v)}]++ })
	}
	acks := map[keyedDatum][]int32{}
	for i := range h.Operations {
		op := &h.Operations[i]
		switch message := (keyedDatum{op.Key, op.Argument}); {
		case op.F == histories.Enqueue && op.Outcome != histories.Failed:
			copies[message]++
		case op.Outcome != histories.Happened:
		case op.F == histories.Dequeue:
			deliveries[keyedDatum{op.Key, op.Result}]++
		default:
			acks[message] = append(acks[message], int32(i))
		}
	}
	for message, all := range acks {
		if copies[message] == 1 && len(all) <= deliveries[message] {
			slices.SortFunc(all, func(a, b int32) int { return cmp.Compare(h.Operations[a].Completed, h.Operations[b].Completed) })
			repeated = append(repeated, all[1:]...)
		}
	}
	return repeated
}

// ackQueue counts the messages not delivered yet, and for each value both these and the
// ones delivered but not acknowledged. Of the undelivered ones, up to lost may have been
// delivered to clients that never received them.
type ackQueue struct {
	messages    histories.Value // a map of lists of two numbers
	fresh, lost int64
}

// deliver counts all messages as delivered, to clients that never received them.
func (q ackQueue) deliver() ackQueue {
	if q.fresh == 0 {
		return q
	}
	pairs, _ := q.messages.Pairs()
	for i := range pairs {
		first, second, _ := pairs[i].Value.AsPair()
		a, _ := first.AsInt()
		b, _ := second.AsInt()
		pairs[i].Value = histories.List(histories.Int(0), histories.Int(a+b))
	}
	return ackQueue{histories.Map(pairs...), 0, q.lost - q.fresh}
}

// count adds to the numbers of a value, unless one would fall below 0.
func (q ackQueue) count(message histories.Value, fresh, delivered int64) (ackQueue, bool) {
	pairs, _ := q.messages.Pairs()
	at := slices.IndexFunc(pairs, func(p histories.Pair) bool { return p.Key == message })
	if at < 0 {
		at = len(pairs)
		pairs = append(pairs, histories.Pair{Key: message, Value: histories.List(histories.Int(0), histories.Int(0))})
	}
	first, second, _ := pairs[at].Value.AsPair()
	a, _ := first.AsInt()
	b, _ := second.AsInt()
	if a, b = a+fresh, b+delivered; a < 0 || b < 0 {
		return q, false
	}
	if pairs[at].Value = histories.List(histories.Int(a), histories.Int(b)); a+b == 0 {
		pairs = slices.Delete(pairs, at, at+1)
	}
	q.messages = histories.Map(pairs...)
	q.fresh += fresh
	return q, true
}
