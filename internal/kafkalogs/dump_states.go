package kafkalogs

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// dumpedStates replays the records of KRaft's metadata log to reconstruct each partition's state
// (leader, epochs and ISR). That is necessary because a change record has only the fields that
// changed, and no epochs.
//
// A dump is the output of kafka-dump-log for a log or for a snapshot. One file may contain several
// dumps.
type dumpedStates struct {
	topicNames map[string]string     // by topic id
	states     map[partitionID]State // in the current dump
	// snapshot is the last snapshot in the file so far, or nil, and snapshotStates has the states
	// at its end. The dump of a log that follows may continue from these states.
	snapshot       *logfact.Dump
	snapshotStates map[partitionID]State
}

type partitionID struct {
	topicID string
	index   int32
}

// endDump forgets the states of a finished dump, unless the dump is a snapshot.
func (d *dumpedStates) endDump(dump *logfact.Dump) {
	if dump.IsSnapshot {
		d.snapshot = dump
		d.snapshotStates = d.states
	}
	d.states = nil
}

// applyRecord applies one record, and reports whether it results in a known state of a partition.
// If so, it fills in f as a Decided fact, which says that the controller chose that state.
func (d *dumpedStates) applyRecord(dump *logfact.Dump, record logfact.Record, f *Fact) bool {
	change := record.Change
	if record.Type == logfact.TopicRecord {
		if d.topicNames == nil {
			d.topicNames = map[string]string{}
		}
		d.topicNames[change.TopicID] = change.TopicName
	}
	if change == nil || (record.Type != logfact.PartitionRecord && record.Type != logfact.PartitionChangeRecord) {
		return false
	}
	p := change.Partition
	id := partitionID{change.TopicID, p.Index}
	state := State{Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, ControllerEpoch: record.Epoch, PartitionEpoch: p.PartitionEpoch, ISR: p.ISR}
	if record.Type == logfact.PartitionChangeRecord {
		earlier, isKnown := d.stateBefore(dump, record.Offset, id)
		if !isKnown {
			return false
		}
		state = stateAfterChange(earlier, state)
	}
	if d.states == nil {
		d.states = map[partitionID]State{}
	}
	d.states[id] = state

	f.Kind = Decided
	f.Partition = partitionName(cmp.Or(d.topicNames[id.topicID], id.topicID), id.index) // the topic's record may be in another file
	f.TopicID = id.topicID
	f.State = state
	f.ControllerEpoch = record.Epoch
	if !dump.IsSnapshot {
		f.Offset = record.Offset
	}
	return true
}

// stateBefore returns the state of a partition before the record at offset. If the current dump has
// not shown the partition yet, the last snapshot's state is used, on two conditions. There must be
// no gap between the snapshot and the dump. And the record must come after the snapshot's end: a
// log segment often begins earlier, and its first changes would otherwise be applied twice.
func (d *dumpedStates) stateBefore(dump *logfact.Dump, offset int64, id partitionID) (state State, isKnown bool) {
	state, isKnown = d.states[id]
	if isKnown || d.snapshot == nil {
		return state, isKnown
	}
	isInSnapshot := offset < d.snapshot.EndOffset
	hasGap := dump.FirstOffset() > d.snapshot.EndOffset
	if isInSnapshot || hasGap {
		return State{}, false
	}
	state, isKnown = d.snapshotStates[id]
	return state, isKnown
}

// stateAfterChange returns state with change applied. As in Kafka, a change that names a leader
// increments the leader epoch, even if the leader stays the same.
func stateAfterChange(state, change State) State {
	state.ControllerEpoch = change.ControllerEpoch
	state.PartitionEpoch++
	if change.ISR != nil {
		state.ISR = change.ISR
	}
	if change.Leader != Unknown {
		state.Leader = change.Leader
		state.LeaderEpoch++
	}
	return state
}
