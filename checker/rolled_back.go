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
// the system's own log is not available. The result goes into Verdict.Lost.
//
// Operations are given as indexes into History.Operations. A position is the number of an event in
// the history, and so orders events in real time. Operation.Invoked and Operation.Completed are
// positions, while Call and Return are clock times. A path is a way to read, such as from a cache.
// A term is the period in which one node leads. Final reads are the reads after all faults are
// healed and the system has settled.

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

// mayShowRollback reports whether a verdict is bad enough for its reads to show that a write
// was rolled back. That takes some violation, and one that lag alone does not explain.
func mayShowRollback(v *Verdict) bool {
	brokePromise := v.Kept == Violated
	hasViolation := brokePromise || v.Verdict == ClassDivergent || v.Levels[Linearizable] == Violated
	return hasViolation && v.Verdict != ClassOrderedLag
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
	// The count is only a lower bound, unless it is exact or already covers every write.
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
	if read.F != histories.Read { // the proof is a write that reused the version
		return fmt.Sprintf(
			"the first lost write has the value %s, and was acknowledged in event %d with version %d; after a change of leader, event %d gave that version to the write of %s",
			h.Data.Unpack(model.Written(write)), write.Completed, write.Version, read.Completed, h.Data.Unpack(model.Written(read)))
	}
	return fmt.Sprintf(
		"the first lost write has the value %s, and began in event %d; the read that began in event %d shows that it was rolled back to %s. More may be lost: without the system's own log, a write that was overwritten leaves no trace",
		h.Data.Unpack(model.Written(write)), write.Invoked, read.Invoked, h.Data.Unpack(read.Result))
}

// rollbackFinder finds writes to registers that were rolled back. A read of an old value is no
// proof: it may be due to lag, a cache, or a node that has yet to replay its log. Nor is it a proof
// that the newer value is never read again, since it may have been overwritten. A write counts as
// rolled back if its value never comes back, and one of four rules applies. Each rule has a method,
// whose comment gives an example:
//
//   - findLostAtFinalReads: all final reads return an older value.
//   - findLostAfterFault: after a fault, the node that acknowledged the write goes back to an older
//     value, all other nodes return an older value too, and the system goes on without the write.
//   - findLostAtNextLeader: the next leader returns an older value, although it is up to date.
//   - findLostAtReusedVersions: the next leader gives the write's version to another write.
type rollbackFinder struct {
	h *histories.History
	// writes has the acknowledged writes of each key.
	writes [][]int32
	// reads has the reads whose value some write explains.
	reads []int32
	// values says what each of these reads and writes returned or wrote, indexed like
	// History.Operations. The field Begun is the position at which the value's write was sent, and
	// Known is the position by which that write had certainly taken effect. So the value x is
	// certainly older than y if x.Known < y.Begun. LastRead is the position at which the last read
	// of the value began, and LastReadElsewhere is the same for nodes other than the writing one.
	// A value is ambiguous if several writes may have produced it.
	values []written.State
	// lastSwaps has, for each write, the position at which the last compare-and-set began that
	// succeeded on its value.
	lastSwaps map[*written.Write]int32
	// acknowledged counts the acknowledged writes.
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
	// Every rule needs a fault, a change of leader or the event "final-reads". History.Faults has
	// the events of all three kinds.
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
		case op.Invoked > final && returnsValueOf(op, last) && index.IsInformative(op):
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

// returnsValueOf reports whether a read returned the value that write wrote. write may be nil.
func returnsValueOf(read, write *histories.Operation) bool {
	return write != nil && order.Writes(write) && read.Result == order.WroteOrSaw(write)
}

// addOperation looks up what a successful operation on a register wrote or returned, and adds it to
// the tables of r. It ignores all other operations, and reads of values that nobody wrote.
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
// it. The list is sorted by position.
//
// A disruption may be recorded later than it happened, so each entry also has the earliest clock
// time at which it can have happened. That time is lowered to the minimum over all later entries,
// so that keptStateBetween needs to look at only one entry.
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
			// A killed node may have restarted at any time before the end was recorded.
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
	if second.Node == 0 { // the history does not say which node answered
		return false
	}
	// The next disruption must come after the second read, both by position and by the clock.
	return n == len(all) || (all[n].Position > second.Completed && all[n].Earliest >= second.Return)
}

