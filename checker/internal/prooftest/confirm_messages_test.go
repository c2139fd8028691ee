package prooftest

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

var ofMessageLogs = []confirmer{
	claim("inconsistent-offsets", "", messagePair(func(_ *proof, a, b step) bool { return !a.changes && !b.changes && a.collides(b) })),
	claim("offset-reused", "", messagePair(func(p *proof, a, b step) bool {
		return a.changes && !a.op.failed() && a.collides(b) && strings.Count(p.Text, fmt.Sprint("at offset ", a.version)) == 2
	})),
	claim("unsent", "which no client had sent", message(func(p *proof, poll step) bool {
		return !poll.changes && len(p.stepsThatWrite(poll.key, poll.value)) == 0
	})),
	claim("unsent", "and only later", messagePair(func(_ *proof, poll, send step) bool {
		return send.changes && poll.sees(send) && poll.op.precedes(send.op)
	})),
	claim("lost-write", "", messagePair(func(p *proof, send, poll step) bool {
		return send.isAcknowledged() && !p.wasPolled(send) && !poll.changes && p.isAtOrPast(poll, send)
	})),
	claim("partial-write", "", messagePair(func(p *proof, send, other step) bool {
		isPartlyPolled := somePair(p.messages(), send.op.writes(), step.sees)
		isAtomic := send.op.function != "batch"
		return send.changes && isAtomic && send.op.isUnknown() && isPartlyPolled && !p.wasPolled(send) && p.isAtOrPast(other, send)
	})),
	claim("unseen", "", message(func(p *proof, send step) bool {
		return send.isAcknowledged() && !some(allSteps(p.all), func(poll step) bool { return poll.sees(send) && poll.op.happened() })
	})),
	claim("duplicate", "", messagePair(func(p *proof, a, b step) bool {
		return a.value == b.value && a.standsBefore(b) && p.says("at offset %d", a.version) && p.says("at offset %d", b.version)
	})),
	claim("poll-skip int-poll-skip", "and next", messagePair(func(p *proof, a, b step) bool {
		isSkipped := func(m step) bool { return a.standsBefore(m) && m.standsBefore(b) }
		return p.areInTurn(a, b) && p.says("polled %v and next %v", a, b) && some(p.messages(), isSkipped)
	})),
	claim("poll-skip", "went to the beginning", messagePair(func(p *proof, skipped, poll step) bool {
		isSeek := func(op *operation) bool { return op.function == "assign" && op.precedesAtClient(poll.op) }
		return skipped.standsBefore(poll) && p.says("and polled %v", poll) && some(p.all, isSeek)
	})),
	claim("nonmonotonic-poll int-nonmonotonic-poll", "", messagePair(func(p *proof, a, b step) bool {
		isRepeat := some(allSteps(p.all), func(poll step) bool { return poll.sees(b) && poll.isEarlierAtClient(b) })
		isBack := a.value == b.value || b.standsBefore(a) || b.collides(a)
		return p.areInTurn(a, b) && p.says("polled %v and after it %v", a, b) && isBack && (isRepeat || !p.says("again"))
	})),
	claim("nonmonotonic-send int-nonmonotonic-send", "", messagePair(func(p *proof, a, b step) bool {
		isShown := p.showsOffsets(b, a, step.standsBefore)
		if p.says("the same offset") {
			isShown = p.showsOffsets(b, a, step.collides)
		}
		return a.changes && p.areInTurn(a, b) && p.says("sent %v and after it %v", a, b) && isShown
	})),
	claim("reordered-send", "", messagePair(func(p *proof, a, b step) bool {
		return a.isAcknowledged() && b.changes && a.op.precedes(b.op) && p.showsOffsets(b, a, step.standsBefore) && p.says("yet %v at", b.value)
	})),
	claim("aborted-read", "", messagePair(func(_ *proof, send, poll step) bool { return send.changes && send.op.failed() && poll.sees(send) })),
	claim("precommitted-read", "", messagePair(func(_ *proof, send, poll step) bool { return send.changes && send.op == poll.op && poll.sees(send) })),
	claim("read-cycle", "", confirmCycleOfPolls),
}

