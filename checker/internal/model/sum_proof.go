package model

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// If one read completed before another began, their difference is made of all updates that lie
// between them, and of some of the updates that overlap them or have an unknown outcome. If no such set
// exists, the two reads prove a violation, whatever the rest of the history is.
//
// This is so because every order puts the earlier read first, and each read shows the whole state.
// An update that began after the earlier read ended, and ended before the later one began, comes
// between them: it is certain. One that ended before the earlier read began, or began after the
// later one ended, cannot. All others are possible. A known start counts as a read before
// everything. The order among the updates is ignored, and so is whether they overdraw an account.
// That only allows more sets, so a violation may be missed but is never made up.
//
//	read 0  |--|
//	add 2         |--|          certain
//	add 5         |--------...  possible, since its outcome is unknown
//	read 3              |--|
//
// The second read can return only 2 or 7.
//
// There are two ways to see that no set fits. One account may be out of range: too low even with
// every possible update that pays into it and none that takes from it, or too high in the same
// way. Or the search of sum_moves.go, with anyMove set, ends within its steps and has found none.
// The sums cannot overflow, since the rules refuse amounts that are not small.

// The kinds of violations that two reads prove.
const (
	violationMissed    = "update missing from a read"
	violationUnbacked  = "read outside the range that the updates allow"
	violationNoChanges = "no set of the updates leads from one state to the next"
)

// sumAnchors is how many earlier reads a suspect is compared with.
const sumAnchors = 64

// maxReadsFromStart is how many suspects are compared with the start.
const maxReadsFromStart = 8

// updatesBetweenReads holds the updates that can come after one read, the anchor, and before another.
type updatesBetweenReads struct {
	anchor, read      int32 // anchor is noCall for the start
	from              []int64
	certain, possible []int32
}

// refuteByEarlierReads compares reads with earlier reads: first each account by itself, then all together.
func (s *sumHistory) refuteByEarlierReads(ctx context.Context, reads []int32, steps int) Ruling {
	var pairs []updatesBetweenReads
	for _, read := range reads[:min(len(reads), sumAnchors)] {
		if ctx.Err() == nil {
			pairs = append(pairs, s.pairsWithEarlierReads(read)...)
		}
	}
	slices.SortStableFunc(pairs, func(a, b updatesBetweenReads) int {
		return len(a.certain) + len(a.possible) - len(b.certain) - len(b.possible)
	})
	for _, b := range pairs {
		if ctx.Err() != nil {
			return Ruling{}
		}
		for account := range s.size {
			if r := s.outOfRange(&b, account); r.Kind != "" {
				return r
			}
		}
	}
	return s.refuteByNoSet(ctx, pairs, steps, steps/16)
}

// refuteByStart compares reads with the start, or with the first read if the start is not known. That leaves no choice
// about the updates of unknown outcome that earlier reads have seen, so it may prove what no nearer read does.
func (s *sumHistory) refuteByStart(ctx context.Context, reads []int32, steps int) Ruling {
	anchor := noCall
	if s.start == nil {
		anchor = int32(slices.IndexFunc(s.seen, func(balances []int64) bool { return balances != nil }))
	}
	var pairs []updatesBetweenReads
	for _, read := range reads[:min(len(reads), maxReadsFromStart)] {
		if anchor == noCall || s.calls[anchor].Completed < s.calls[read].Invoked {
			pairs = append(pairs, s.sortUpdatesBefore(anchor, read, s.updatesBetween(read, -1)))
		}
	}
	return s.refuteByNoSet(ctx, pairs, steps, steps/2)
}

// refuteByNoSet looks for a pair of reads for which no set of the possible updates fits.
func (s *sumHistory) refuteByNoSet(ctx context.Context, pairs []updatesBetweenReads, steps, stepsPerPair int) Ruling {
	p := newMoveLister(s)
	p.anyMove = true
	p.maxCost = math.MaxInt
	for _, b := range pairs {
		if p.steps >= steps || ctx.Err() != nil {
			break
		}
		from := moveOrigin{at: slices.Clone(b.from), limit: s.calls[b.read].Completed, early: -1, recentFrom: histories.Open}
		for _, i := range b.certain {
			s.changes[i].apply(from.at, 1)
		}
		from.waiting = slices.DeleteFunc(slices.Clone(b.possible), func(i int32) bool { return !s.calls[i].Known })
		p.beginListing(from, anyUpdates)
		p.beginMoveTo(b.read, stepsPerPair)
		p.listMoves(0, 0)
		if !p.fits && p.steps <= p.until {
			o := *s.keyHistory
			if b.anchor != noCall {
				o.initial = s.h.Operations[s.calls[b.anchor].Op].Result
			}
			return s.fromEarlierRead(o.violationOf(violationNoChanges, s.proofOf(&b)...), &b)
		}
	}
	return Ruling{}
}

// pairsWithEarlierReads pairs a read with each of the last reads before it, and with the start.
func (s *sumHistory) pairsWithEarlierReads(read int32) (pairs []updatesBetweenReads) {
	r := &s.calls[read]
	var anchors []int32
	for i := read - 1; i >= 0 && len(anchors) < sumAnchors; i-- {
		if s.seen[i] != nil && s.calls[i].Completed < r.Invoked {
			anchors = append(anchors, i)
		}
	}
	first := int32(-1) // the updates that completed before it are before all anchors
	if s.start != nil && len(anchors) < sumAnchors {
		anchors = append(anchors, noCall)
	} else if len(anchors) > 0 {
		first = s.calls[anchors[len(anchors)-1]].Invoked
	}
	near := s.updatesBetween(read, first)
	for _, anchor := range anchors {
		pairs = append(pairs, s.sortUpdatesBefore(anchor, read, near))
	}
	if s.rising {
		if anchor, found := s.anchorAhead(read); found {
			pairs = append(pairs, s.sortUpdatesBefore(anchor, read, s.updatesBetween(read, -1)))
		}
	}
	return pairs
}

