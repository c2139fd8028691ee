package forensics

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

// compareReplayedRecords compares the records that KRaft's controllers replayed with all other facts.
//
// A controller replays its log again when it restarts, and by default logs few of the changes.
// So its lines show neither a regress nor lag of its own, only who led in an epoch.
//
// The active controller replays a record before it is committed. If it is replaced, the record
// may be discarded, and its successor may rightly give the epoch to another leader. Such a
// record is tentative: if it contradicts another fact, the verdict is undecided.
func (a *analysis) compareReplayedRecords(facts []kafkalogs.Fact) {
	unsure := maybeDiscardedRecords(facts)
	for i := range facts {
		if f := &facts[i]; f.Kind == kafkalogs.Replayed && !unsure[f] {
			a.epoch(f)
		}
	}
	// A controller that replays another leader for an epoch has discarded the first.
	last := map[replicaEpoch]int32{}
	for i := range facts {
		if f := &facts[i]; f.Kind == kafkalogs.Replayed && f.State.Leader != kafkalogs.Unknown {
			last[replicaEpoch{replica{f.Node, f.Partition}, f.State.LeaderEpoch}] = f.State.Leader
		}
	}
	for i := range facts {
		f := &facts[i]
		other := a.seen[f.Partition][f.State.LeaderEpoch]
		if !unsure[f] || other == nil || a.anew[f.Partition] || min(f.State.Leader, other.State.Leader) < 0 ||
			last[replicaEpoch{replica{f.Node, f.Partition}, f.State.LeaderEpoch}] != f.State.Leader {
			continue
		}
		if f.State.Leader == other.State.Leader {
			a.compared(Conflict)
			continue
		}
		a.doubt("%s (%s:%d and %s:%d), unless controller %s was replaced before it committed its record; a dump of the metadata log shows which record stands",
			twoLeaders(f, other), f.File, f.Line, other.File, other.Line, id(f.Node))
	}
}

func twoLeaders(one, other *kafkalogs.Fact) string {
	return fmt.Sprintf("%s has two leaders in leader epoch %d: %d and %d", one.Partition, one.State.LeaderEpoch, one.State.Leader, other.State.Leader)
}

// maybeDiscardedRecords returns the replayed records that may have been discarded: their controller may have
// been active, and the logs show that it was replaced.
//
// The partitions with which a topic is created are not among them. They are committed together
// with its id, which is random, so no other line has that id if they were discarded.
func maybeDiscardedRecords(facts []kafkalogs.Fact) map[*kafkalogs.Fact]bool {
	newest := kafkalogs.Unknown
	for _, f := range facts {
		if f.Kind == kafkalogs.Elected || f.Kind == kafkalogs.Following {
			newest = max(newest, f.ControllerEpoch)
		}
	}
	unsure := map[*kafkalogs.Fact]bool{}
	created := map[string]time.Time{}
	role := map[int32]*kafkalogs.Fact{}   // the last Elected or Following of each node
	open := map[int32][]*kafkalogs.Fact{} // its records since it was elected
	for i := range facts {
		switch f := &facts[i]; f.Kind {
		case kafkalogs.Elected:
			role[f.Node] = f
			open[f.Node] = nil
		case kafkalogs.Following:
			role[f.Node] = f
		case kafkalogs.Resigned:
			for _, record := range open[f.Node] {
				unsure[record] = true
			}
			open[f.Node] = nil
		case kafkalogs.Replayed:
			at, _ := timeOf(f)
			if f.New {
				created[f.TopicID] = at
			}
			if since, ok := created[f.TopicID]; ok && f.State.PartitionEpoch == 0 && at.Sub(since).Abs() < maxLogTimeJitter {
				continue
			}
			open[f.Node] = append(open[f.Node], f)
			if r := role[f.Node]; r == nil {
				unsure[f] = newest != kafkalogs.Unknown
			} else {
				unsure[f] = r.Kind == kafkalogs.Elected && r.ControllerEpoch < newest
			}
		}
	}
	return unsure
}
