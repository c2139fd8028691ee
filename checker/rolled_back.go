package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file proves from the clients' history alone that acknowledged writes are lost, for use when
// the system's own log is not available. It serves Verdict.Lost. Operations are given as indexes
// into History.Operations. A position is the number of an event in the history, and so orders
// events in real time. Final reads are the reads after the system has settled.

// countRolledBackWrites sets v.Lost if acknowledged writes were rolled back. It does nothing if the
// system's own log is available, which gives a better count. It changes no level, since such a
// history is divergent anyway.
func (c *check) countRolledBackWrites(v *Verdict) {
	switch {
	case c.state.hasLog:
	case c.model.growth != nil:
		c.countLostAdds(v)
	case c.model.hasRegistersAsKeys():
		c.countLostWrites(v)
	}
}

// mayShowRollback reports whether a verdict is bad enough for its reads to show that a write was rolled back.
func mayShowRollback(v *Verdict) bool {
	return v.Verdict != ClassOrderedLag && (v.Kept == Violated || v.Verdict == ClassDivergent || v.Levels[Linearizable] == Violated)
}

// countLostAdds is countRolledBackWrites for sets and counters.
func (c *check) countLostAdds(v *Verdict) {
	if !mayShowRollback(v) {
		return
	}
	lost := countMissingAdds(c.h, &c.spec, c.model.growth)
	if lost.Writes == 0 {
		return
	}
	if c.countsEachLoss() {
		for _, text := range describeLostAddsByNode(c.h) {
			v.Warn(CodeRolledBack, text)
		}
	}
	v.LostAtLeast = lost.Writes < lost.Acknowledged && !c.countsEachLoss()
	v.concludeLoss(lost)
}

// countsEachLoss reports whether the final reads show exactly which writes are missing. They do for
// a set, but not for a counter.
func (c *check) countsEachLoss() bool { return c.spec.Model == model.Set }

// describeFirstLoss returns a warning about the first write in r.lost, which must not be empty.
// namesLeaders reports whether the values of some operations are leaders.
func (r *rollbackFinder) describeFirstLoss(namesLeaders func(ops []int32) bool) string {
	first := histories.Open
	for write := range r.lost {
		first = min(first, write)
	}
	h := r.h
	write := &h.Operations[first]
	read := &h.Operations[r.lost[first]]
	if namesLeaders([]int32{first}) {
		return fmt.Sprintf("the change of leader in event %d counts as a lost write, since later answers lack it; the store behind the nodes may still have it", write.Completed)
	}
	if read.F != histories.Read {
		return fmt.Sprintf(
			"the first lost write has the value %s, and was acknowledged in event %d with version %d; after a change of leader, event %d gave that version to the write of %s",
			h.Data.Unpack(model.Written(write)), write.Completed, write.Version, read.Completed, h.Data.Unpack(model.Written(read)))
	}
	return fmt.Sprintf(
		"the first lost write is that of %s, acknowledged in event %d; the read in event %d shows that it was rolled back to %s. More may be lost: without the system's own log, a write that was overwritten leaves no trace",
		h.Data.Unpack(model.Written(write)), write.Completed, read.Completed, h.Data.Unpack(read.Result))
}

// rollbackFinder finds writes to registers that were rolled back. A read of an old value is no
// proof: it may be due to lag, a cache, or a node that has yet to replay its log. Nor is it a proof
// that the newer value is never read again, since it may have been overwritten. A write counts as
// rolled back if its value never comes back, and
//
//   - every node returns an older value after the system has settled, or
//   - every node does so after a fault, the node that acknowledged the write went back, and the
//     system went on without the write: a node has already returned a later write, or a
//     compare-and-set has succeeded on the older value, or
//   - a later leader does so, which has never returned a newer value, although it has already
//     returned a later write of its own, or
//   - a later leader gives the version of the write to another write.
type rollbackFinder struct {
	h *histories.History
	// writes has the acknowledged writes of each key.
	writes [][]int32
	// reads has the reads whose value some write explains.
	reads []int32
	// values says what each of these reads and writes returned or wrote, indexed like
	// History.Operations. Its field Begun is the position at which the value's write was sent, and
	// Known is the position by which that write had certainly taken effect.
	values []written.State
	// lastSwaps has, for each write, when the last compare-and-set began that succeeded on its
	// value.
	lastSwaps    map[*written.Write]int32
	acknowledged int
	// lost is the result. It maps each lost write to a read or write that proves the loss.
	lost map[int32]int32
	// disruptions has the result of findDisruptions for each node.
	disruptions [][]histories.Moment
}

