package zookeeper

import (
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
)

// Inspector queries individual servers of an ensemble that the user runs. "stalemate watch" and the
// comparison of Kafka's metadata use it to read what each server holds.
type Inspector struct {
	addresses   []string
	access      login
	root        string
	quietLeader string
	gate        *inflight.Gate
}

// Inspect returns an Inspector for s.Addresses, once one of the servers accepts a client. All its requests
// go through a gate.
func (s *System) Inspect(ctx context.Context, gate *inflight.Gate) (*Inspector, error) {
	r, err := s.connect(ctx)
	if err != nil {
		return nil, err
	}
	return &Inspector{addresses: r.Nodes(), access: r.access, root: r.path, quietLeader: r.quietLeader, gate: gate}, nil
}

// QuietLeader returns the address of a leader that serves no clients because of leaderServes=no, or
// "" if there is none. Servers leaves that address out.
func (i *Inspector) QuietLeader() string { return i.quietLeader }

// RefusesPassword reports whether ZooKeeper has refused the password for SASL, but lets clients in without it.
func (i *Inspector) RefusesPassword() bool { return i.access.refusesPassword }

// Servers returns the addresses at which the servers accept clients.
func (i *Inspector) Servers() []string { return slices.Clone(i.addresses) }

// Root returns the chroot path after the last address, such as /kafka in "zk1:2181,zk2:2181/kafka",
// or "".
func (i *Inspector) Root() string { return i.root }

// Send sends a four-letter command such as srvr to a server, and returns the response.
func (i *Inspector) Send(ctx context.Context, server, word string) (string, error) {
	access := i.access.Credentials
	request := inflight.Request{Node: server, Kind: word, Name: "the command " + word, Timeout: wordTimeout(access, word)}
	answer, err := inflight.Send(ctx, i.gate, request, func(ctx context.Context) (string, error) {
		return exchangeWord(ctx, access, server, word, request.Timeout)
	})
	if inflight.IsUnanswered(err) {
		err = fmt.Errorf("%s to %s: %w", word, server, err)
	}
	return answer, err
}

// Open opens a session with one server. The session can read znodes of any size.
func (i *Inspector) Open(ctx context.Context, server string) (*ReadSession, error) {
	s := newSession([]string{server}, i.access)
	s.answerLimit = 0 // no limit on the size of a response
	if err := s.connect(DefaultSession, nil); err != nil {
		return nil, err
	}
	if err := s.ready(ctx); err != nil {
		_ = s.Close()
		return nil, err
	}
	s.hosts.failsQueued.Store(true)
	return newReadSession(s, server, i.gate), nil
}
