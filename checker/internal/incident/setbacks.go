package incident

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file finds writes to a register that appear to be lost. A loss is often impossible to prove,
// since the next write replaces the value before every node has been read:
//
//	write 1 at n1
//	a fault hits n1
//	write 2 at n1
//	write 3 at n1
//	read 3 at n2
//	read 1 at n2     a setback: n2 goes back to an older value
//	write 4 at n1
//	read 4 at n2
//
// The setback undid the writes of 2 and 3, and neither is read again, so both look lost. That is no
// proof, since n1 may have held 3 until the write of 4. So LossSearch reports only an apparent
// loss, which never changes whether the required consistency level was met.
//
// A setback, by a node or by a client, is reported only if it came after a fault had begun, and
// none of these other explanations fits:
//
//   - The writes still exist, since one of them is read again (undoneWrites).
//   - The node is replaying its log, and so returns several old values (looksLikeReplay).
//   - The node is stuck at the old value while the system goes on (looksStuck).
//   - Only a replica went back, and the node that acknowledged the writes has carried on
//     (writerKeptWrites).
//   - The node has restarted, and another node has kept the writes (nodeThatKeptWrites in
//     replay.go).

// lastingSetbacks returns the setbacks that look like losses. brokePromise says whether a read path
// violated its required consistency level. If brokePromise is nil, nothing is searched.
func lastingSetbacks(h *histories.History, index *written.Index, faults []recorded.Fault, brokePromise func(path string) bool) (all []Setback) {
	if brokePromise == nil || len(faults) == 0 {
		return nil
	}
	terms := newTermsByKey(h)
	for key := range written.Key(len(h.Keys)) {
		if index.Register(key) == nil { // the key has appends
			continue
		}
		ops := newRegisterOps(index, key)
		// isEligible reports whether a setback may be a sign of a loss. The earlier read, from, returned
		// the newer value, and the later read returned the older one.
		isEligible := func(from, read *opWithValue) bool {
			switch {
			case read.Completed <= faults[0].Start:
				return false // no fault has begun yet
			case brokePromise(h.Paths[read.Path]):
				return true // the path has failed anyway, so any setback on it is suspect
			case read.Node != 0 && from.Node == read.Node && from.Path == read.Path:
				return true // one node went back
			}
			// A client went back when it changed nodes. That is normal if the second node lags, so it
			// counts only if it looks like a failover:
			//
			//	n1 is cut off
			//	write 2 at n1    this write is from.value.Operation
			//	read 2 at n1
			//	read 1 at n2     the same client
			//	write 3 at n2    later[0]: n2 is not cut off, and carries on without the 2
			later := ops.writes[countInvokedBefore(ops.writes, read.Completed):]
			acceptedNextWrite := len(later) > 0 && later[0].Node == read.Node
			return acceptedNextWrite && !wasCutOff(h, faults, later[0].Operation) && wasCutOff(h, faults, from.value.Operation)
		}
		// firstSetbacks rules out the first three explanations in the list above. Rule out the last two.
		for _, s := range ops.firstSetbacks(h, isEligible) {
			if ops.nodeThatKeptWrites(h, faults, terms, s.Read) == "" && !ops.writerKeptWrites(h, faults, terms, s) {
				all = append(all, s)
			}
		}
	}
	return all
}

// writerKeptWrites reports whether a setback concerns only a replica, while the writer kept its state.
// The writer is the node that acknowledged the last of the undone writes:
//
//	write 1 at n1; write 2 at n1
//	read 2 at n2; read 1 at n2    the replica n2 goes back
//	write 3 at n1                 the writer n1 carries on
//
// All of this must be true:
//
//   - The writer acknowledged another write after the setback, like the write of 3.
//   - Between the writer's two writes, the leader did not change, and was not the node that went back.
//   - In that time, no fault hit the writer, and no node was killed.
//   - The writer did not return the old value again.
func (k *registerOps) writerKeptWrites(h *histories.History, faults []recorded.Fault, terms termsByKey, s Setback) bool {
	last := s.writes[len(s.writes)-1]
	writer := last.Node
	if writer == 0 || s.Read.Node == 0 || writer == s.Read.Node { // 0 is the unnamed node
		return false
	}
	laterWrites := k.writes[countInvokedBefore(k.writes, s.Read.Invoked):]
	next := firstAtEachNode(slices.All(laterWrites), len(h.Nodes))[writer]
	if next == nil {
		return false
	}
	leaderNodes := terms.leadersDuring(last, last.Invoked, next.Completed)
	if len(leaderNodes) > 1 || slices.Contains(leaderNodes, h.Nodes[s.Read.Node]) {
		return false
	}
	mayHaveLostWrite := func(f recorded.Fault) bool {
		return f.Overlaps(last.Invoked, next.Completed) && (f.MayKill() || f.MayHit(h.Nodes[writer]))
	}
	old := k.stateOf(s.Read)
	wentBack := func(read opWithValue) bool { return read.value.Write == old.Write && read.Node == writer }
	readsSinceLastWrite := k.reads[countInvokedBefore(k.reads, last.Completed):countInvokedBefore(k.reads, old.LastRead+1)]
	return !slices.ContainsFunc(faults, mayHaveLostWrite) && !slices.ContainsFunc(readsSinceLastWrite, wentBack)
}

