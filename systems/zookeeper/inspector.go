package zookeeper

import (
	"context"
	"slices"
)

// Inspector asks single servers of an ensemble that somebody else runs.
type Inspector struct {
	addresses   []string
	access      login
	root        string
	quietLeader string
}

// Inspect returns an Inspector for the Addresses of the system, once a server lets clients in.
func (s *System) Inspect(ctx context.Context) (*Inspector, error) {
	r, err := s.connect(ctx)
	if err != nil {
		return nil, err
	}
	return &Inspector{addresses: r.Nodes(), access: r.access, root: r.path, quietLeader: r.quietLeader}, nil
}

// QuietLeader returns the address of a leader with leaderServes=no, which Servers leaves out, or "".
func (i *Inspector) QuietLeader() string { return i.quietLeader }

// Servers returns the client addresses.
func (i *Inspector) Servers() []string { return slices.Clone(i.addresses) }

// Root returns the path that followed the last address, or "".
func (i *Inspector) Root() string { return i.root }

// Send sends a four letter word to a server, and returns its answer.
func (i *Inspector) Send(ctx context.Context, server, word string) (string, error) {
	return fourLetterWord(ctx, i.access.Credentials, server, word)
}

// Open returns a session with one server, which can read znodes of any size.
func (i *Inspector) Open(ctx context.Context, server string) (*Session, error) {
	s := newSession([]string{server}, i.access)
	s.answerLimit = 0
	if err := s.connect(DefaultSession, nil); err != nil {
		return nil, err
	}
	if err := s.ready(ctx); err != nil {
		_ = s.Close()
		return nil, err
	}
	return s, nil
}
