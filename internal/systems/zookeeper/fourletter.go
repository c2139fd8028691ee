package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// The modes that a server reports in its answer to srvr.
const (
	ModeLeader     = "leader"
	ModeFollower   = "follower"
	ModeObserver   = "observer"
	ModeStandalone = "standalone"
)

// askTimeout limits one request to one server nearby.
const askTimeout = 500 * time.Millisecond

// answerLimit limits how much is read of an answer; srvr needs a few hundred bytes.
const answerLimit = 64 << 10

// The answer to mntr grows by some hundred bytes with each znode at the top. If we hang up before its end, the
// server logs a stack for each piece that it cannot send.
const (
	mntrLimit   = 256 << 20
	mntrTimeout = 10 * time.Second
)

// ErrNotServing is the answer of a server that runs and has no leader, or that leads with leaderServes=no.
var ErrNotServing = errors.New("the server runs but is not serving: it has no leader, or it leads with leaderServes=no, which works only with --on connect")

// errNotAllowed is the answer of a server that does not report its status.
var errNotAllowed = errors.New("the server does not allow the command srvr: want 4lw.commands.whitelist=srvr in its configuration")

// Status is what a server reports about itself.
type Status struct {
	// Mode is one of the Mode constants.
	Mode string
	// Zxid is the newest transaction the server has applied; its upper 32
	// bits are the epoch of the leader that proposed it.
	Zxid uint64
	// Version is the server's version, such as "3.8.0".
	Version string
}

// Leads reports whether the server believes that it is the one that orders writes.
func (s Status) Leads() bool { return s.Mode == ModeLeader || s.Mode == ModeStandalone }

// Ask asks the server whose client address is addr for its status. It returns
// ErrNotServing if the server has no leader, and gives up after half a second or when
// ctx is over.
func Ask(ctx context.Context, addr string) (Status, error) { return ask(ctx, nil, addr) }

// AskWithin is like Ask with another limit, for a server that is far away.
func AskWithin(ctx context.Context, addr string, limit time.Duration) (Status, error) {
	answer, err := sendWord(ctx, nil, addr, "srvr", limit)
	if err != nil {
		return Status{}, err
	}
	return parseStatus(answer)
}

func ask(ctx context.Context, access *systems.Credentials, addr string) (Status, error) {
	answer, err := fourLetterWord(ctx, access, addr, "srvr")
	if err != nil {
		return Status{}, err
	}
	return parseStatus(answer)
}

// fourLetterWord sends a command word and reads the answer until the server closes
// the connection.
func fourLetterWord(ctx context.Context, access *systems.Credentials, addr, word string) (string, error) {
	return sendWord(ctx, access, addr, word, wordTimeout(access, word))
}

// wordTimeout returns how long to wait for the answer to a command word.
func wordTimeout(access *systems.Credentials, word string) time.Duration {
	if word == "mntr" {
		return mntrTimeout
	}
	timeout := askTimeout
	if access != nil && access.TLS != nil {
		timeout *= 4 // a server's first handshake is slow
	}
	return access.Patience(timeout)
}

func sendWord(ctx context.Context, access *systems.Credentials, addr, word string, limit time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return exchangeWord(ctx, access, addr, word, limit)
}

// exchangeWord waits for the answer until ctx is over.
func exchangeWord(ctx context.Context, access *systems.Credentials, addr, word string, dialTimeout time.Duration) (string, error) {
	began := time.Now()
	dialing, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := access.Dial(dialing, "tcp", addr)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.SetDeadline(time.Unix(1, 0)) })()
	if _, err := io.WriteString(conn, word); err != nil {
		return "", fmt.Errorf("%s to %s: %w", word, addr, err)
	}
	longest := int64(answerLimit)
	if word == "mntr" {
		longest = mntrLimit
	}
	answer, err := io.ReadAll(io.LimitReader(conn, longest))
	switch {
	case ctx.Err() != nil:
		return "", fmt.Errorf("%s to %s: no answer in time: %w", word, addr, ctx.Err())
	case err != nil:
		return "", fmt.Errorf("%s to %s: %w", word, addr, access.Explain(err))
	case len(answer) == 0:
		return "", fmt.Errorf("%s to %s: the server closed the connection without an answer: %w", word, addr, access.Explain(io.EOF))
	}
	if word != "mntr" {
		access.Answered(addr, time.Since(began))
	}
	return string(answer), nil
}

// parseStatus parses the answer to srvr of servers from 3.4 on.
func parseStatus(answer string) (Status, error) {
	if strings.Contains(answer, "not currently serving requests") {
		return Status{}, ErrNotServing
	}
	if strings.Contains(answer, "not in the whitelist") {
		return Status{}, errNotAllowed
	}
	s, err := fourletter.Parse(answer)
	if err != nil {
		return Status{}, fmt.Errorf("answer to srvr: %w", err)
	}
	if s.Mode == "" {
		return Status{}, fmt.Errorf("answer to srvr has no line \"Mode: …\"; it begins %.60q", answer)
	}
	return Status{Mode: s.Mode, Zxid: uint64(max(s.Zxid, 0)), Version: s.Version}, nil
}
