package push

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Write is a committed change of a node in the store. It comes from the simulated store or
// from the transaction logs of real servers.
type Write struct {
	Zxid int64
	At   time.Duration
	By   node.ID // the node whose session wrote it; empty if unknown
	Kind node.StoreOpKind
	Path string
	// Data and Version are those of the node after the change.
	Data    []byte
	Version int32
}

// Change is one committed state of a partition. The store is the source of truth in this
// design; everything else is a copy.
type Change struct {
	Partition protocol.Partition
	State
	// Version counts the changes of the partition; its first state has 0.
	Version int64
	// Zxid orders the changes of all partitions. Brokers never learn it.
	Zxid int64
	// At is when the store committed the change, and By the node that wrote it.
	At time.Duration
	By node.ID
	// Moved reports whether the leader or its epoch changed, not just the in-sync set.
	Moved bool
}

// Truth returns every committed state of every partition, in the order in which the store
// committed them. It fails if a state cannot be decoded.
func Truth(log []Write) ([]Change, error) {
	var changes []Change
	last := map[protocol.Partition]State{}
	for i := range log {
		w := &log[i]
		p, ok := parseStatePath(w.Path)
		if w.Kind == node.Delete {
			delete(last, p)
			continue
		}
		if !ok {
			continue
		}
		s, err := DecodeState(w.Path, w.Data)
		if err != nil {
			return nil, err
		}
		before, known := last[p]
		last[p] = s
		changes = append(changes, Change{
			Partition: p, State: s, Version: int64(w.Version), Zxid: w.Zxid, At: w.At, By: w.By,
			Moved: !known || before.Leader != s.Leader || before.LeaderEpoch != s.LeaderEpoch,
		})
	}
	return changes, nil
}

// Moves returns those changes that moved leadership.
func Moves(all []Change) (moves []protocol.Change) {
	for _, c := range all {
		if c.Moved {
			moves = append(moves, protocol.Change{Partition: c.Partition, Leader: c.Leader, Epoch: c.LeaderEpoch, Order: c.Zxid, At: c.At})
		}
	}
	return moves
}
