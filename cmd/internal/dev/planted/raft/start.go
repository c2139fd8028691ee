// Package raft is the planted Raft store, a small key-value server. The README above it describes its bugs.
package raft

import (
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

const (
	peerTimeout = 2 * time.Second
	backOff     = 200 * time.Millisecond // after a request that failed
	maxUnderWay = 3                      // requests, and so connections, to one peer
)

// Start starts a node with the state on its disk. It returns what clients and peers may call.
func Start(h *host.Host) (host.Store, host.Methods) {
	n := newNode(h)
	go n.run()
	methods := host.Methods{}
	host.Handle(methods, "raft", func(q request) (reply, bool) { return n.onRequest(q), true })
	return n, methods
}

func (n *node) Get(key string) <-chan host.Answer { return n.read(key) }

func (n *node) Put(key, value string, expected *string) <-chan host.Answer {
	e := entry{Op: opPut, Key: key, Value: value}
	if expected != nil {
		e.Op = opCAS
		e.Expected = *expected
	}
	return n.write(e)
}

// send delivers a request in the background, and calls then with the lock held if a reply comes.
func (n *node) send(p *peer, q request, then func(reply)) {
	if p.underWay == maxUnderWay {
		return
	}
	p.sent = time.Now()
	p.underWay++
	go func() {
		a, err := host.Call[reply](n.Host, p.name, "raft", q, peerTimeout)
		if err != nil {
			time.Sleep(backOff)
		}
		n.Lock()
		defer n.Unlock()
		p.underWay--
		if err == nil && a.Term > n.term {
			n.follow(a.Term)
		} else if err == nil {
			then(a)
		}
	}()
}
