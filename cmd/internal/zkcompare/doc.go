// Package zkcompare finds out whether the servers of a live ZooKeeper ensemble hold the same data. It only reads.
//
// Servers that have applied the same transactions must hold the same data. So they are compared only at equal
// zxids, or on znodes that did not change while each caught up with the others. A server that is merely behind
// never differs.
//
// A Watch compares roles and summaries all the time: the digests and the numbers of znodes that the servers report. On
// request it also walks through a subtree, which names the znodes that differ.
package zkcompare

import (
	"context"
	"fmt"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
)

// Ensemble is how the servers are reached.
type Ensemble struct {
	Servers []string
	// QuietLeader is a further server that leads and serves no clients, or "". It is asked only for its role.
	QuietLeader string
	// Send returns a server's answer to a four letter word.
	Send func(ctx context.Context, server, word string) (string, error)
	// Open returns a session with one server.
	Open func(ctx context.Context, server string) (Session, error)
}

// Session reads znodes. Close ends the calls that wait.
type Session interface {
	Get(path string) ([]byte, *zk.Stat, error)
	Children(path string) ([]string, *zk.Stat, error)
	Close() error
}

// fetchStatus returns a server's answer to srvr.
func (e Ensemble) fetchStatus(ctx context.Context, server string) (fourletter.Status, error) {
	answer, err := e.Send(ctx, server, "srvr")
	if err != nil {
		return fourletter.Status{}, err
	}
	s, err := fourletter.Parse(answer)
	if err == nil && (s.Zxid == fourletter.Unknown || s.Znodes == fourletter.Unknown) {
		err = fmt.Errorf("%s answers srvr with %.60q", server, answer)
	}
	return s, err
}