// updatesBetween returns the updates that complete after a position and begin before the end of a read.
func (s *sumHistory) updatesBetween(read, after int32) (all []int32) {
	for i := 0; i < len(s.calls) && s.calls[i].Invoked < s.calls[read].Completed; i++ {
		if s.calls[i].Completed > after && s.changes[i].amount > 0 && int32(i) != read {
			all = append(all, int32(i))
		}
	}
	return all
}

// anchorAhead looks for an earlier state of a rising counter that is already too high for a read: with
// the additions that certainly came in between, it exceeds what the read returned. It returns the last
// read of such a state, or else noCall for the start.
func (s *sumHistory) anchorAhead(read int32) (anchor int32, found bool) {
	since := make([]int64, read+1) // by call: the additions from it on that the read must have
	for i := read - 1; i >= 0; i-- {
		since[i] = since[i+1]
		if s.calls[i].Completed > s.calls[read].Invoked {
			continue
		}
		since[i] += s.changes[i].amount
		if s.seen[i] != nil {
			next := i
			for s.calls[next].Invoked < s.calls[i].Completed {
				next++
			}
			if s.seen[i][0]+since[next] > s.found(read, 0) {
				return i, true
			}
		}
	}
	return noCall, s.start[0]+since[0] > s.found(read, 0)
}

// sortUpdatesBefore sorts some updates that began before the end of a read.
func (s *sumHistory) sortUpdatesBefore(anchor, read int32, updates []int32) updatesBetweenReads {
	b := updatesBetweenReads{anchor: anchor, read: read, from: s.start}
	a := Call{Invoked: -1, Completed: -1}
	if anchor != noCall {
		b.from = s.seen[anchor]
		a = s.calls[anchor]
	}
	for _, i := range updates {
		if c := &s.calls[i]; c.Invoked > a.Completed && c.Completed < s.calls[read].Invoked {
			b.certain = append(b.certain, i)
		} else if c.Completed > a.Invoked && i != anchor {
			b.possible = append(b.possible, i)
		}
	}
	return b
}

// outOfRange returns a violation if a read shows less in an account than it must have, or more
// than it can have. Its proof treats the account as a counter, and has only the updates that
// matter.
func (s *sumHistory) outOfRange(b *updatesBetweenReads, account int) Ruling {
	for _, sign := range []int64{1, -1} {
		adds := func(i int32) int64 { return sign * s.changes[i].addedTo(account) }
		lacks := sign * (b.from[account] - s.found(b.read, account))
		for _, i := range b.certain {
			lacks += adds(i)
		}
		for _, i := range b.possible {
			lacks += min(adds(i), 0)
		}
		if lacks <= 0 {
			continue
		}
		part := *b
		kind := violationUnbacked
		nearest := s.found(b.read, account) + sign*lacks
		part.possible = slices.DeleteFunc(slices.Clone(b.possible), func(i int32) bool { return adds(i) >= 0 })
		part.certain = nil
		for _, i := range b.certain {
			switch n := adds(i); {
			case 0 <= n && n < lacks:
				lacks -= n
			case n > 0:
				kind = violationMissed
				fallthrough
			default:
				part.certain = append(part.certain, i)
			}
		}
		if s.rising && sign == 1 && kind != violationMissed {
			kind = violationBack
		}
		proof := s.proofOf(&part)
		for n, i := range slices.Concat(part.certain, part.possible) {
			proof[n].Action, proof[n].Arg = actAdd, uint64(sign*adds(i))
		}
		last := &proof[len(proof)-1]
		last.Action = ActRead
		last.Res = uint64(s.found(b.read, account))
		r := provenViolation(kind, proof)
		if r.Omitted == 0 {
			r.Final.Machine = counterMachine{uint64(b.from[account])}
			r.Final.Pure = true
		} else {
			r.Kind += fmt.Sprintf(" (a sum went from %d to %d, and the updates lead no closer than %d)", b.from[account], s.found(b.read, account), nearest)
		}
		return s.fromEarlierRead(r, b)
	}
	return Ruling{}
}

// proofOf returns the certain updates, the possible ones without their outcomes, and the read.
func (s *sumHistory) proofOf(b *updatesBetweenReads) (calls []Call) {
	for n, i := range slices.Concat(b.certain, b.possible, []int32{b.read}) {
		c := s.calls[i]
		op := &s.h.Operations[c.Op]
		c.Arg, c.Res = uint64(op.Argument), uint64(op.Result)
		if n >= len(b.certain) && i != b.read {
			c.Forget()
		}
		calls = append(calls, c)
	}
	return calls
}

// fromEarlierRead makes a proof begin with the earlier read.
func (s *sumHistory) fromEarlierRead(r Ruling, b *updatesBetweenReads) Ruling {
	r.Part.Initial = s.h.Data.Unpack(s.initial)
	if b.anchor != noCall {
		r.Anchor = s.calls[b.anchor].Op
		r.Part.Initial = s.h.Data.Unpack(s.h.Operations[r.Anchor].Result)
	}
	return r
}
