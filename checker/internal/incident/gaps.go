package incident

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// A gap is a part of the history in which a node may have led whose term is not recorded. That node would later be a
// deposed leader, and pass for a follower:
//
//	write 1 at a
//	a is cut off
//	b leads          the first leader that is recorded
//	write 2 at b
//	read 1 at a
//
// A term that has left no trace at all is taken not to exist.
type gap struct {
	// from and to are positions, and after is the last term before them, if any.
	from, to int32
	after    *leaderTerm
	// write is the first that suggests the gap. It is nil before the first term.
	write *histories.Operation
	// node is set if the only trace is that the writes moved to it. Otherwise any node may have led.
	node string
	// isSure is set if some leader must be missing.
	isSure bool
}

func (a *Account) findGaps() {
	forwards := slices.ContainsFunc(a.terms, a.provesForwarding)
	for _, r := range a.terms {
		if r.before == nil {
			r.of.gaps = a.gapsBefore(r)
		}
		if r.epochsUntilNext() == 1 {
			continue
		}
		acks := completedBetween(r.of.acks, r.Began.Position, r.after.recordedAt())
		r.of.gaps = append(r.of.gaps, a.gapsWithoutLeader(r, acks)...)
		if a.writes.declared || (!forwards && !a.excludesOtherTerms(r)) {
			r.of.gaps = append(r.of.gaps, a.gapsWhereWritesMoved(r, acks)...)
		}
	}
}

// provesForwarding reports whether a follower acknowledged a write in a term after which none can be missing.
func (a *Account) provesForwarding(r *leaderTerm) bool {
	isForwarded := func(write *histories.Operation) bool {
		return a.roleWhenSent(r.of, write) == following && a.isUnexplained(r, write)
	}
	return a.excludesOtherTerms(r) && slices.ContainsFunc(completedBetween(r.of.acks, r.Began.Position, r.after.recordedAt()), isForwarded)
}

// gapsBefore returns a gap if another node may have led before the first term that is recorded.
func (a *Account) gapsBefore(first *leaderTerm) []gap {
	g := gap{to: first.Began.Position}
	acks := completedBetween(first.of.acks, -1, g.to)
	mayHaveLed := false
	for _, write := range acks {
		g.isSure = g.isSure || write.Return < first.Began.Earliest-episodeGap
		if a.nodeOf(write) != first.Node && (!a.timed || write.Return < first.Began.Earliest) {
			mayHaveLed = true
			g.isSure = g.isSure || (write.Node != 0 && !a.forwardsWrites())
		}
	}
	deposes := func(f recorded.Fault) bool {
		return f.Start < g.to && takesOut(&f) && !f.Hits(first.Node) && len(acks) > 0 && acks[0].Completed < f.Start
	}
	g.isSure = g.isSure || slices.ContainsFunc(a.faults, deposes)
	if !mayHaveLed && !g.isSure {
		return nil
	}
	return []gap{g}
}

// excludesOtherTerms reports whether no term can be missing between one and the next. Either their epochs are
// consecutive, or somebody kept asking the nodes.
func (a *Account) excludesOtherTerms(r *leaderTerm) bool {
	switch {
	case r.epochsUntilNext() == 1 || a.isWatched(r):
		return true
	case len(r.claims) == 0:
		return false
	case r.after != nil:
		return r.wasPolled() && r.after.wasPolled()
	}
	last := r.claims[len(r.claims)-1]
	isSameTerm := r.wasPolled() || (r.Epoch != histories.Version{} && last.Epoch == r.Epoch)
	return isSameTerm && len(completedBetween(r.of.acks, last.At.Position, histories.Open)) == 0
}

// isWatched reports whether the recorder of a term watched all nodes: it lists them, and dates their terms.
func (a *Account) isWatched(r *leaderTerm) bool { return r.dated && a.knowsMembers }

// wasPolled reports whether the node was asked for its role again and again.
func (r *leaderTerm) wasPolled() bool { return len(r.claims) >= 3 }

// epochsUntilNext returns by how much the epoch of the next term is higher, or 0 if that is not known.
func (r *leaderTerm) epochsUntilNext() int64 {
	own, hasOwn := r.Epoch.Get()
	if !hasOwn || r.after == nil {
		return 0
	}
	next, _ := r.after.Epoch.Get()
	return max(0, next-own)
}

// isUnexplained reports whether a write in the time of a term was at none of the leaders that are recorded.
func (a *Account) isUnexplained(r *leaderTerm, write *histories.Operation) bool {
	node := a.nodeOf(write)
	mayBeNext := r.after.mayHaveBegun(write) && (node == r.after.Node || r.after.dated)
	return node != r.Node && !mayBeNext && !a.wasAtLeader(r.of, write)
}

