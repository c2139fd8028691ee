package prooftest

import "slices"

var ofMessageQueues = []confirmer{
	claim("unsent", "which nobody had put in", func(p *proof) bool {
		return some(taken(p.shown[0]), func(m value) bool { return len(p.enqueuesOf(m)) == 0 })
	}),
	claim("unsent", "and only later", func(p *proof) bool {
		return p.showsPair(func(take, put *operation) bool {
			return delivers(take, put) && every(p.enqueuesOf(put.argument), take.precedes)
		})
	}),
	claim("duplicate", "", func(p *proof) bool {
		return some(p.shown, func(take *operation) bool {
			return some(taken(take), func(m value) bool { return deliveries(p.shown, m) > 1 && p.isSurplus(take, m) })
		})
	}),
	claim("aborted-read", "", func(p *proof) bool {
		return p.showsPair(func(take, put *operation) bool {
			return put.failed() && delivers(take, put) && p.isSurplus(take, put.argument)
		})
	}),
	claim("lost-write unseen", "nobody took it|no consumer had returned it", func(p *proof) bool {
		return p.shown[0].function == "enqueue" && p.shown[0].happened() && deliveries(p.all, p.shown[0].argument) == 0
	}),
	claim("unseen", "may have gone to", func(p *proof) bool {
		return p.showsPair(func(put, empty *operation) bool {
			mayHaveTaken := func(op *operation) bool { return op.function != "enqueue" && op.isUnknown() && !empty.precedes(op) }
			isEmpty := empty.happened() && (empty.function == "drain" || (empty.function == "dequeue" && empty.result.IsNil()))
			return put.function == "enqueue" && put.precedes(empty) && isEmpty && some(p.shown, mayHaveTaken)
		})
	}),
	claim("lost-write unseen", "no delivery", func(p *proof) bool {
		m := p.shown[0].argument
		puts := filter(p.enqueuesOf(m), (*operation).happened)
		return some(puts, func(first *operation) bool {
			later := filter(puts, func(op *operation) bool { return op.Invoked >= first.Invoked })
			inTime := filter(p.all, func(op *operation) bool { return !op.precedes(first) })
			return slices.Contains(later, p.shown[0]) && deliveries(inTime, m) < len(later)
		})
	}),
	claim("lost-write", "", pair(func(put, empty *operation) bool {
		return put.precedes(empty) && empty.happened() && (empty.function == "drain" || (empty.function == "dequeue" && empty.result.IsNil()))
	})),
	claim("overtaken", "", func(p *proof) bool {
		named := p.named()
		late, early := named[0], named[1]
		return early.precedes(late) && p.showsPair(func(a, b *operation) bool { return a.precedes(b) && delivers(late, a) && delivers(early, b) })
	}),
}

// taken returns the messages that a dequeue or a drain returned.
func taken(op *operation) []value {
	if op.function == "enqueue" || !op.happened() {
		return nil
	}
	return step{value: op.result}.seen()
}

func delivers(take, put *operation) bool {
	return put.function == "enqueue" && slices.Contains(taken(take), put.argument)
}

func deliveries(ops []*operation, message value) (count int) {
	for _, op := range ops {
		count += len(filter(taken(op), func(m value) bool { return m == message }))
	}
	return count
}

func (p *proof) enqueuesOf(message value) []*operation {
	return filter(p.all, func(op *operation) bool { return op.function == "enqueue" && op.argument == message })
}

// isSurplus reports whether, by the end of an operation, a message had left more often than it can have entered.
func (p *proof) isSurplus(take *operation, message value) bool {
	ended := filter(p.all, func(op *operation) bool { return op.Completed <= take.Completed })
	return deliveries(ended, message) > len(filter(p.enqueuesOf(message), func(put *operation) bool { return !isFailedOrLate(take, put) }))
}