// newestReads holds, for each node and path, the read that returned the latest write since the node
// was last disrupted. A node applies writes in order, so it has passed all writes that were
// acknowledged before that write began.
type newestReads map[recorded.NodeAndPath]int32

// trackProgress returns how far a node had come when it answered read: it had passed all writes that
// were acknowledged before the returned position. The result is 0 if the earlier reads in newest do
// not show any progress. If isEvidence is set, read is then recorded in newest for later calls.
func (r *rollbackFinder) trackProgress(newest newestReads, read int32, isEvidence bool) (position int32) {
	op := &r.h.Operations[read]
	at := recorded.NodeAndPath{Node: op.Node, Path: op.Path}
	proof, hasProof := newest[at]
	stillValid := hasProof && r.keptStateBetween(proof, op)
	if stillValid && r.h.Operations[proof].Precedes(op) {
		position = max(0, r.values[proof].Begun) // Begun is -1 for the initial value
	}
	if isEvidence && (!stillValid || r.values[read].Begun > r.values[proof].Begun) {
		newest[at] = read
	}
	return position
}

// markLost records as lost the writes that are certainly newer than the value that read returned,
// and were acknowledged before the position before. It goes from the newest write backwards. It
// stops at a write for which survived is true, since that write may have overwritten the earlier
// ones. It also stops at a write that an earlier call has marked.
func (r *rollbackFinder) markLost(read, before int32, survived func(*written.Write) bool) {
	writes := r.writes[r.h.Operations[read].Key]
	n := sort.Search(len(writes), func(i int) bool { return r.h.Operations[writes[i]].Invoked > before })
	for _, i := range slices.Backward(writes[:n]) {
		write := r.values[i].Write
		_, isMarked := r.lost[i]
		isNewerThanRead := write.Begun > r.values[read].Known
		if isMarked || !isNewerThanRead || survived(write) {
			return
		}
		if write.Completed < before {
			r.lost[i] = read
		}
	}
}

// findLostAtNextLeader finds the writes of a leader that the next one does not have.
//
//	n1 leads
//	write x 1 at n1
//	write x 2 at n1
//	n2 leads
//	write y 5 at n2
//	read y 5 at n2
//	read x 1 at n2
//
// The read of y shows that n2 has applied its own write, which comes after every write of n1 that
// n2 will ever apply. So the write of 2 is lost. Without the read of y, n2 might only lag.
func (r *rollbackFinder) findLostAtNextLeader() {
	// Keep the terms of the cluster's leaders. The leader of a single key has a Key.
	terms := slices.DeleteFunc(r.h.Terms(), func(t histories.Term) bool { return !t.Key.IsNil() })
	isCache := r.findCachedPaths()
	now := 0                // the index of the term in which the current read began
	proofs := newestReads{} // reads of the leader's own latest write
	// newestShown has, for each node and key, when the newest write began that the node has returned
	// on any path.
	newestShown := map[nodeAndKey]int32{}
	for _, i := range r.reads {
		op := &r.h.Operations[i]
		value := r.values[i]
		at := nodeAndKey{op.Node, op.Key}
		shownBefore := newestShown[at]
		if value.Write.Begun > shownBefore {
			newestShown[at] = value.Write.Begun
		}
		for ; now+1 < len(terms) && terms[now+1].Began.Position < op.Invoked; now++ {
			clear(proofs)
		}
		if now == 0 || isCache[op.Path] {
			continue
		}
		oldLeader := terms[now-1].Node
		newLeader := terms[now].Node
		if r.h.Nodes[op.Node] != newLeader || oldLeader == newLeader {
			continue
		}
		readsOwnWrite := !value.IsInitial() && !value.IsAmbiguous() && value.Node == op.Node
		passed := r.trackProgress(proofs, i, readsOwnWrite)
		// A leader that has returned a newer value did receive it, so this rule does not apply.
		neverShowedNewer := shownBefore == 0 || shownBefore <= value.Known
		if passed > 0 && neverShowedNewer {
			// Only the old leader's writes count, and only if no other node returns them later.
			r.markLost(i, passed, func(write *written.Write) bool {
				return r.h.Nodes[write.Node] != oldLeader || write.LastReadElsewhere > op.Invoked
			})
		}
	}
}

