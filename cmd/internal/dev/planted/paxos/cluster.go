// Package paxos is a key-value store on Multi-Paxos with planted bugs. It runs only in virtual time.
// It has three nodes, so a node and any one peer are a majority.
package paxos

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

const (
	maxPacket = 256 << 10
	maxQueued = 1024
)

// Cluster returns the store with a bug.
func Cluster(bug planted.Bug) inprocess.Cluster[*Store] {
	return inprocess.Cluster[*Store]{
		Workload: "cas",
		Start: func(ctx context.Context, node *inprocess.Node) (*Store, error) {
			s := open(node, bug)
			go s.listen(ctx)
			go s.saveSnapshots(ctx)
			go s.run(ctx)
			return s, nil
		},
		Do: do,
		Leads: func(s *Store) (uint64, bool) {
			ballot := s.leadingBallot.Load()
			return ballot, ballot != 0
		},
	}
}

func do(ctx context.Context, s *Store, op inprocess.Op) (string, error) {
	answers := make(chan answer, 1)
	s.post(ctx, func() { s.serve(op, answers) })
	select {
	case a := <-answers:
		return a.value, a.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// post hands an event to run.
func (s *Store) post(ctx context.Context, event func()) {
	select {
	case s.events <- event:
	case <-ctx.Done():
	}
}

// run owns the node's state. Events that wait together share one sync.
func (s *Store) run(ctx context.Context) {
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	for {
		event := s.tick
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case event = <-s.events:
		}
		s.mu.Lock()
		event()
		for range len(s.events) {
			event := <-s.events
			event()
		}
		packets := s.flush()
		s.mu.Unlock()
		for _, p := range packets {
			_, _ = s.node.Packets.WriteTo(p.text, inprocess.Addr(p.to)) // any packet may be lost
		}
	}
}

func (s *Store) listen(ctx context.Context) {
	buffer := make([]byte, maxPacket)
	for {
		n, from, err := s.node.Packets.ReadFrom(buffer)
		if err != nil {
			return
		}
		if n == len(buffer) {
			panic("a packet is too long")
		}
		m := parseMessage(string(buffer[:n]))
		s.post(ctx, func() { s.receive(from.String(), m) })
	}
}

func (s *Store) saveSnapshots(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case m := <-s.snapshots:
			s.saveSnapshot(m)
			s.post(ctx, func() { s.compact(m.applied) })
		}
	}
}