// findRolledBack applies all rules of rollbackFinder. The result's field lost has the writes that
// were rolled back.
func findRolledBack(h *histories.History, index *written.Index) *rollbackFinder {
	r := &rollbackFinder{h: h, writes: make([][]int32, len(h.Keys)), lost: map[int32]int32{}, lastSwaps: map[*written.Write]int32{}}
	if len(h.Faults) == 0 {
		return r
	}
	r.values = make([]written.State, len(h.Operations))
	// Without faults or changes of leader, only the final reads can prove a loss.
	if len(h.FaultSpans()) == 0 && len(h.Terms()) <= 1 {
		r.addKeysThatMayEndStale(index)
		r.findLostAtFinalReads()
		return r
	}
	for i := range int32(len(h.Operations)) {
		r.addOperation(index, i)
	}
	r.findDisruptions()
	r.findLostAtNextLeader()
	r.findLostAfterFault()
	r.findLostAtFinalReads()
	r.findLostAtReusedVersions()
	return r
}

// addKeysThatMayEndStale calls addOperation for the writes and final reads of the keys that may
// have lost a write. To save time, it skips each key whose last acknowledged write is in a final
// read, and only counts its writes. If just one node is stuck, that skips nearly all keys.
func (r *rollbackFinder) addKeysThatMayEndStale(index *written.Index) {
	ops := r.h.Operations
	final := recorded.FinalReads(r.h)
	lastWrites := make([]*histories.Operation, len(r.h.Keys))
	endsFresh := make([]bool, len(r.h.Keys))
	for i := range ops {
		op := &ops[i]
		last := lastWrites[op.Key]
		switch {
		case op.Outcome != histories.Happened:
		case op.F != histories.Read:
			lastWrites[op.Key] = op
			endsFresh[op.Key] = false
		case op.Invoked > final && last != nil && order.Writes(last) && op.Result == order.WroteOrSaw(last) && index.IsInformative(op):
			endsFresh[op.Key] = index.Register(written.Key(op.Key)) != nil
		}
	}
	for i := range int32(len(ops)) {
		op := &ops[i]
		isRead := op.F == histories.Read
		switch {
		case !endsFresh[op.Key] && (!isRead || op.Invoked > final):
			r.addOperation(index, i)
		case !isRead && op.Outcome == histories.Happened:
			r.acknowledged++
		}
	}
}

// addOperation looks up what a successful operation wrote or returned.
func (r *rollbackFinder) addOperation(index *written.Index, i int32) {
	op := &r.h.Operations[i]
	register := index.Register(written.Key(op.Key))
	if op.Outcome != histories.Happened || register == nil {
		return
	}
	if op.F == histories.CAS {
		if swapped := register.Candidates(written.Entry{Operation: op, Datum: op.Argument}).Only(); swapped != nil {
			r.lastSwaps[swapped] = op.Invoked
		}
	}
	if write := register.WriteOf(op); write != nil {
		r.values[i] = write.State()
		r.acknowledged++
		r.writes[op.Key] = append(r.writes[op.Key], i)
		return
	}
	read := written.Entry{Operation: op, Datum: op.Result}
	if op.F == histories.Read && index.IsInformative(op) && register.Explains(read) {
		r.values[i] = register.StateReadBy(read)
		r.reads = append(r.reads, i)
	}
}

// findDisruptions lists for each node the moments at which it may have lost its memory, or begun to
// answer for another leader: every takeover, and the start and end of each fault that may have hit
// it. The list is sorted by position. Each entry's Earliest is lowered to the minimum over all
// later entries, so that keptStateBetween needs to look at only one entry.
func (r *rollbackFinder) findDisruptions() {
	faults := recorded.Faults(r.h)
	terms := r.h.Terms()
	for _, node := range r.h.Nodes {
		var all []histories.Moment
		for _, t := range terms {
			all = append(all, t.Began)
		}
		for _, f := range faults {
			if !f.MayHit(node) {
				continue
			}
			end := histories.Moment{Earliest: f.To, Position: f.Stop}
			if f.MayKill() && f.Hits(node) {
				end.Earliest = f.From
			}
			all = append(all, histories.Moment{Earliest: f.From, Position: f.Start}, end)
		}
		slices.SortFunc(all, func(a, b histories.Moment) int { return cmp.Compare(a.Position, b.Position) })
		for i := len(all) - 2; i >= 0; i-- {
			all[i].Earliest = min(all[i].Earliest, all[i+1].Earliest)
		}
		r.disruptions = append(r.disruptions, all)
	}
}

