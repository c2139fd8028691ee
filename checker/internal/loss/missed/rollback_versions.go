package missed

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file has one of the rules by which rollbackFinder (rollback.go) proves that an acknowledged
// write is lost. Writes are given as indexes into History.Operations.

// findLostAtReusedVersions finds the writes whose version a later leader gave to another write, as
// Kafka does with offsets after an unclean election:
//
//	n1 leads
//	write 1 at n1, version 7
//	n2 leads
//	write 2 at n2, version 7
//
// A version is a place in the order of a key's writes, and only one write can keep it. So the write of
// 1 is lost. This rule needs no read, so it also finds the writes that were overwritten at once.
func (r *rollbackFinder) findLostAtReusedVersions() lostWrites {
	// A term is the period in which one node leads. Group the terms by what was led.
	terms := map[histories.Value][]histories.Term{}
	all := r.h.Terms()
	for _, t := range all {
		terms[t.Key] = append(terms[t.Key], t)
	}
	if len(terms) == 0 {
		return nil
	}
	// A key follows either a leader of its own, as a partition does, or the leader of the cluster.
	// scopes knows which.
	const valuesAreLeaders = false // the values are users' data, not Kafka's metadata about leaders
	scopes := leaders.ScopesOfTerms(r.h, all, valuesAreLeaders)
	lost := lostWrites{}
	for key, writes := range r.writes {
		termsOfKey := terms[scopes.LedKeyFor(written.Key(key))]
		writeByVersion := map[int64]int32{}
		for _, i := range writes {
			write := &r.h.Operations[i]
			earlier, isReused := writeByVersion[write.Version]
			switch {
			case r.values[i].Datum == model.NilDatum: // versions may start again after a delete
				clear(writeByVersion)
			case write.Version == histories.UnknownVersion: // nothing to compare
			case isReused:
				writeByVersion[write.Version] = r.markLoserOfVersion(lost, termsOfKey, earlier, i)
			default:
				writeByVersion[write.Version] = i
			}
		}
	}
	return lost
}

// markLoserOfVersion takes two writes that received the same version, and the terms of their key's
// leaders. The write from the later term is the winner, which is returned. The other write is
// recorded as lost, but only if all of this is true:
//
//   - The winner's term directly follows the loser's, as in the example above.
//   - The values differ. Equal values may be one write that was retried.
//   - The loser's value did not come back after yet another takeover.
func (r *rollbackFinder) markLoserOfVersion(lost lostWrites, terms []histories.Term, first, second int32) (winner int32) {
	loser := first
	winner = second
	if r.termOfWriter(terms, first) > r.termOfWriter(terms, second) { // a deposed leader acknowledged the second
		loser, winner = winner, loser
	}
	oldTerm := r.termOfWriter(terms, loser)
	newTerm := r.termOfWriter(terms, winner)
	areConsecutive := oldTerm >= 0 && newTerm == oldTerm+1
	if !areConsecutive || r.values[loser].Datum == r.values[winner].Datum {
		return winner
	}
	// The loser may have survived after all, if a read returned its value after the winner's term had
	// ended. LastRead is the position of the last read of the value.
	cameBack := newTerm+1 < len(terms) && r.values[loser].LastRead > terms[newTerm+1].Began.Position
	if _, isMarked := lost[loser]; !isMarked && !cameBack {
		lost[loser] = winner
	}
	return winner
}

// termOfWriter returns the index of the term in which a write was acknowledged, or -1. That is the
// last term of the write's node that may have begun before the acknowledgement.
func (r *rollbackFinder) termOfWriter(terms []histories.Term, write int32) int {
	op := &r.h.Operations[write]
	begun := sort.Search(len(terms), func(i int) bool { return terms[i].Began.Position > op.Completed })
	// So far, the variable begun counts the terms that were recorded before the acknowledgement. Count
	// the next term too if its takeover may have happened by then, and was only noticed late.
	if begun < len(terms) && terms[begun].Began.Earliest < op.Return {
		begun++
	}
	for i, term := range slices.Backward(terms[:begun]) {
		if term.Node == r.h.Nodes[op.Node] {
			return i
		}
	}
	return -1
}
