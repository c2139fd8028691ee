package store

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// session is one session of a Store.
type session struct {
	*zookeeper.Session
	store   *Store
	expired chan struct{}
	watches []watcher // not fired yet
	fresh   *watcher  // set by the current request
}

type watcher struct {
	event <-chan zk.Event
	fire  func()
}

// open waits for a new session. ok is false if the store is closed.
func (s *Store) open() (e *session, ok bool) {
	e = &session{store: s, expired: make(chan struct{})}
	established, opened := make(chan struct{}), make(chan struct{})
	var first, last sync.Once
	session, err := zookeeper.OpenSession(s.addresses, nil, s.timeout, func(event zk.Event) {
		switch event.State {
		case zk.StateHasSession:
			first.Do(func() { close(established) })
		case zk.StateExpired:
			last.Do(func() {
				// The library would open a new session, and send the requests of this one
				// there.
				<-opened
				e.Abandon()
				close(e.expired)
			})
		}
	})
	if err != nil {
		return nil, false // there are no addresses
	}
	e.Session = session
	close(opened)
	select {
	case <-established:
		return e, true
	case <-s.quit:
		_ = e.Close()
		return nil, false
	}
}

// serve answers requests and reports watches until the session has expired or
// the store is closed.
func (e *session) serve() {
	for {
		select {
		case <-e.expired:
			return
		case <-e.store.quit:
			return
		default:
		}
		if r, ok := e.store.next(); ok {
			e.answer(r)
		} else {
			e.wait()
		}
	}
}

// answer handles one request. If the session ends meanwhile, the request goes back to the
// queue and fails with the others there.
func (e *session) answer(r request) {
	tell, err := r.ask(e)
	if errors.Is(err, node.ErrSession) {
		select {
		case <-e.expired:
			e.store.putBack(r)
			return
		case <-e.store.quit:
			return
		default:
		}
	}
	// Watches that have fired by now come before this answer.
	e.watches = slices.DeleteFunc(e.watches, func(w watcher) bool {
		select {
		case event := <-w.event:
			e.fire(w, event)
			return true
		default:
			return false
		}
	})
	e.store.post(tell)
	if e.fresh != nil {
		e.watches = append(e.watches, *e.fresh)
		e.fresh = nil
	}
}

// wait waits for a request, the end of the session or the store, or a watch, which it reports.
func (e *session) wait() {
	var cases []reflect.SelectCase
	for _, w := range e.watches {
		cases = append(cases, receive(w.event))
	}
	cases = append(cases, receive(e.store.wake), receive(e.expired), receive(e.store.quit))
	if i, event, _ := reflect.Select(cases); i < len(e.watches) {
		e.fire(e.watches[i], event.Interface().(zk.Event))
		e.watches = slices.Delete(e.watches, i, i+1)
	}
}

func receive(channel any) reflect.SelectCase {
	return reflect.SelectCase{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(channel)}
}

// fire reports a watch, unless it ended with the session.
func (e *session) fire(w watcher, event zk.Event) {
	if event.Type != zk.EventNotWatching {
		e.store.post(w.fire)
	}
}

func (e *session) get(path string, watch func()) (node.Stat, []byte, error) {
	if watch == nil {
		data, stat, err := e.Conn.Get(path)
		return statOf(stat, err), data, errorOf(err)
	}
	for {
		data, stat, event, err := e.GetW(path)
		if err == nil {
			e.fresh = &watcher{event, watch}
			return statOf(stat, nil), data, nil
		}
		if !errors.Is(err, zk.ErrNoNode) {
			return node.Stat{}, nil, errorOf(err)
		}
		exists, _, event, err := e.ExistsW(path)
		if err != nil {
			return node.Stat{}, nil, errorOf(err)
		}
		if !exists {
			e.fresh = &watcher{event, watch}
			return node.Stat{}, nil, node.ErrNoNode
		}
		// The node was created in between. Read it again, and ignore this watch.
	}
}