// findLostAfterFault finds the writes that their node has taken back after a fault, and that no
// other node has.
//
//	write x 1 at n1
//	a fault begins
//	write x 2 at n1
//	read x 2 at n1
//	the fault ends
//	write y 5 at n1
//	read y 5 at n1
//	read x 1 at n1, and then at every other node that was asked for x
//
// The read of y shows that n1 is past the write of 2, and yet n1 no longer has that value. Without
// the read of y, n1 might still be replaying its log. A compare-and-set that succeeds on the old
// value 1 shows the same as the read of y: the system has gone on without the write of 2.
func (r *rollbackFinder) findLostAfterFault() {
	// lastRead is the last read of a register at one node and path, with its result of trackProgress.
	type lastRead struct {
		at           recorded.NodeAndPath
		read, passed int32
	}
	type register struct {
		last       []lastRead
		wentBackAt int32 // the position at which a node last took back a write; 0 if none did
	}
	faults := recorded.Faults(r.h)
	registers := make([]register, len(r.h.Keys))
	proofs := newestReads{}
	for _, i := range r.reads {
		op := &r.h.Operations[i]
		reg := &registers[op.Key]
		at := recorded.NodeAndPath{Node: op.Node, Path: op.Path}
		// Step 1: notice a node that takes back a write.
		n := slices.IndexFunc(reg.last, func(last lastRead) bool { return last.at == at })
		if n < 0 {
			n = len(reg.last)
			reg.last = append(reg.last, lastRead{})
		} else if r.tookBackOwnWrite(reg.last[n].read, i, faults) {
			reg.wentBackAt = op.Invoked
		}
		const isEvidence = true // a read of any node's write shows progress
		reg.last[n] = lastRead{at: at, read: i, passed: r.trackProgress(proofs, i, isEvidence)}
		if reg.wentBackAt == 0 {
			continue
		}
		// Step 2: wait until every node and path that served the key has been read since then.
		newest := i
		allReadSince := true
		passed := int32(0)
		for _, last := range reg.last {
			passed = max(passed, last.passed)
			newest = r.maybeNewerRead(newest, last.read)
			allReadSince = allReadSince && r.h.Operations[last.read].Invoked >= reg.wentBackAt
		}
		if !allReadSince {
			continue
		}
		// Step 3: a write that is newer than all these reads is lost if it was acknowledged before
		// the node went back, the system has gone on past it, and it is never read again.
		wentOnAt := max(passed, r.lastSwaps[r.values[newest].Write])
		isReadAgain := func(write *written.Write) bool { return write.LastRead > op.Invoked }
		r.markLost(newest, min(reg.wentBackAt, wentOnAt), isReadAgain)
	}
}

// tookBackOwnWrite takes two reads of one key at one node. It reports whether the first returned a
// write that this node had accepted itself, and the second then returned an older value. Some fault
// must have been in force between that write and the second read.
func (r *rollbackFinder) tookBackOwnWrite(first, second int32, faults []recorded.Fault) bool {
	secondRead := &r.h.Operations[second]
	had := r.values[first]
	wentBack := r.h.Operations[first].Precedes(secondRead) && r.values[second].Known < had.Begun
	if !wentBack || had.IsAmbiguous() || had.Node != secondRead.Node {
		return false
	}
	return slices.ContainsFunc(faults, func(f recorded.Fault) bool { return f.Overlaps(had.Begun, secondRead.Completed) })
}

// maybeNewerRead returns whichever of two reads returned the value that became known later, and so
// may be the newer value. In a tie it returns the read that began first.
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
	newest := map[int32]int32{} // by key: the final read of the newest value
	for _, i := range r.reads {
		if op := &r.h.Operations[i]; op.Invoked > final {
			if other, ok := newest[op.Key]; ok {
				i = r.maybeNewerRead(i, other)
			}
			newest[op.Key] = i
		}
	}
	// No final read has a newer value, so no newer write survived. The position final itself is
	// included, since the event "final-reads" may share it with an acknowledgement.
	noneSurvived := func(*written.Write) bool { return false }
	for _, read := range newest {
		r.markLost(read, final+1, noneSurvived)
	}
}
