package incident

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// A node is named as a deposed leader only if the history shows three things about one of its wrong
// reads: it had been replaced, it cannot have been elected again, and it still acted on its old term.

// deposedFinder finds the reads of deposed leaders.
type deposedFinder struct {
	scopes *Scopes
	terms  termsByNodeAndKey
	// stories is nil unless the history is one of registers.
	stories func(key int32) *keyStory
	// followersAnswer is nil until it is needed; see onlyLeadersAnswer.
	followersAnswer []bool
}

// lostTerm returns the term that a node had lost when it answered a read, if it still acted on
// it, and otherwise nil. missed is the operation that outdated the answer.
func (d *deposedFinder) lostTerm(read, missed *histories.Operation) *leaderTerm {
	r := d.terms.lastBegun(nodeAndKey{d.scopes.h.Nodes[read.Node], d.scopes.ledKeyOf(read)}, read.Invoked)
	if r == nil || r.successor == nil || !r.wasReplaced(read, missed) || r.mayLeadAgain(read) || !d.stillActed(r, read, missed) {
		return nil
	}
	return r
}

// wasReplaced reports whether the successor had taken over when a read was answered. Before that was
// seen, only the write that the read missed can show it.
func (r *leaderTerm) wasReplaced(read, missed *histories.Operation) bool {
	takeover := r.successor.Began
	if read.Completed > takeover.Position {
		return true
	}
	return read.Return > takeover.Earliest && missed.Return > takeover.Earliest && missed.Node != read.Node
}

// stillActed reports whether a node that had been replaced answered a read as if it still led.
func (d *deposedFinder) stillActed(r *leaderTerm, read, missed *histories.Operation) bool {
	takeover := r.successor.Began
	onlyLeaders := d.onlyLeadersAnswer(r, read.Path)
	switch {
	case r.Claimed != nil && read.Completed < r.Claimed.Position:
		return true
	case !onlyLeaders && r.forgotBefore(read):
		return false
	case r.Resigned != nil:
		// A node that was killed is a leader afterwards only if it said so.
		return read.Invoked < r.Resigned.Position && (!r.endedByKill() || r.Resigned.Earliest >= takeover.Earliest)
	case d.returnedWriteOfSuccessor(r, read):
		return false
	case onlyLeaders:
		return true
	case r.fault != nil:
		// It is not known when it resigned. It is deposed for as long as it lacks what
		// happened while it was away, and a follower after that.
		return !r.endedByKill() && missed.Completed < r.fault.Stop
	}
	return missed.Return <= takeover.Latest+episodeGap
}

// returnedWriteOfSuccessor reports whether a read shows that its node has heard from the successor.
func (d *deposedFinder) returnedWriteOfSuccessor(r *leaderTerm, read *histories.Operation) bool {
	if d.stories == nil {
		return false
	}
	story := d.stories(read.Key)
	write := story.valueOf(read.Result).write
	return !story.repeated && write != nil && d.scopes.h.Nodes[write.Node] == r.successor.Node && write.Invoked > r.successor.Began.Position
}

// onlyLeadersAnswer reports whether a term is over a key, and nodes answer for keys on a path only as
// their leaders, as Kafka's brokers do. A few answers by nodes that never led do not count, since a
// short term may have been missed.
func (d *deposedFinder) onlyLeadersAnswer(r *leaderTerm, path int16) bool {
	if r.Key.IsNil() {
		return false
	}
	if d.followersAnswer == nil {
		d.findFollowersAnswer()
	}
	return !d.followersAnswer[path]
}

func (d *deposedFinder) findFollowersAnswer() {
	const fewOf = 50
	h := d.scopes.h
	roles := recorded.RolesIn(h, nil, nil)
	all := make([]int, len(h.Paths))
	byFollowers := make([]int, len(h.Paths))
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened || op.Node == 0 || !roles.Reads(op) || d.scopes.ledKeyOf(op).IsNil() {
			continue
		}
		all[op.Path]++
		held := d.terms[nodeAndKey{h.Nodes[op.Node], d.scopes.ledKeyOf(op)}]
		if len(held) == 0 || (held[0].succeeds && op.Completed < held[0].Began.Position && op.Return <= held[0].Began.Earliest) {
			byFollowers[op.Path]++
		}
	}
	d.followersAnswer = make([]bool, len(h.Paths))
	for path := range all {
		d.followersAnswer[path] = byFollowers[path]*fewOf > all[path]
	}
}

// forgotBefore reports whether the node had been killed before a read, and was not seen to claim its
// old role afterwards.
func (r *leaderTerm) forgotBefore(read *histories.Operation) bool {
	f := r.restart
	return f != nil && !r.endedByKill() && read.Invoked > f.Start && (read.Call == histories.UnknownTime || read.Call > f.From+recorded.Reaction) &&
		(r.Resigned == nil || r.Resigned.Earliest <= f.From+recorded.Reaction)
}

// claimedAt reports whether a node was seen to claim its role until about some time. One that has not
// been heard for long may have restarted as a follower, unless it was paused.
func (r *leaderTerm) claimedAt(at int64) bool {
	if r.Claimed != nil && r.Claimed.Position > r.successor.Began.Position && r.Claimed.Latest >= at-2*episodeGap {
		return true
	}
	paused := r.fault != nil && r.fault.Traits.Any(histories.Pauses)
	return r.Resigned != nil && (paused || r.Resigned.Earliest >= at-2*episodeGap)
}

// endedByKill reports whether the term ended with the node's process.
func (r *leaderTerm) endedByKill() bool { return r.lostToFault() && r.fault.Kills() }