// keptStateBetween reports whether nothing disrupted a node between two of its reads, so that at the
// second it still had what it showed at the first.
func (r *rollbackFinder) keptStateBetween(first int32, second *histories.Operation) bool {
	all := r.disruptions[second.Node]
	from := r.h.Operations[first].Invoked
	n := sort.Search(len(all), func(i int) bool { return all[i].Position > from })
	return second.Node != 0 && (n == len(all) || (all[n].Position > second.Completed && all[n].Earliest >= second.Return))
}

// newestReads holds, for each node and path, the read that returned the latest write since the node
// was last disrupted. A node applies writes in order, so it has passed all writes that were
// acknowledged before that write began.
type newestReads map[recorded.NodeAndPath]int32

// appliedBefore returns a position such that the node had passed all writes acknowledged before it
// when it answered read. It returns 0 if the earlier reads in p do not show that. If counts is set,
// it then records read in p as evidence for later calls.
func (r *rollbackFinder) appliedBefore(p newestReads, read int32, counts bool) (position int32) {
	op := &r.h.Operations[read]
	at := recorded.NodeAndPath{Node: op.Node, Path: op.Path}
	proof, known := p[at]
	stillValid := known && r.keptStateBetween(proof, op)
	if stillValid && r.h.Operations[proof].Precedes(op) {
		position = max(0, r.values[proof].Begun)
	}
	if counts && (!stillValid || r.values[read].Begun > r.values[proof].Begun) {
		p[at] = read
	}
	return position
}

// markLost records as lost the writes that are certainly newer than the value that read returned,
// and were acknowledged before the position before. It goes from the newest write backwards. It
// stops at a write for which survived is true, since that write may have overwritten the earlier
// ones.
func (r *rollbackFinder) markLost(read, before int32, survived func(*written.Write) bool) {
	all, known := r.writes[r.h.Operations[read].Key], r.values[read].Known
	n := sort.Search(len(all), func(i int) bool { return r.h.Operations[all[i]].Invoked > before })
	for _, write := range slices.Backward(all[:n]) {
		f := r.values[write].Write
		if _, done := r.lost[write]; done || f.Begun <= known || survived(f) {
			return
		}
		if f.Completed < before {
			r.lost[write] = read
		}
	}
}

// findLostAtNextLeader finds the writes of a leader that the next one does not have.
//
//	a leads
//	write x 1 at a
//	write x 2 at a
//	b leads
//	write y 5 at b
//	read y 5 at b
//	read x 1 at b
//
// The read of y shows that b has applied its own write, which comes after every write of a that it
// will ever apply. So the write of 2 is lost. Without the read of y, b might only lag.
func (r *rollbackFinder) findLostAtNextLeader() {
	terms := slices.DeleteFunc(r.h.Terms(), func(t histories.Term) bool { return !t.Key.IsNil() })
	cached := r.findCachedPaths()
	now := 0
	proofs := newestReads{} // reads of the leader's own latest write
	// shown has, for each node and key, when the newest write began that the node has returned on
	// any path.
	shown := map[nodeAndKey]int32{}
	for _, i := range r.reads {
		op, f := &r.h.Operations[i], r.values[i]
		at := nodeAndKey{op.Node, op.Key}
		newest := shown[at]
		if f.Write.Begun > newest {
			shown[at] = f.Write.Begun
		}
		for ; now+1 < len(terms) && terms[now+1].Began.Position < op.Invoked; now++ {
			clear(proofs)
		}
		if now == 0 || cached[op.Path] || r.h.Nodes[op.Node] != terms[now].Node || terms[now-1].Node == terms[now].Node {
			continue
		}
		readsOwnWrite := !f.IsInitial() && !f.IsAmbiguous() && f.Node == op.Node
		neverShowedNewer := newest == 0 || newest <= f.Known
		if passed := r.appliedBefore(proofs, i, readsOwnWrite); passed > 0 && neverShowedNewer {
			r.markLost(i, passed, func(f *written.Write) bool {
				return r.h.Nodes[f.Node] != terms[now-1].Node || f.LastReadElsewhere > op.Invoked
			})
		}
	}
}