// messagesOfRow returns the steps that a row of a witness may stand for.
func messagesOfRow(row checker.Witness, op *operation) []step {
	return filter(onKey(op.steps, row.Key), func(s step) bool {
		return s.changes == (row.F == "send") && s.value == row.Value && s.version == versionOf(row)
	})
}

func (p *proof) messages() (all []step) {
	for n, row := range p.Witness {
		all = append(all, messagesOfRow(row, p.shown[n])...)
	}
	return all
}

func message(holds func(*proof, step) bool) func(*proof) bool {
	return func(p *proof) bool { return some(onKey(p.messages(), p.Key), func(s step) bool { return holds(p, s) }) }
}

func messagePair(holds func(p *proof, a, b step) bool) func(*proof) bool {
	return func(p *proof) bool {
		all := onKey(p.messages(), p.Key)
		return somePair(all, all, func(a, b step) bool { return a != b && holds(p, a, b) })
	}
}

// String names a message as the sentences do.
func (s step) String() string {
	if s.version == noVersion {
		return s.value.String()
	}
	return fmt.Sprintf("%v at offset %d", s.value, s.version)
}

func (s step) standsBefore(other step) bool {
	return s.key == other.key && s.version != noVersion && s.version < other.version
}

func (s step) collides(other step) bool {
	return s.key == other.key && s.version != noVersion && s.version == other.version && s.value != other.value
}

func (s step) isAcknowledged() bool {
	return s.changes && (s.op.happened() || (s.op.function == "batch" && s.op.isUnknown() && s.version != noVersion))
}

func (s step) isEarlierAtClient(later step) bool {
	return s.op.precedesAtClient(later.op) || (s.op == later.op && s.place < later.place)
}

// areInTurn reports whether a client sent or polled one message of a log right after another.
func (p *proof) areInTurn(a, b step) bool {
	isBetween := func(s step) bool {
		return s.key == a.key && s.changes == a.changes && s.op.happened() && a.isEarlierAtClient(s) && s.isEarlierAtClient(b)
	}
	isInternal := strings.HasPrefix(string(p.Kind), "int-")
	return a.changes == b.changes && a.isEarlierAtClient(b) && (a.op == b.op) == isInternal && !some(allSteps(p.all), isBetween)
}

func (p *proof) wasPolled(send step) bool {
	return some(allSteps(p.all), func(poll step) bool { return poll.sees(send) })
}

// showsOffsets reports whether the witness has offsets of two messages that are in some relation.
func (p *proof) showsOffsets(a, b step, holds func(a, b step) bool) bool {
	return somePair(p.messages(), p.messages(), func(x, y step) bool { return x.value == a.value && y.value == b.value && holds(x, y) })
}

// isAtOrPast reports whether the witness shows that a message has the place of one that was sent, or a later one.
func (p *proof) isAtOrPast(other, send step) bool {
	return send.standsBefore(other) || send.collides(other) || somePair(p.messages(), p.messages(), func(stored, later step) bool {
		isStored := stored == send || some(send.op.writes(), stored.sees)
		return isStored && later.changes && other.sees(later) && stored.op.precedes(later.op)
	})
}

func confirmCycleOfPolls(p *proof) bool {
	for n, link := range p.Cycle {
		send := messagesOfRow(p.Witness[link.From], p.shown[link.From])[0]
		poll := messagesOfRow(p.Witness[link.To], p.shown[link.To])[0]
		text := fmt.Sprintf("event %d sent %v to log %v, which that of event %d polled", send.op.Invoked, send.value, send.key, poll.op.Invoked)
		if !send.changes || !poll.sees(send) || !strings.Contains(link.Text, text) || poll.op != p.shown[p.Cycle[(n+1)%len(p.Cycle)].From] {
			return false
		}
	}
	return len(p.Cycle) > 1
}
