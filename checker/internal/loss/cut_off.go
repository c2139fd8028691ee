package loss

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/ownlog"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// An outage is a period in which no write succeeds. A leader that is cut off by a network partition
// may go on acknowledging writes that never leave it. Such writes hide an outage:
//
//	 1 s  n1 is cut off, and nobody takes over
//	 2 s  write 2 at n1  ok
//	30 s  write 9 at n1  ok
//	31 s  the partition heals
//	32 s  read           1, so the writes from 2 s to 30 s are lost
//
// This file finds these writes, so that the measurement of outages does not count them as successes.
//
// Suppose that a client had overwritten the key just before the read. Nothing would then show whether
// the writes of n1 survived. They count as maybe lost, and the outage is reported as only possible.
//
// The nodes that a partition cuts off are called its targets.

// CutOffWrites are writes that a node acknowledged while a partition cut it off. Both sets hold the
// positions at which the writes were invoked.
type CutOffWrites struct {
	// Lost has the writes that are or appear lost. MaybeLost has these too, and also the writes
	// that are not known to have survived.
	Lost, MaybeLost map[int32]bool
}

// Reported is what the verdict on a history says about lost writes.
type Reported struct {
	AreCounted, AreProven bool
	// Sends has the positions at which the lost messages among its anomalies were sent.
	Sends []int32
}

// FindCutOffWrites returns the lost and possibly lost writes of every partition in the history. found is the
// result of Find, and log is the system's own log, or nil.
//
// It first collects the losses that the checks know of. How it then treats the writes that the targets
// of a partition acknowledged depends on how much the checks know:
//
//   - They know every loss, for example from a complete log. Exactly those writes are lost.
//   - They know some losses, but there may be more. Those writes are lost, and so are the later writes
//     of the same target. The remaining writes are maybe lost.
//   - They know of no loss, but cannot rule one out. The writes of a minority are maybe lost, unless the
//     history shows that the cluster kept them.
func (s Finder) FindCutOffWrites(log *histories.Log, reported Reported, found Found) CutOffWrites {
	h := s.h
	apparent := found.Evidence.apparent
	cutOff := CutOffWrites{Lost: map[int32]bool{}, MaybeLost: map[int32]bool{}}
	// knownLost has the positions at which the writes that are or appear lost were invoked.
	var knownLost map[int32]bool
	// knowsAllLosses is set if every write outside knownLost has survived. The verdict shows that if it
	// has counted the lost writes, or has proved that every message was delivered.
	knowsAllLosses := reported.AreCounted || found.Evidence.Levels[verdicts.AtLeastOnce] == verdicts.Holds
	showsLoss := reported.AreProven || len(apparent) > 0
	faults := recorded.Faults(h)
	isPartition := func(f recorded.Fault) bool { return f.Traits.Any(histories.Cuts) }
	// The verdict says only that writes are lost. Find out which ones, if there is a partition.
	if showsLoss && slices.ContainsFunc(faults, isPartition) {
		knownLost, knowsAllLosses = s.findKnownLosses(log, reported, found.Proven)
		for write := range apparent {
			knownLost[write.Invoked] = true
		}
	}
	// roles tells which operations of this model are reads, and which are writes.
	roles := s.model.RolesIn(h)
	// neverHealed has the partitions so far that lasted to the end of the history. The key is a fault's
	// title, which is its name followed by its targets.
	neverHealed := map[string]bool{}
	for _, f := range faults {
		if !isPartition(f) {
			continue
		}
		// If the history shows no loss at all, a partition matters only if it may hide one. That takes
		// targets that are a minority, since a majority can commit its writes.
		mayHideLoss := !knowsAllLosses && cutsOffMinority(&f, h)
		if !showsLoss && !mayHideLoss {
			continue
		}
		// If the same targets were cut off earlier and never came back, the earlier partition has already
		// covered the writes of this one.
		if neverHealed[f.Title()] {
			continue
		}
		neverHealed[f.Title()] = f.Stop == histories.Open
		writes := acknowledgedWrites(&f, h, roles)
		if knowsAllLosses {
			cutOff.addKnownLosses(writes, knownLost)
			continue
		}
		// If some write is lost, any of these writes may be lost too. If no write is known to be lost,
		// these writes are still in doubt unless something shows that the cluster kept them.
		allInDoubt := len(writes) > 0 && (showsLoss || !targetsKeptTheirWrites(&f, h, roles, writes))
		cutOff.addInferredLosses(h, &f, writes, knownLost, allInDoubt)
	}
	return cutOff
}

func (c CutOffWrites) addLost(write *histories.Operation) {
	c.Lost[write.Invoked] = true
	c.MaybeLost[write.Invoked] = true
}

// addKnownLosses marks each of writes as lost that is in knownLost. It is for a knownLost that has every
// loss, so that all other writes have survived.
func (c CutOffWrites) addKnownLosses(writes []*histories.Operation, knownLost map[int32]bool) {
	for _, op := range writes {
		if knownLost[op.Invoked] {
			c.addLost(op)
		}
	}
}

