package kafkacompare

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// DefaultZnodeRate is the usual Options.ZnodeRate.
const DefaultZnodeRate = 5000

const (
	// connectTimeout limits the wait for a session. A ZooKeeper that is down must not hold up the other copies.
	connectTimeout = 5 * time.Second
	// znodeTimeout limits one request. The library would wait for minutes if a server accepts a connection and never answers.
	znodeTimeout = 15 * time.Second
	// maxOpenRequests is how many requests to ZooKeeper may be unanswered, so that a distant server can be read at the
	// full rate.
	maxOpenRequests = 32
	// minPause is the shortest pause of the rate limit. Timers are too coarse to pause before every request.
	minPause = 10 * time.Millisecond
)

// Ensemble opens sessions with the servers of ZooKeeper.
type Ensemble[S Session] interface {
	Servers() []string
	Open(ctx context.Context, server string) (S, error)
}

// ConnectTo returns a function for Options.ConnectZooKeeper. It calls find until that has succeeded once, and then opens
// a session with any server. Each server gets a share of the time, because the library would wait for the first one even
// if that hangs.
func ConnectTo[S Session, E Ensemble[S]](find func(context.Context) (E, error)) func(context.Context) (Session, error) {
	var ensemble Ensemble[S]
	return func(ctx context.Context) (session Session, err error) {
		if ensemble == nil {
			found, err := find(ctx)
			if err != nil {
				return nil, err
			}
			ensemble = found
		}
		err = systems.OnAny(ctx, ensemble.Servers(), func(ctx context.Context, server string) error {
			opened, err := ensemble.Open(ctx, server)
			if err == nil {
				session = opened
			}
			return err
		})
		return session, err
	}
}

// zooKeeperReader keeps one session with ZooKeeper, and replaces it after an error.
type zooKeeperReader struct {
	options Options
	session Session
}

// read returns what ZooKeeper has within a scope.
func (r *zooKeeperReader) read(ctx context.Context, within passScope) (*zooKeeperState, error) {
	if r.session == nil {
		connecting, cancel := context.WithTimeout(ctx, connectTimeout)
		defer cancel()
		session, err := r.options.ConnectZooKeeper(connecting)
		if err != nil {
			return nil, err
		}
		r.session = session
	}
	// The library's requests take no context, but they end when their session is closed.
	session := r.session
	stop := context.AfterFunc(ctx, func() { _ = session.Close() })
	defer stop()
	tree := &znodeTree{session: session, chroot: r.options.Chroot, requestInterval: time.Duration(float64(time.Second) / r.options.ZnodeRate)}
	state, err := readKafkaZnodes(ctx, tree, r.options, within)
	if err != nil {
		r.close()
	}
	return state, err
}

func (r *zooKeeperReader) close() {
	if r.session != nil {
		_ = r.session.Close() // the session owns no znodes
		r.session = nil
	}
}

// znodeTree reads the znodes below a chroot at a limited rate. It may be used concurrently.
type znodeTree struct {
	session         Session
	chroot          string
	requestInterval time.Duration // between two requests, on average

	mu          sync.Mutex
	nextRequest time.Time
}

func (t *znodeTree) waitForTurn(ctx context.Context) error {
	t.mu.Lock()
	now := time.Now()
	if t.nextRequest.Before(now) {
		t.nextRequest = now
	}
	wait := t.nextRequest.Sub(now)
	t.nextRequest = t.nextRequest.Add(t.requestInterval)
	t.mu.Unlock()
	if wait >= minPause {
		sleep.For(ctx, wait)
	}
	return ctx.Err()
}

// closeAfterTimeout ends the session, and with it all open requests, unless the timer is stopped in time.
func (t *znodeTree) closeAfterTimeout() *time.Timer {
	return time.AfterFunc(znodeTimeout, func() { _ = t.session.Close() })
}

// syncWithLeader waits until the server has all that its leader had committed. A follower may be behind otherwise.
func (t *znodeTree) syncWithLeader() error {
	defer t.closeAfterTimeout().Stop()
	_, err := t.session.Sync("/")
	return err
}

// wrapError adds the path to an error. It keeps zk.ErrNoAuth for callers that can do without the znode.
func (t *znodeTree) wrapError(path string, err error) error {
	if errors.Is(err, zk.ErrNoAuth) {
		return unusableError{fmt.Errorf("an ACL of ZooKeeper hides %s%s (%w); log in with --user as a user who may read it", t.chroot, path, err)}
	}
	return fmt.Errorf("%s%s: %w", t.chroot, path, err)
}

// listChildren returns nothing for a znode that does not exist.
func (t *znodeTree) listChildren(ctx context.Context, path string) ([]string, error) {
	err := t.waitForTurn(ctx)
	if err != nil {
		return nil, err
	}
	defer t.closeAfterTimeout().Stop()
	names, _, err := t.session.Children(t.chroot + path)
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return nil, t.wrapError(path, err)
	}
	return names, nil
}

// read returns a nil stat for a znode that does not exist.
func (t *znodeTree) read(ctx context.Context, path string) ([]byte, *zk.Stat, error) {
	err := t.waitForTurn(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer t.closeAfterTimeout().Stop()
	data, stat, err := t.session.Get(t.chroot + path)
	switch {
	case errors.Is(err, zk.ErrNoNode):
		return nil, nil, nil
	case err != nil:
		return nil, nil, t.wrapError(path, err)
	}
	return data, stat, nil
}

// readJSON decodes a znode. The stat is nil if the znode does not exist, or has no data. An error never quotes the
// data, which may hold a secret.
func readJSON[T any](ctx context.Context, t *znodeTree, path string) (value T, stat *zk.Stat, err error) {
	data, stat, err := t.read(ctx, path)
	switch {
	case len(data) == 0:
		return value, nil, err
	case json.Unmarshal(data, &value) != nil:
		return value, nil, t.unexpectedData(path)
	}
	return value, stat, nil
}

func (t *znodeTree) unexpectedData(path string) error {
	return brokenStoreError{fmt.Errorf("%s%s does not have the JSON that Kafka writes there", t.chroot, path)}
}

// forEach calls read concurrently for 0 to count-1, and returns the first error.
func forEach(ctx context.Context, count int, read func(ctx context.Context, i int) error) error {
	group, running := errgroup.WithContext(ctx)
	var taken atomic.Int64
	for range min(count, maxOpenRequests) {
		group.Go(func() (err error) {
			for i := int(taken.Add(1)) - 1; i < count && err == nil && running.Err() == nil; i = int(taken.Add(1)) - 1 {
				err = read(running, i)
			}
			return err
		})
	}
	return cmp.Or(group.Wait(), ctx.Err())
}