// gapsWithoutLeader returns a gap from where the writes of a term may have gone on without its leader, and one from where
// they must have.
func (a *Account) gapsWithoutLeader(r *leaderTerm, acks []*histories.Operation) (gaps []gap) {
	mayMissTerms := !a.excludesOtherTerms(r)
	trouble := histories.Open
	if mayMissTerms {
		trouble = a.firstTrouble(r)
	}
	for _, write := range acks {
		isElsewhere := a.nodeOf(write) != r.Node && (write.Node != 0 || mayMissTerms)
		g := gap{from: write.Invoked, to: r.after.recordedAt(), after: r, write: write}
		g.isSure = isElsewhere && write.Invoked > r.Began.Position && a.wasOutDuring(r, write) && !r.after.mayHaveBegun(write) && a.isUnexplained(r, write)
		if g.isSure {
			return append(gaps, g)
		}
		mayBeForOther := isElsewhere || a.forwardsWrites()
		skipsEpoch := r.epochsUntilNext() > 1 && (mayBeForOther || r.successor == nil)
		outlastsTrouble := write.Invoked > trouble && mayBeForOther && (r.after == nil || write.Return < r.after.Began.Earliest-episodeGap)
		if gaps == nil && mayMissTerms && (skipsEpoch || outlastsTrouble) {
			gaps = []gap{g}
		}
	}
	return gaps
}

// firstTrouble returns the position from which the leader of a term may have been out, or histories.Open.
func (a *Account) firstTrouble(r *leaderTerm) int32 {
	first := r.firstOutage()
	if r.Resigned != nil {
		first = min(first, r.Resigned.Position)
	}
	during := Between(r.Began.Position, min(first, r.after.recordedAt()), r.Node)
	for _, f := range during.Candidates(a.faults) {
		if f.Start > r.Began.Position && takesOut(f) {
			return f.Start
		}
	}
	return first
}

// firstOutage returns the position from which the leader of a term first served nothing for a while, or histories.Open.
func (r *leaderTerm) firstOutage() int32 {
	var first *histories.Operation // of the failures in a row
	for _, op := range r.operationsAfter(r.Began.Position) {
		switch {
		case op.Outcome == histories.Happened:
			first = nil
		case first == nil:
			first = op
		case op.Call-first.Call > episodeGap:
			return first.Invoked
		}
	}
	return histories.Open
}

// gapsWhereWritesMoved returns a gap for each other node that took the writes of a term: at all if only leaders do, alone for
// a while, or from the leader's last one until the next term.
func (a *Account) gapsWhereWritesMoved(r *leaderTerm, acks []*histories.Operation) (gaps []gap) {
	withoutIt := len(acks) // the index from which no write is at the leader
	for withoutIt > 0 && a.nodeOf(acks[withoutIt-1]) != r.Node {
		withoutIt--
	}
	firstAt := map[string]int{}       // the index of each node's first write
	var runStart *histories.Operation // of the writes in a row at one node
	for i, write := range acks {
		node := a.nodeOf(write)
		if node != "" && (runStart == nil || runStart.Node != write.Node) {
			runStart = write
		}
		if node == "" || !a.isUnexplained(r, write) || a.mayBeOldLeaders(r, write) || slices.ContainsFunc(gaps, func(g gap) bool { return g.node == node }) {
			continue
		}
		if _, seen := firstAt[node]; !seen {
			firstAt[node] = i
		}
		first := acks[firstAt[node]]
		if a.writes.declared || write.Return-runStart.Return > episodeGap || (r.after != nil && firstAt[node] >= withoutIt) {
			gaps = append(gaps, gap{from: first.Invoked, to: r.after.recordedAt(), after: r, write: first, node: node})
		}
	}
	return gaps
}

// mayBeOldLeaders reports whether a write in a term was at the leader before, which had had no time to hear of that term.
func (a *Account) mayBeOldLeaders(r *leaderTerm, write *histories.Operation) bool {
	old := r.before
	if old == nil || old.Node != a.nodeOf(write) {
		return false
	}
	return a.roleWhenSent(r.of, write) != following && (a.excludesOtherTerms(r) || (old.lostToFault() && old.fault.Stop != histories.Open && write.Call-episodeGap < old.fault.To))
}

// wasOutDuring reports whether the leader of a term cannot have committed a write.
func (a *Account) wasOutDuring(r *leaderTerm, write *histories.Operation) bool {
	role, from := r.record().roleAt(a.sent(write))
	return (role == following && from == resigned) || slices.ContainsFunc(r.record().faults, func(f *recorded.Fault) bool { return f.Start > r.Began.Position && a.bypassed(f, write) })
}

// mayHaveLedUnrecorded reports whether the node may have led in a gap, between a position and an operation.
func (n *nodeRecord) mayHaveLedUnrecorded(since int32, op *histories.Operation) bool {
	return slices.ContainsFunc(n.of.gaps, func(g gap) bool { return (g.node == "" || g.node == n.name) && g.from < op.Completed && g.to > since })
}

// MissingLeader says in a clause which leader is missing from the history. It is empty if none is known to be.
func (a *Account) MissingLeader() string {
	for _, r := range a.terms {
		for _, g := range r.of.gaps {
			switch who := "who led" + words.Prefixed(" ", r.keyName()); {
			case !g.isSure:
			case g.after == nil:
				return fmt.Sprintf("the history does not say %s before %s", who, words.Moment(r.Began.Latest, r.Began.Position))
			default:
				return fmt.Sprintf("the history does not say %s at %s, when %s acknowledged a write", who, words.Moment(g.write.Return, g.write.Completed), words.Node(a.nodeOf(g.write)))
			}
		}
	}
	if a.scopes.ledAreShards && !a.h.HasShards() {
		return "the history names leaders, but no operation has one of their keys or shards"
	}
	return ""
}
