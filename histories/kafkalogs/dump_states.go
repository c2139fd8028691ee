package kafkalogs

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/logfact"
)

// dumpedStates follows the states of the partitions through the dumps in one file. A record of a change has only the
// fields that change, and no epochs.
type dumpedStates struct {
	topicNames map[string]string // by id
	states     map[partitionID]State
	// snapshot is the last snapshot in the file, or nil. A log that follows may continue from its snapshotStates.
	snapshot       *logfact.Dump
	snapshotStates map[partitionID]State
}

type partitionID struct {
	topicID string
	index   int32
}

func (d *dumpedStates) endDump(dump *logfact.Dump) {
	if dump.IsSnapshot {
		d.snapshot = dump
		d.snapshotStates = d.states
	}
	d.states = nil
}

// applyRecord reports whether a record gives a partition a known state. If so, f becomes the fact of that state.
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
	state := State{p.Leader, p.LeaderEpoch, record.Epoch, p.PartitionEpoch, p.ISR}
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

// stateBefore returns the state of a partition before an offset. A segment often begins before the end of the
// snapshot, and the snapshot already has the changes in between.
func (d *dumpedStates) stateBefore(dump *logfact.Dump, offset int64, id partitionID) (state State, isKnown bool) {
	state, isKnown = d.states[id]
	if isKnown || d.snapshot == nil || offset < d.snapshot.EndOffset || dump.FirstOffset() > d.snapshot.EndOffset {
		return state, isKnown
	}
	state, isKnown = d.snapshotStates[id]
	return state, isKnown
}

// stateAfterChange applies a change. If it has a leader, even the same one, the leader epoch is new.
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
