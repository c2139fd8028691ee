package verify

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// longLag is for how long a node may lack a write, and still count as only slow.
const longLag = 5 * time.Second

// keyOnPath is a key as one read path shows it.
type keyOnPath struct {
	key  int32
	path int16
}

// eachRead visits the reads from the last to the first, each with the next read of the same copy, or with none.
// A copy is a key as one node serves it on one path.
func (r *Replay) eachRead(visit func(read, next int32) error) error {
	type lastRead struct {
		node, path int16
		read       int32
	}
	copies := make([][]lastRead, len(r.h.Keys))
	for i := int32(len(r.stateOf)) - 1; i >= 0; i-- {
		op := &r.h.Operations[i]
		if op.F != histories.Read || r.stateOf[i] == none {
			continue
		}
		n := slices.IndexFunc(copies[op.Key], func(c lastRead) bool { return c.node == op.Node && c.path == op.Path })
		if n < 0 {
			n = len(copies[op.Key])
			copies[op.Key] = append(copies[op.Key], lastRead{op.Node, op.Path, none})
		}
		if err := visit(i, copies[op.Key][n].read); err != nil {
			return err
		}
		copies[op.Key][n].read = i
	}
	return nil
}

// NoLostWrites confirms that each read which lacks an acknowledged write is cleared: the node's next read has the
// write or lacks it too, or an excuse shows that the write was kept. The excuses must be sorted by their reads. h is
// the history as it was recorded, and log is the system's own log, or nil.
func (r *Replay) NoLostWrites(h *histories.History, log *histories.Log, excuses []Excuse) error {
	j := newExcuseJudge(r, h, log)
	return r.eachRead(func(read, next int32) error {
		lacked := r.states[r.stateOf[read]].newerAck
		if lacked.position > h.Operations[read].Invoked { // it lacks nothing that was acknowledged
			return nil
		}
		if next != none && r.stateOf[next] < r.stateOf[lacked.op] { // the next read lacks the write too, and must be cleared
			return nil
		}
		catchesUp := next != none && r.contains(next, lacked.op) && !r.mayBeOfLaterWrite(next)
		if catchesUp && !j.mayShowDeposedCopy(&h.Operations[next], &h.Operations[lacked.op], &h.Operations[read]) {
			return nil
		}
		n, _ := slices.BinarySearchFunc(excuses, read, func(e Excuse, read int32) int { return cmp.Compare(e.Read, read) })
		for ; n < len(excuses) && excuses[n].Read == read; n++ {
			if j.accepts(excuses[n], lacked) {
				return nil
			}
		}
		return fmt.Errorf("the read of event %d lacks the write of event %d, and nothing shows that the write was kept",
			h.Operations[read].Invoked, h.Operations[lacked.op].Invoked)
	})
}

// LogHasAllWrites confirms that the system's own log has every acknowledged write.
func LogHasAllWrites(h *histories.History, log *histories.Log) error {
	isLogged := loggedWrites(h, log)
	for i := range h.Operations {
		if op := &h.Operations[i]; isAcknowledgedWrite(op) && !isLogged(op) {
			return fmt.Errorf("the log may lack the write of event %d", op.Invoked)
		}
	}
	return nil
}

// loggedWrites returns a function that reports whether a complete log certainly has an acknowledged write. If a value
// was acknowledged twice, the log must have it twice. Nor may the log have given the write's version to another value.
func loggedWrites(h *histories.History, log *histories.Log) func(*histories.Operation) bool {
	pairOf := func(op *histories.Operation) histories.Pair {
		return histories.Pair{Key: h.Keys[op.Key], Value: h.Data.Unpack(valueLeftBy(op))}
	}
	missing := map[histories.Pair]int{}
	for i := range h.Operations {
		if op := &h.Operations[i]; isAcknowledgedWrite(op) {
			missing[pairOf(op)]++
		}
	}
	type versionOfKey struct {
		key     histories.Value
		version histories.Version
	}
	values := map[versionOfKey]histories.Value{}
	for i := range log.Writes {
		if w := &log.Writes[i]; !w.Uncertain {
			missing[histories.Pair{Key: w.Key, Value: w.Value}]--
			values[versionOfKey{w.Key, w.Version}] = w.Value
		}
	}
	return func(op *histories.Operation) bool {
		pair := pairOf(op)
		value, isTaken := values[versionOfKey{pair.Key, histories.At(op.Version)}]
		hasOtherValue := op.Version != histories.UnknownVersion && isTaken && value != pair.Value
		return log.Complete && missing[pair] <= 0 && !hasOtherValue
	}
}

// NoStuckNode confirms that no node ends its reads of a key after it has been stale for longLag with no fault in
// force. A former leader ends its reads on a path that only leaders serve, and isLeaderOnly marks such paths.
func (r *Replay) NoStuckNode(isLeaderOnly func() []bool) error {
	faults := r.h.FaultSpans()
	isReadLater := map[keyOnPath]bool{} // whichever the node
	return r.eachRead(func(i, next int32) error {
		if next != none {
			return nil
		}
		read := &r.h.Operations[i]
		onPath := keyOnPath{key: read.Key, path: read.Path}
		hasSuccessor := isReadLater[onPath]
		isReadLater[onPath] = true
		missed := r.missedBy(i)
		if missed == none || timeBetween(&r.h.Operations[missed], read) < longLag {
			return nil
		}
		if hasSuccessor && isLeaderOnly()[read.Path] { // clients went on to the next leader
			return nil
		}
		if longestTimeWithoutFault(faults, r.h.Operations[missed].Return, read.Call) >= longLag {
			return fmt.Errorf("the read of event %d has long been stale, and nothing shows that its node caught up", read.Invoked)
		}
		return nil
	})
}

// longestTimeWithoutFault looks at the time between from and to. The faults are in the order in which they began.
func longestTimeWithoutFault(faults []histories.FaultSpan, from, to int64) time.Duration {
	longest := int64(0)
	for i := range faults {
		longest = max(longest, min(faults[i].From, to)-from)
		from = max(from, min(faults[i].To, to))
	}
	return time.Duration(max(longest, to-from))
}