// addInferredLosses is like addKnownLosses, for a knownLost that may be incomplete. Suppose that the
// target n1 acknowledged the writes 2, 3 and 4, and only 3 is known to be lost. If n1 could not
// replicate 3, it cannot have replicated 4 either, so 4 is marked as lost too. The write of 2 is marked
// as maybe lost if allInDoubt is true.
func (c CutOffWrites) addInferredLosses(h *histories.History, partition *recorded.Fault, writes []*histories.Operation, knownLost map[int32]bool, allInDoubt bool) {
	hasLostWrite := map[int16]bool{} // by node
	for _, op := range writes {
		if knownLost[op.Invoked] && partition.Hits(h.Nodes[op.Node]) {
			hasLostWrite[op.Node] = true
		}
		if knownLost[op.Invoked] || hasLostWrite[op.Node] {
			c.addLost(op)
		} else if allInDoubt {
			c.MaybeLost[op.Invoked] = true
		}
	}
}

// cutsOffMinority reports whether the targets of a partition are known to be its smaller side.
func cutsOffMinority(f *recorded.Fault, h *histories.History) bool {
	// History.Nodes always begins with the unnamed node.
	nodes := len(h.Nodes) - 1
	tookEffect := f.Acted() && !f.Leaked // Leaked means that some traffic still got through
	// A single target always counts, since the history may not name every node.
	isMinority := len(f.Targets) == 1 || (len(f.Targets) > 0 && 2*len(f.Targets) < nodes)
	return tookEffect && isMinority
}

// acknowledgedWrites returns the writes that the targets of a fault acknowledged while the fault
// lasted. If the history does not name the targets, the writes of all nodes count.
func acknowledgedWrites(f *recorded.Fault, h *histories.History, roles *recorded.Roles) (writes []*histories.Operation) {
	ops := recorded.InvokedAfter(h, f.Start)
	for i := 0; i < len(ops) && ops[i].Invoked < f.Stop; i++ {
		op := &ops[i]
		isAcknowledgedWrite := recorded.Acknowledged(op) && roles.Writes(op)
		if isAcknowledgedWrite && op.Completed < f.Stop && f.MayHit(h.Nodes[op.Node]) {
			writes = append(writes, op)
		}
	}
	return writes
}

// targetsKeptTheirWrites reports whether the cluster kept the writes that the targets of a
// partition acknowledged. writes has those writes, and must not be empty. Two things count as
// evidence after the partition has healed:
//
//   - A target acknowledges the first write, so it presumably still leads.
//   - Before that write, another node returns the value of the last of the targets' writes.
func targetsKeptTheirWrites(f *recorded.Fault, h *histories.History, roles *recorded.Roles, writes []*histories.Operation) bool {
	ops := recorded.InvokedAfter(h, f.Stop)
	for i := range ops {
		op := &ops[i]
		switch {
		case !recorded.Acknowledged(op):
		case roles.Writes(op):
			return f.Hits(h.Nodes[op.Node])
		case roles.Reads(op) && !f.Hits(h.Nodes[op.Node]):
			last := writes[len(writes)-1]
			if op.Key == last.Key && op.Result == model.Written(last) {
				return true
			}
		}
	}
	return false
}

// findKnownLosses returns the positions at which the provably lost writes were invoked. complete is
// set if no other write can be lost, as with a complete log or the final reads of a set.
func (s Finder) findKnownLosses(log *histories.Log, reported Reported, proven Proven) (invoked map[int32]bool, complete bool) {
	h := s.h.Fork() // FindLost may add values to the history
	invoked = map[int32]bool{}
	var lost []int32
	switch {
	case log != nil && log.Complete:
		lost, _ = ownlog.FindLost(h, log)
		complete = true
	case s.model.Object == model.Set && recorded.FinalReads(h) != histories.Open:
		lost = addsInNoFinalRead(h)
		complete = true
	case !s.model.ValuesAreLeaders:
		lost = proven.Writes
	}
	for _, i := range lost {
		invoked[h.Operations[i].Invoked] = true
	}
	for _, position := range reported.Sends {
		invoked[position] = true
	}
	return invoked, complete
}

// addsInNoFinalRead returns the additions to sets whose element no final read has, whatever their
// outcome. Sets without a final read are skipped.
func addsInNoFinalRead(h *histories.History) (lost []int32) {
	final := recorded.FinalReads(h)
	elements := map[int32]map[histories.Value]bool{} // by key
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != histories.Read || op.Outcome != histories.Happened || op.Invoked <= final {
			continue
		}
		if elements[op.Key] == nil {
			elements[op.Key] = map[histories.Value]bool{}
		}
		h.Data.Unpack(op.Result).EachElement(func(element histories.Value) { elements[op.Key][element] = true })
	}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F == histories.Add && elements[op.Key] != nil && !elements[op.Key][h.Data.Unpack(op.Argument)] {
			lost = append(lost, int32(i))
		}
	}
	return lost
}
