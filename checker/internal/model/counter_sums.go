package model

import (
	"cmp"
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This rule is for counters to which different amounts are added.
//
// A read returns the initial value plus some of the additions that began before it ended. So its
// result is at most what all the positive ones give, and at least what all the negative ones give.
// It also differs from the initial value by a multiple of the greatest common divisor of all
// amounts. A read that breaks one of these is a violation by itself, however old it is.
//
//	add 2   |--|
//	add 4         |--|
//	read 8              |--|  from 0, these additions make at most 6
//	read 3              |--|  and only even sums
//
// If no amount is negative, a read also has all additions that ended before it began. What it has
// beyond them is to spare: additions of unknown outcome before it cannot make more. Nor can they
// make more than a larger read has to spare, which comes later. This only narrows the search for
// an order, on which no answer rests: see sum_search.go.

// ruleSums decides the calls of a counterMachine that starts with initial, or returns why it cannot.
func ruleSums(ctx context.Context, o *keyHistory, initial int64) (Ruling, error) {
	s := newSums(o)
	s.size = 2
	s.start = []int64{initial, -initial}
	s.rising = true
	var reads []int32
	// By number of calls: the sums of their positive and of their negative amounts.
	up, down := make([]int64, len(o.calls)+1), make([]int64, len(o.calls)+1)
	divisor := int64(0)
	for i, c := range o.calls {
		n := int64(c.Arg)
		if c.IsRead() {
			n = 0
			s.seen[i] = []int64{int64(c.Res), -int64(c.Res)}
			reads = append(reads, int32(i))
		}
		if !s.cannotOverflow(n) || !s.cannotOverflow(initial) {
			return Ruling{}, tooLarge
		}
		s.changes[i] = newChange(1, 0, n)
		s.rising = s.rising && n >= 0
		up[i+1], down[i+1] = up[i]+max(n, 0), down[i]+min(n, 0)
		for rest := s.changes[i].amount; rest != 0; {
			divisor, rest = rest, divisor%rest
		}
	}
	begun := momentsOf(o.calls)
	for _, i := range reads {
		c := o.calls[i]
		n := begun.firstFrom(c.Completed)
		value := int64(c.Res)
		kind := violationNoSum
		if value > initial+up[n] {
			kind = violationTooMuch
		} else if value >= initial+down[n] && (value-initial)%max(divisor, 1) == 0 {
			continue
		}
		r := provenViolation(kind, []Call{c})
		r.Final.Machine, r.Part.Initial, r.Invented = counterMachine{uint64(initial)}, histories.Int(initial), true
		return r, nil
	}
	if !s.rising {
		return s.searchForOrder(ctx)
	}

	s.spare = make([]int64, len(o.calls))
	sum := initial
	ends := ByCompletion(o.calls)
	for _, i := range reads {
		for ; o.calls[ends[0]].Completed < o.calls[i].Invoked; ends = ends[1:] {
			sum += s.changes[ends[0]].amount
		}
		if s.spare[i] = s.seen[i][0] - sum; s.spare[i] < 0 {
			return s.refuteByEarlierReads([]int32{i}, 0), nil
		}
	}
	slices.SortStableFunc(reads, func(a, b int32) int { return cmp.Compare(s.seen[a][0], s.seen[b][0]) })
	for n := len(reads) - 2; n >= 0; n-- {
		s.spare[reads[n]] = min(s.spare[reads[n]], s.spare[reads[n+1]])
	}
	return s.searchForOrder(ctx)
}
