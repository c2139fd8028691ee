package order

import (
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Guarantee is a session guarantee, with the name of its level.
type Guarantee string

const (
	monotonicReads    Guarantee = "monotonic-reads"
	readYourWrites    Guarantee = "read-your-writes"
	monotonicWrites   Guarantee = "monotonic-writes"
	writesFollowReads Guarantee = "writes-follow-reads"
)

// SessionFlaw is a broken session guarantee: an operation and the later one of the same
// client that contradicts it.
type SessionFlaw struct {
	Level         Guarantee
	First, Second int32
	// Proof has the operations that show which of the two has the newer state. It is nil if the order of the writes does.
	Proof []int32
}

// Sessions holds the answers for the four guarantees of Terry et al.
// (1994), each for one client and one key at a time.
type Sessions struct {
	Answers map[Guarantee]linear.Answer
	Flaws   []SessionFlaw
}

// sessionLevels are the four guarantees.
var sessionLevels = []Guarantee{monotonicReads, readYourWrites, monotonicWrites, writesFollowReads}

// CheckSessions combines the results for the guarantees from every key.
func CheckSessions(res *Result) Sessions {
	s := Sessions{Answers: map[Guarantee]linear.Answer{}}
	for _, l := range sessionLevels {
		s.Answers[l] = linear.Holds
	}
	for _, reg := range res.Registers {
		if reg = reg.byRules(); reg == nil {
			continue
		}
		for _, l := range reg.sessions.open {
			if s.Answers[l] == linear.Holds {
				s.Answers[l] = linear.Undecided
			}
		}
		for _, f := range reg.sessions.flaws {
			s.Answers[f.Level] = linear.Violated
		}
		s.Flaws = append(s.Flaws, reg.sessions.flaws...)
	}
	return s
}

// keySessions is the result for one key: the guarantees broken on it, and the guarantees left undecided.
type keySessions struct {
	flaws []SessionFlaw
	open  []Guarantee
}

// clientProgress is what a client has done to a key so far: the operations that
// reached the newest states.
type clientProgress struct{ read, write int32 }

// sessionsOnKey checks the guarantees on a key whose order of writes is known. If that
// order was chosen among several, an apparent violation may be due to the choice, so an
// inversion counts only if the order of the two states is certain.
func (r *resolver) sessionsOnKey(reg *registerOrder) keySessions {
	if reg.Undecided != "" {
		return keySessions{open: sessionLevels}
	}
	var out keySessions
	clients := make(map[int32]*clientProgress)
	for i, op := range r.view.onKey(reg.key) {
		if r.stateOf[i] == noState || op.Outcome != histories.Happened {
			continue
		}
		c := clients[op.Process]
		if c == nil {
			c = &clientProgress{noOp, noOp}
			clients[op.Process] = c
		}
		if op.F == histories.Read {
			r.checkSessionOrder(reg, &out, monotonicReads, c.read, i)
			r.checkSessionOrder(reg, &out, readYourWrites, c.write, i)
			c.read = r.newerOperation(c.read, i)
		} else {
			r.checkSessionOrder(reg, &out, writesFollowReads, c.read, i)
			r.checkSessionOrder(reg, &out, monotonicWrites, c.write, i)
			c.write = r.newerOperation(c.write, i)
		}
	}
	if reg.unplaced != "" {
		out.open = append(out.open, monotonicReads, readYourWrites, writesFollowReads)
	}
	return out
}

// checkSessionOrder checks that a client's operation is not older than an earlier one.
func (r *resolver) checkSessionOrder(reg *registerOrder, out *keySessions, l Guarantee, first, second int32) {
	if first == noOp || r.stateOf[first] <= r.stateOf[second] {
		return
	}
	if reg.chosen && !reg.relation.certainlyBefore(r.stateOf[second], r.stateOf[first]) {
		out.open = append(out.open, l)
		return
	}
	out.flaws = append(out.flaws, SessionFlaw{Level: l, First: first, Second: second})
}

// newerOperation returns the operation of the two that reached the newer state.
func (r *resolver) newerOperation(a, b int32) int32 {
	if a == noOp || r.stateOf[b] >= r.stateOf[a] {
		return b
	}
	return a
}
