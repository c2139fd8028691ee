package kraft

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/metadata"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/raft"
)

// Truth returns all changes of leadership in a committed log, in order. The log must begin
// at offset 0, like that of Invariants.Committed.
func Truth(log []raft.Committed) ([]protocol.Change, error) {
	m := metadata.NewImage()
	epochs := map[protocol.Partition]int32{}
	var out []protocol.Change
	for _, c := range log {
		err := apply(m, c.Batch, func(s *metadata.PartitionState) {
			if s.Leader == protocol.Deleted {
				delete(epochs, s.Partition)
				return
			}
			if e, ok := epochs[s.Partition]; ok && e == s.LeaderEpoch {
				return
			}
			epochs[s.Partition] = s.LeaderEpoch
			out = append(out, protocol.Change{Partition: s.Partition, Leader: s.Leader, Epoch: s.LeaderEpoch, Order: s.Offset, At: c.CommittedAt})
		})
		if err != nil {
			return out, fmt.Errorf("committed log: %w", err)
		}
	}
	return out, nil
}
