package prooftest

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
)

// A machine returns the states that an operation can leave: none if it does not fit. Its result counts only if isAnswered.
type machine func(state value, op *operation, isAnswered bool) []value

var machines = map[checker.Model]machine{
	checker.Set: stepSet, checker.Counter: stepCounter, checker.Bank: stepBank, checker.KeyValue: stepKeyValue,
	checker.Mutex: stepMutex, checker.FencedLock: stepFencedLock, checker.UniqueIDs: stepIDs,
	checker.Registers: stepRegisters, checker.AckQueue: stepAckQueue,
	checker.Queue: queueMachine("queue"), checker.UnorderedQueue: queueMachine("unordered-queue"),
	checker.PriorityQueue: queueMachine("priority-queue"), checker.Stack: queueMachine("stack"),
}

func onlyIf(fits bool, state value) []value {
	if fits {
		return []value{state}
	}
	return nil
}

func sum(all []value) (total int64) {
	for _, v := range all {
		total += integer(v)
	}
	return total
}

func stepSet(state value, op *operation, _ bool) []value {
	if op.isRead() {
		return onlyIf(histories.Set(elements(op.result)...) == histories.Set(elements(state)...), state)
	}
	return []value{histories.Set(append(elements(state), op.argument)...)}
}

func stepCounter(state value, op *operation, _ bool) []value {
	if op.isRead() {
		return onlyIf(integer(op.result) == integer(state), state)
	}
	return []value{histories.Int(integer(state) + integer(op.argument))}
}

func stepBank(state value, op *operation, _ bool) []value {
	if op.isRead() {
		return onlyIf(op.result == state, state)
	}
	accounts, _ := state.Pairs()
	from, to := &accounts[integer(field(op.argument, "from"))], &accounts[integer(field(op.argument, "to"))]
	amount := integer(field(op.argument, "amount"))
	from.Value = histories.Int(integer(from.Value) - amount)
	isCovered := integer(from.Value) >= 0 || from == to
	to.Value = histories.Int(integer(to.Value) + amount)
	return onlyIf(isCovered, histories.Map(accounts...))
}

func stepKeyValue(state value, op *operation, _ bool) []value {
	switch op.function {
	case "read":
		return onlyIf(op.result == state, state)
	case "cas":
		return onlyIf(op.argument == state, op.result)
	case "append":
		if tail, isText := op.argument.AsString(); isText {
			head, _ := state.AsString()
			return []value{histories.String(head + tail)}
		}
		return []value{histories.List(append(elements(state), op.argument)...)}
	}
	return []value{op.argument}
}

func stepMutex(state value, op *operation, _ bool) []value {
	isHeld, _ := state.AsBool()
	return onlyIf(isHeld == (op.function == "release"), histories.Bool(!isHeld))
}

// stepFencedLock uses every token that a client got, since no witness can show that one was never handed out.
func stepFencedLock(state value, op *operation, _ bool) (next []value) {
	const lowestToken, highestToken = -5, 30
	if op.function == "release" {
		return onlyIf(op.argument.IsNil() || op.argument == state, state)
	}
	for token := int64(lowestToken); token <= highestToken; token++ {
		if (state.IsNil() || token > integer(state)) && (!op.happened() || token == integer(op.result)) {
			next = append(next, histories.Int(token))
		}
	}
	return next
}

func stepIDs(state value, op *operation, isAnswered bool) []value {
	return onlyIf(isAnswered && !has(state, op.result), histories.Set(append(elements(state), op.result)...))
}

// stepRegisters has the keys 0 and 1.
func stepRegisters(state value, op *operation, isAnswered bool) []value {
	cells := make([]value, 2)
	copy(cells, elements(state))
	for _, s := range op.steps {
		if s.changes {
			cells[integer(s.key)] = s.value
		} else if isAnswered && cells[integer(s.key)] != s.value {
			return nil
		}
	}
	return []value{histories.List(cells...)}
}

// stepAckQueue keeps a message as a negative number once it was delivered.
func stepAckQueue(state value, op *operation, isAnswered bool) (next []value) {
	messages := elements(state)
	if op.function == "enqueue" {
		return []value{histories.List(append(messages, op.argument)...)}
	}
	if op.function == "dequeue" && isAnswered && op.result.IsNil() {
		return onlyIf(every(messages, func(m value) bool { return integer(m) < 0 }), state)
	}
	for n, m := range messages {
		rest := slices.Delete(slices.Clone(messages), n, n+1)
		id := max(integer(m), -integer(m))
		if op.function == "ack" && integer(m) == -integer(op.argument) {
			next = append(next, histories.List(rest...))
		}
		if op.function == "dequeue" && (!op.happened() || id == integer(op.result)) {
			next = append(next, histories.List(slices.Insert(rest, n, histories.Int(-id))...))
		}
	}
	return next
}

// queueMachine uses the result of every dequeue, since no witness can show that nobody took an element.
func queueMachine(model string) machine {
	return func(state value, op *operation, _ bool) (next []value) {
		queue := elements(state)
		if op.function == "enqueue" {
			return []value{histories.List(append(queue, op.argument)...)}
		}
		if len(queue) == 0 {
			return onlyIf(op.result.IsNil(), state)
		}
		for _, n := range reference.Takes(model, queue) {
			if !op.happened() || queue[n] == op.result {
				next = append(next, histories.List(slices.Delete(slices.Clone(queue), n, n+1)...))
			}
		}
		return next
	}
}
