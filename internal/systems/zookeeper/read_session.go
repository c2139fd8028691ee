package zookeeper

import (
	"context"
	"sync"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
)

// ReadSession reads the znodes of one server through a gate. It may be used concurrently. Its calls have no timeout: a caller
// that has waited long enough closes the session, and the gate then holds back the reads of any later one.
type ReadSession struct {
	session *Session
	server  string
	gate    *inflight.Gate
	// isOpen ends when the caller closes the session.
	isOpen context.Context
	cancel context.CancelFunc
	// inUse is held for reading by each request in flight, also after Close.
	inUse sync.RWMutex
}

func newReadSession(session *Session, server string, gate *inflight.Gate) *ReadSession {
	isOpen, cancel := context.WithCancel(context.Background())
	return &ReadSession{session: session, server: server, gate: gate, isOpen: isOpen, cancel: cancel}
}

// withStat is a response of ZooKeeper.
type withStat[T any] struct {
	value T
	stat  *zk.Stat
}

func sendRead[T any](s *ReadSession, read func() (T, *zk.Stat, error)) (T, *zk.Stat, error) {
	request := inflight.Request{Node: s.server, Kind: "read", Name: "a read of a znode", MayOverlap: true}
	response, err := inflight.Send(s.isOpen, s.gate, request, func(ctx context.Context) (withStat[T], error) {
		s.inUse.RLock()
		defer s.inUse.RUnlock()
		// The library's requests take no context, but they end when their session is closed.
		defer context.AfterFunc(ctx, func() { _ = s.session.Close() })()
		value, stat, err := read()
		return withStat[T]{value, stat}, err
	})
	return response.value, response.stat, err
}

// Get returns the data of a znode.
func (s *ReadSession) Get(path string) ([]byte, *zk.Stat, error) {
	return sendRead(s, func() ([]byte, *zk.Stat, error) { return s.session.Get(path) })
}

// Children returns the names of the children of a znode.
func (s *ReadSession) Children(path string) ([]string, *zk.Stat, error) {
	return sendRead(s, func() ([]string, *zk.Stat, error) { return s.session.Children(path) })
}

// Sync waits until the server has all that its leader had committed.
func (s *ReadSession) Sync(path string) (string, error) {
	synced, _, err := sendRead(s, func() (string, *zk.Stat, error) {
		synced, err := s.session.Sync(path)
		return synced, nil, err
	})
	return synced, err
}

// Close ends the calls that wait. It ends the session too, but only once the server has answered all of them.
func (s *ReadSession) Close() error {
	s.cancel()
	if s.inUse.TryLock() {
		defer s.inUse.Unlock()
		return s.session.Close()
	}
	go func() {
		s.inUse.Lock()
		defer s.inUse.Unlock()
		_ = s.session.Close() // the session owns no znodes
	}()
	return nil
}