func (e *session) children(path string, watch func()) ([]string, error) {
	if watch == nil {
		names, _, err := e.Conn.Children(path)
		slices.Sort(names)
		return names, errorOf(err)
	}
	names, _, event, err := e.ChildrenW(path)
	if err == nil {
		e.fresh = &watcher{event, watch}
	}
	slices.Sort(names)
	return names, errorOf(err)
}

func (e *session) multi(ops []node.StoreOp) ([]node.Stat, error) {
	requests := make([]any, len(ops))
	for i, op := range ops {
		request, err := operation(op)
		if err != nil {
			return nil, &node.OpError{Index: i, Op: op, Err: err}
		}
		requests[i] = request
	}
	results, err := e.Multi(requests...)
	for i, r := range results {
		if r.Error != nil && i < len(ops) {
			return nil, &node.OpError{Index: i, Op: ops[i], Err: errorOf(r.Error)}
		}
	}
	if err != nil {
		return nil, errorOf(err)
	}
	if len(results) != len(ops) {
		return nil, fmt.Errorf("the store answers %d operations with %d results: %w", len(ops), len(results), node.ErrSession)
	}
	return e.stats(ops, results), nil
}

// stats returns the stats of the nodes after a multi. The answer contains them only for
// nodes that were set. Created nodes have the same transaction ID as those. If no node was
// set, stats reads the ID from a created one.
func (e *session) stats(ops []node.StoreOp, results []zk.MultiResponse) []node.Stat {
	stats := make([]node.Stat, len(ops))
	var zxid int64
	for i, r := range results {
		if ops[i].Kind == node.Set && r.Stat != nil {
			stats[i] = statOf(r.Stat, nil)
			zxid = r.Stat.Mzxid
		}
	}
	for i, r := range results {
		if ops[i].Kind != node.Create {
			continue
		}
		if zxid == 0 {
			if exists, stat, err := e.Exists(r.String); err == nil && exists {
				zxid = stat.Czxid
			}
		}
		stats[i] = node.Stat{Czxid: zxid, Mzxid: zxid}
	}
	return stats
}

func operation(op node.StoreOp) (any, error) {
	switch op.Kind {
	case node.Create:
		r := &zk.CreateRequest{Path: op.Path, Data: op.Data, Acl: zk.WorldACL(zk.PermAll)}
		if op.Ephemeral {
			r.Flags |= zk.FlagEphemeral
		}
		if op.Sequential {
			r.Flags |= zk.FlagSequence
		}
		return r, nil
	case node.Set:
		return &zk.SetDataRequest{Path: op.Path, Data: op.Data, Version: op.Version}, nil
	case node.Delete:
		return &zk.DeleteRequest{Path: op.Path, Version: op.Version}, nil
	case node.Check:
		return &zk.CheckVersionRequest{Path: op.Path, Version: op.Version}, nil
	}
	return nil, fmt.Errorf("a store does not support %v", op.Kind)
}

func statOf(s *zk.Stat, err error) node.Stat {
	if err != nil || s == nil {
		return node.Stat{}
	}
	return node.Stat{Czxid: s.Czxid, Mzxid: s.Mzxid, Version: s.Version}
}

// answers maps errors of the library to those of package node.
var answers = []struct{ library, node error }{
	{zk.ErrNoNode, node.ErrNoNode},
	{zk.ErrNodeExists, node.ErrNodeExists},
	{zk.ErrBadVersion, node.ErrBadVersion},
	{zk.ErrNotEmpty, node.ErrNotEmpty},
}

// errorOf translates an error of the library into one of package node. Every error that is
// not an answer of the ensemble becomes ErrSession, since the outcome is then unknown.
func errorOf(err error) error {
	if err == nil {
		return nil
	}
	for _, e := range answers {
		if errors.Is(err, e.library) {
			return e.node
		}
	}
	if zookeeper.Refused(err) && !errors.Is(err, zk.ErrNoServer) {
		return err
	}
	return fmt.Errorf("%w (%w)", node.ErrSession, err)
}