// Setback is a read that returned an older value than the earlier read From. writes are the
// acknowledged writes that it undid.
type Setback struct {
	From, Read *histories.Operation
	writes     []*histories.Operation
}

// lastReadTable maps the number of a client, or of a pair of node and path, to its last read. It is
// consulted for every read, so small numbers use an array in place of the map.
type lastReadTable struct {
	few  [128]*opWithValue
	more map[int32]*opWithValue
}

// swap stores a read under the number n, and returns the previous one, or nil. It ignores a negative n.
func (l *lastReadTable) swap(n int32, read *opWithValue) (last *opWithValue) {
	switch {
	case n < 0:
	case int(n) < len(l.few):
		last = l.few[n]
		l.few[n] = read
	case l.more == nil:
		l.more = map[int32]*opWithValue{n: read}
	default:
		last = l.more[n]
		l.more[n] = read
	}
	return last
}

// firstSetbacks returns the setbacks that undo writes for good. It compares each read with the
// previous read at the same node and path, and with the previous read by the same client. If several
// eligible setbacks go back to the same value, it examines only the first.
func (k *registerOps) firstSetbacks(h *histories.History, isEligible func(from, read *opWithValue) bool) (all []Setback) {
	tried := map[*written.Write]bool{}
	var lastAtNode, lastByClient lastReadTable
	for i := range k.reads {
		read := &k.reads[i]
		old := read.value
		nodeAndPathID := int32(read.Node-1)*int32(len(h.Paths)) + int32(read.Path) // negative without a node
		for _, from := range [...]*opWithValue{lastAtNode.swap(nodeAndPathID, read), lastByClient.swap(read.Process, read)} {
			// The read went back only if its value is surely the older one. That is so if the write of its
			// value had taken effect (at the position Known) before the write of the previous read's value
			// was sent (at the position Begun). A return to the initial value is not examined here.
			if from == nil || old.IsInitial() || old.Known >= from.value.Begun {
				continue
			}
			if tried[old.Write] || !from.Precedes(read.Operation) || !isEligible(from, read) {
				continue
			}
			tried[old.Write] = true
			// Nothing seems lost if the newer value is read again. LastRead is the position in the
			// history at which the last read of a value began.
			if from.value.LastRead >= read.Completed || k.looksLikeReplay(from, old) {
				continue
			}
			if writes := k.undoneWrites(old.Operation, read.Operation); len(writes) > 0 && !k.looksStuck(i) {
				all = append(all, Setback{from.Operation, read.Operation, writes})
			}
		}
	}
	return all
}

// undoneWrites returns the writes that are newer than the write old, and were acknowledged before a
// read began. It returns nil if any of them is returned by a later read.
func (k *registerOps) undoneWrites(old, read *histories.Operation) (writes []*histories.Operation) {
	first := sort.Search(len(k.writes), func(i int) bool { return old.Precedes(k.writes[i].Operation) })
	for _, write := range k.writes[first:] {
		switch {
		case write.Invoked > read.Invoked:
			return writes
		case !write.Precedes(read): // the write overlaps the read, which may rightly lack it
		case write.value.LastRead > read.Completed:
			return nil
		default:
			writes = append(writes, write.Operation)
		}
	}
	return writes
}

// looksLikeReplay reports whether a node seems to be replaying its log. After writes of 1, 2 and 3,
// such a node may return 3, 1, 2. Here from is the read of 3, and old is the value 1. The sign of a
// replay is that some read after from returned a second value that is older than 3, like the 2.
func (k *registerOps) looksLikeReplay(from *opWithValue, old written.State) bool {
	if k.oldestValues == nil {
		k.computeOldestValues()
	}
	// Of the two oldest values that were read after from, take the oldest that differs from old.
	oldest := k.oldestValues[sort.Search(len(k.reads), func(i int) bool { return from.Precedes(k.reads[i].Operation) })]
	other := oldest[0]
	if other.Write == old.Write {
		other = oldest[1]
	}
	return other.Write != nil && other.Known < from.value.Begun
}

// computeOldestValues sets k.oldestValues[i] to the two oldest distinct values among k.reads[i:], the
// oldest first. With two, looksLikeReplay can exclude any one value and needs no scan.
func (k *registerOps) computeOldestValues() {
	k.oldestValues = make([][2]written.State, len(k.reads)+1)
	for i, read := range slices.Backward(k.reads) {
		v := read.value
		two := k.oldestValues[i+1]
		switch {
		case two[0].Write == nil || v.Known < two[0].Known:
			two = [2]written.State{v, two[0]}
		case v.Write != two[0].Write && (two[1].Write == nil || v.Known < two[1].Known):
			two[1] = v
		}
		k.oldestValues[i] = two
	}
}

// looksStuck reports whether some node seems to stay at an old value while the system goes on.
// k.reads[i] is the setback that returned the old value:
//
//	read 1     the setback
//	write 4    a write after the setback
//	read 4     a read of that write
//	read 1     the old value is still being returned
func (k *registerOps) looksStuck(i int) bool {
	read := k.reads[i]
	last := read.value.LastRead // where the last read of the old value began
	for _, later := range k.reads[i:] {
		if later.Invoked >= last {
			break
		}
		if write := later.value.Operation; write != nil && read.Precedes(write) && later.Completed < last {
			return true
		}
	}
	return false
}