// findLostAfterFault finds the writes that their node has taken back after a fault, and no other has.
//
//	write x 1 at a
//	a fault begins
//	write x 2 at a
//	read x 2 at a
//	the fault ends
//	write y 5 at a
//	read y 5 at a
//	read x 1 at a, and then at every other node that was asked for x
//
// The read of y shows that a is past the write of 2, and yet a no longer has that value. Without the
// read of y, a might still be replaying its log.
func (r *rollbackFinder) findLostAfterFault() {
	// lastRead is the last read of a register at one node and path, and the result of appliedBefore for it.
	type lastRead struct {
		at           recorded.NodeAndPath
		read, passed int32
	}
	type register struct {
		last []lastRead
		back int32 // the position at which a node last went back; 0 if none did
	}
	faults := recorded.Faults(r.h)
	registers := make([]register, len(r.h.Keys))
	proofs := newestReads{}
	for _, i := range r.reads {
		op := &r.h.Operations[i]
		reg := &registers[op.Key]
		at := recorded.NodeAndPath{Node: op.Node, Path: op.Path}
		n := slices.IndexFunc(reg.last, func(last lastRead) bool { return last.at == at })
		if n < 0 {
			n = len(reg.last)
			reg.last = append(reg.last, lastRead{})
		} else if last := reg.last[n].read; r.h.Operations[last].Precedes(op) {
			had := r.values[last]
			// Step 1: notice a node that goes back from a write that it acknowledged itself, with a
			// fault in between.
			undidOwnWrite := r.values[i].Known < had.Begun && !had.IsAmbiguous() && had.Node == op.Node
			meanwhile := func(f recorded.Fault) bool { return f.Overlaps(had.Begun, op.Completed) }
			if undidOwnWrite && slices.ContainsFunc(faults, meanwhile) {
				reg.back = op.Invoked
			}
		}
		reg.last[n] = lastRead{at: at, read: i, passed: r.appliedBefore(proofs, i, true)}
		if reg.back == 0 {
			continue
		}
		// Step 2: once every node and path has been read since then, the writes that are newer than
		// all these reads are lost, if the system has gone on past them.
		newest := i
		all := true
		passed := int32(0)
		for _, last := range reg.last {
			passed = max(passed, last.passed)
			newest = r.maybeNewerRead(newest, last.read)
			all = all && r.h.Operations[last.read].Invoked >= reg.back
		}
		if all {
			r.markLost(newest, min(reg.back, max(passed, r.lastSwaps[r.values[newest].Write])), func(f *written.Write) bool { return f.LastRead > op.Invoked })
		}
	}
}

// maybeNewerRead returns whichever of two reads returned the value that became known later, and so
// may be the newer value.
func (r *rollbackFinder) maybeNewerRead(a, b int32) int32 {
	if cmp.Or(cmp.Compare(r.values[a].Known, r.values[b].Known), cmp.Compare(b, a)) > 0 {
		return a
	}
	return b
}

// findLostAtFinalReads finds the writes that are newer than all final reads of a system that has settled.
//
//	write x 1
//	write x 2
//	the system settles
//	read x 1
//
// Nothing lags once the system has settled. No write can have replaced 2 by 1 either, since every write
// of 1 took effect before the write of 2 began.
func (r *rollbackFinder) findLostAtFinalReads() {
	if !settled(r.h) {
		return
	}
	final := recorded.FinalReads(r.h)
	newest := map[int32]int32{}
	for _, i := range r.reads {
		if op := &r.h.Operations[i]; op.Invoked > final {
			if other, some := newest[op.Key]; some {
				i = r.maybeNewerRead(i, other)
			}
			newest[op.Key] = i
		}
	}
	for _, read := range newest {
		r.markLost(read, final+1, func(*written.Write) bool { return false })
	}
}
