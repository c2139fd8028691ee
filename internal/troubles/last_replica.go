package troubles

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// This file searches a history for the moment of last-replica, and for the failovers that its
// schedule waited for in vain. The history comes from the workload "data", whose clients produce
// messages at the leader of each partition.

// findLastReplicaCutOff finds the moment of last-replica, at which only an unclean election could
// give a partition a leader. This takes two faults:
//
//	first begins    b1, the leader of a partition, is cut off
//	                b2 takes over, and acknowledges a write that b1 lacks
//	second begins   b2 is cut off
//	first ends      b1 is back
//	                the controller gives up on b2, and may now elect b1
//	second ends
//
// The history shows only that the first fault has ended, and not that b1 has registered again.
func (tl *timeline) findLastReplicaCutOff(first Fault) string {
	return tl.findSuccessorCutOff(first, false)
}

// findLastOrSpareReplicaCutOff also accepts that a third replica takes over from b2. See Trouble.OnTopic.
func (tl *timeline) findLastOrSpareReplicaCutOff(first Fault) string {
	return tl.findSuccessorCutOff(first, true)
}

func (tl *timeline) findSuccessorCutOff(first Fault, acceptsThirdReplica bool) string {
	if first.Effect != CutOff {
		return ""
	}
	for _, second := range tl.faults {
		takesTurn := first.From < second.From && second.From <= first.To && first.To < second.To
		if second.Effect != CutOff || second.Node == first.Node || !takesTurn {
			continue
		}
		for _, partition := range tl.partitionsLedBy(first.Node, first.From) {
			write, ok := tl.firstWriteAtSuccessor(partition, first)
			if !ok || write.broker != second.Node || write.answered > second.From {
				continue
			}
			text := fmt.Sprintf("%s was cut off at %s, after it had taken over %s, and %s came back at %s without the writes since",
				second.Node, timetext.Time(second.From), tl.displayName(partition), first.Node, timetext.Time(first.To))
			// If a third broker takes over, the successor was not the last replica in sync.
			next := tl.partitionSuccessorDuring(partition, second)
			hasThirdReplica := next != "" && next != first.Node
			if hasThirdReplica && acceptsThirdReplica {
				return text + "; the third replica, " + next + ", took over"
			}
			if !hasThirdReplica && tl.wasGivenUp(second, first.To, write.answered-first.From) {
				return text
			}
		}
	}
	return ""
}

// wasGivenUp reports whether the controller had time to give up on the broker that f cut off, between
// the time from and the end of f. That is certain if one of the broker's partitions got another
// leader then. If none has another replica in sync, a healthy cluster shows nothing, so it also
// counts if f went on for longer than an earlier failover took.
func (tl *timeline) wasGivenUp(f Fault, from, earlierFailover time.Duration) bool {
	remainder := f
	remainder.From = from
	hasFailedOver := func(partition string) bool { return tl.partitionSuccessorDuring(partition, remainder) != "" }
	return slices.ContainsFunc(tl.partitionsLedBy(f.Node, from), hasFailedOver) || f.To-from > earlierFailover
}

// findMissedFailovers returns a clause for each failover that a fault should have caused, and did not.
// It skips a fault that began during another. That is the second fault of a round, after which a
// healthy partition has no leader.
func (tl *timeline) findMissedFailovers() (missed []string) {
	for _, f := range tl.faults {
		isEarlierCut := func(other Fault) bool { return other.Effect == CutOff && other.From < f.From && f.From <= other.To }
		if f.Effect != CutOff || slices.ContainsFunc(tl.faults, isEarlierCut) {
			continue
		}
		var roles []string
		if f.AtPartitionLeader {
			for _, partition := range tl.partitionsLedBy(f.Node, f.From) {
				if _, ok := tl.firstWriteAtSuccessor(partition, f); !ok {
					roles = append(roles, tl.displayName(partition))
				}
			}
		} else if _, replaced := tl.successorDuring(f); !replaced && tl.controllerAt(f.From) == f.Node {
			roles = []string{"the controller"}
		}
		if roles != nil {
			missed = append(missed, fmt.Sprintf("the failover of %s never came after %s was cut off at %s", english.List(roles), f.Node, timetext.Time(f.From)))
		}
	}
	return missed
}

// partitionsLedBy returns the partitions that a broker was known to lead at the time t.
func (tl *timeline) partitionsLedBy(broker string, t time.Duration) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(tl.partitionTerms)), func(partition string) bool {
		return leaderOfTermAt(tl.partitionTerms[partition], t) != broker
	})
}

// partitionSuccessorDuring returns the first other broker that became the partition's leader during f, or "".
func (tl *timeline) partitionSuccessorDuring(partition string, f Fault) string {
	next, _ := firstOtherTermDuring(tl.partitionTerms[partition], f)
	return next.Node
}

// firstWriteAtSuccessor returns the first write to a partition that was sent and acknowledged during
// f, at another broker than the one that f hit.
func (tl *timeline) firstWriteAtSuccessor(partition string, f Fault) (_ acknowledgedWrite, ok bool) {
	for _, write := range tl.writes[partition] {
		if write.broker != f.Node && f.From <= write.sent && write.answered <= f.To {
			return write, true
		}
	}
	return acknowledgedWrite{}, false
}
