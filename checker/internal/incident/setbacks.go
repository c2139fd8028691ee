package incident

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A write to a register counts as lost only if the history proves that. Often it cannot, since the
// next write replaces the value before every node has been read. This file finds setbacks, reads
// that go back to an older value, which look like a loss. All of these must hold:
//
//   - after a fault has begun, a node or a client goes back from a newer value to an older one;
//   - none of the writes that were acknowledged in between is ever read again;
//   - no other old value appears, as it would on a node that replays its log;
//   - the node that acknowledged the writes has not simply carried on, as it would if only a
//     replica had gone back;
//   - if the node had restarted, no other node is known to have kept the writes (see replay.go);
//   - once a later write has been read, the older value is gone too, which rules out a stuck node.
//
// Here the writes of 2 and 3 appear to be lost:
//
//	write 1 at a
//	a fault hits a
//	write 2 at a
//	write 3 at a
//	read 3 at b
//	read 1 at b
//	write 4 at a
//	read 4 at b
//
// That is no proof, since a may have held 3 until the write of 4. So LossSearch reports these writes
// only as an apparent loss, which never changes whether the required consistency level was met.
//
// Values are compared by positions, which are indexes of events in the history. A value's Begun is
// where its write began, Known is where that write was known to have taken effect, and LastRead is
// where its last read began.

// lastingSetbacks returns the setbacks that look like losses. brokePromise says whether a read path,
// such as local reads, violated its required consistency level. On a path that did not, clients may be
// allowed to go back whenever they change nodes. There a setback counts only if one node went back, or
// if a cut-off node had accepted the newer value and the node without it accepted the next write.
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
		isEligible := func(from, read *opWithValue) bool {
			switch {
			case read.Completed <= faults[0].Start:
				return false
			case brokePromise(h.Paths[read.Path]), read.Node != 0 && from.Node == read.Node && from.Path == read.Path:
				return true
			}
			later := ops.writes[countInvokedBefore(ops.writes, read.Completed):]
			return len(later) > 0 && later[0].Node == read.Node && !wasCutOff(h, faults, later[0].Operation) && wasCutOff(h, faults, from.value.Operation)
		}
		for _, s := range ops.firstSetbacks(h, isEligible) {
			if ops.nodeThatKeptWrites(h, faults, terms, s.Read) == "" && !ops.writerKeptWrites(h, faults, terms, s) {
				all = append(all, s)
			}
		}
	}
	return all
}

// writerKeptWrites reports whether a setback concerns only a replica. That is the case if another node
// acknowledged both the last undone write and a later write, and never went back. Between these two
// writes, no fault may have hit that node or killed any node, and the leader must not have changed.
func (k *registerOps) writerKeptWrites(h *histories.History, faults []recorded.Fault, terms termsByKey, s Setback) bool {
	last := s.writes[len(s.writes)-1]
	writer := last.Node
	if writer == 0 || s.Read.Node == 0 || writer == s.Read.Node {
		return false
	}
	laterWrites := k.writes[countInvokedBefore(k.writes, s.Read.Invoked):]
	next := firstAtEachNode(slices.All(laterWrites), len(h.Nodes))[writer]
	if next == nil {
		return false
	}
	led := terms.leadersDuring(last, last.Invoked, next.Completed)
	if len(led) > 1 || slices.Contains(led, h.Nodes[s.Read.Node]) {
		return false
	}
	mayHaveCostIt := func(f recorded.Fault) bool {
		return f.Overlaps(last.Invoked, next.Completed) && (f.MayKill() || f.MayHit(h.Nodes[writer]))
	}
	old := k.stateOf(s.Read)
	wentBack := func(read opWithValue) bool { return read.value.Write == old.Write && read.Node == writer }
	sinceLast := k.reads[countInvokedBefore(k.reads, last.Completed):countInvokedBefore(k.reads, old.LastRead+1)]
	return !slices.ContainsFunc(faults, mayHaveCostIt) && !slices.ContainsFunc(sinceLast, wentBack)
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

// firstSetbacks considers the first eligible setback to each value, and returns the ones that undo
// writes for good. It compares each read with the previous read at its node, and by its client.
func (k *registerOps) firstSetbacks(h *histories.History, isEligible func(from, read *opWithValue) bool) (all []Setback) {
	tried := map[*written.Write]bool{}
	var atNode, ofClient lastReadTable
	for i := range k.reads {
		read := &k.reads[i]
		old := read.value
		nodeAndPathID := int32(read.Node-1)*int32(len(h.Paths)) + int32(read.Path) // negative without a node
		for _, from := range [...]*opWithValue{atNode.swap(nodeAndPathID, read), ofClient.swap(read.Process, read)} {
			// One value is older than another if it was known before the write of the other began.
			if from == nil || old.IsInitial() || old.Known >= from.value.Begun {
				continue
			}
			if tried[old.Write] || !from.Precedes(read.Operation) || !isEligible(from, read) {
				continue
			}
			tried[old.Write] = true
			// Nothing seems lost if the newer value is read again.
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
		case !write.Precedes(read):
		case write.value.LastRead > read.Completed:
			return nil
		default:
			writes = append(writes, write.Operation)
		}
	}
	return writes
}

// looksLikeReplay reports whether a second outdated value, besides old, was returned after the read
// from. After writes of 1, 2 and 3, a node that returns 3, 1, 2 may be replaying its log.
func (k *registerOps) looksLikeReplay(from *opWithValue, old written.State) bool {
	if k.oldestValues == nil {
		k.computeOldestValues()
	}
	oldest := k.oldestValues[sort.Search(len(k.reads), func(i int) bool { return from.Precedes(k.reads[i].Operation) })]
	other := oldest[0]
	if other.Write == old.Write {
		other = oldest[1]
	}
	return other.Write != nil && other.Known < from.value.Begun
}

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

// looksStuck reports whether the value of the read at index i was returned again after a later write
// had been read. Then some node stays at the old value while the system goes on.
func (k *registerOps) looksStuck(i int) bool {
	read := k.reads[i]
	last := read.value.LastRead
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
