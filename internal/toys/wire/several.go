package wire

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Several is a client's request about several partitions or values, as one request for
// each. Only machines of ForClients support it.
type Several struct {
	Requests []node.Message
	// Wait is how long to wait for values if all fetches return none.
	Wait time.Duration
}

// SeveralAnswers are the answers to Several, in the same order.
type SeveralAnswers struct {
	Answers []node.Message
}

// ForClients adds support for Several to a machine.
func ForClients(boot node.New) node.New {
	return func(env node.Env) node.Machine { return &forClients{Machine: boot(env), env: env} }
}

// forClients is a machine that passes the parts of Several to the one inside it.
type forClients struct {
	node.Machine
	env node.Env
}

// pollInterval is how often a waiting fetch looks for values, and maxWait how long it may
// wait.
const (
	pollInterval = 20 * time.Millisecond
	maxWait      = 30 * time.Second
)

func (m *forClients) Receive(from node.ID, request node.Message, reply func(node.Message)) {
	s, ok := request.(*Several)
	if !ok {
		m.Machine.Receive(from, request, reply)
		return
	}
	if reply == nil {
		reply = func(node.Message) {}
	}
	m.ask(from, s, m.env.Now()+min(s.Wait, maxWait), reply)
}

// ask passes all requests to the machine, and replies when all are answered. If they are
// fetches that found nothing, it repeats them until the deadline.
func (m *forClients) ask(from node.ID, s *Several, deadline time.Duration, reply func(node.Message)) {
	all := &SeveralAnswers{Answers: make([]node.Message, len(s.Requests))}
	open := len(s.Requests)
	done := func() {
		if m.env.Now() < deadline && nothing(all) {
			m.env.After(pollInterval, func() { m.ask(from, s, deadline, reply) })
			return
		}
		reply(all)
	}
	if open == 0 {
		done()
		return
	}
	for i, r := range s.Requests {
		m.Machine.Receive(from, r, func(a node.Message) {
			all.Answers[i] = a
			if open--; open == 0 {
				done()
			}
		})
	}
}

// nothing reports whether all answers are those of fetches that found nothing.
func nothing(all *SeveralAnswers) bool {
	for _, a := range all.Answers {
		if f, ok := a.(*protocol.FetchResponse); !ok || f.Error != protocol.None || len(f.Values) > 0 {
			return false
		}
	}
	return true
}
