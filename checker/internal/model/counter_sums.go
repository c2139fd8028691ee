package model

import (
	"cmp"
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This rule is for counters to which different amounts are added, or whose additions return the new sum.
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
// If no amount is negative, the counter passes each sum only once. An addition of 3 that returned 5 took it from 2 to 5, so
// nothing else can have found 3 or 4, and no other addition can have found 2. Two calls like that are a violation too,
// however old they are.
//
// A read of such a counter also has all additions that ended before it began. What it has
// beyond them is to spare: additions of unknown outcome before it cannot make more. Nor can they
// make more than a larger read has to spare, which comes later. This only narrows the search for
// an order, on which no answer rests: see sum_search.go.

const violationPassedSum = "sum that an addition had skipped or used up"

// ruleSums decides the calls of a counter, or returns why it cannot.
func ruleSums(ctx context.Context, o *keyHistory) (Ruling, error) {
	s, err := newCounterSums(o)
	if err != nil {
		return Ruling{}, err
	}
	if r := s.findImpossibleSum(); r.Kind != "" {
		return r, nil
	}
	if !s.rising {
		return s.searchForOrder(ctx)
	}
	s.readsBySum = s.sortReadsBySum()
	if r := s.findSkippedSum(); r.Kind != "" {
		return r, nil
	}
	var tooLow int32
	if s.spare, tooLow = s.spareByRead(); tooLow != noCall {
		if r := s.refuteByEarlierReads(ctx, []int32{tooLow}, 0); r.Kind != "" {
			return r, nil
		}
	}
	return s.searchForOrder(ctx)
}

// newCounterSums returns the history of a counter.
func newCounterSums(o *keyHistory) (*sumHistory, error) {
	s := newSums(o)
	s.size = 2
	s.rising = true
	// integer returns 0 for nil, since an absent counter is 0.
	integer := func(d histories.Datum) (n int64, ok bool) {
		n, ok = o.h.Data.Unpack(d).AsInt()
		return n, ok || d == NilDatum
	}
	const notIntegers BeyondError = "the fast engine needs amounts and sums that are integers"
	initial, ok := integer(o.initial)
	if !ok {
		return nil, notIntegers
	}
	s.start = []int64{initial, -initial}
	balances := make([]int64, 0, 2*len(o.calls))
	for i, c := range o.calls {
		op := &o.h.Operations[c.Op]
		var amount int64
		if !c.IsRead() {
			if amount, ok = o.h.Data.Unpack(op.Argument).AsInt(); !ok {
				return nil, notIntegers
			}
		}
		if !s.cannotOverflow(amount) || !s.cannotOverflow(initial) {
			return nil, tooLarge
		}
		s.changes[i] = newChange(1, 0, amount)
		s.rising = s.rising && amount >= 0
		returnsSum := o.spec.Model.Own != nil && c.Known && op.Result != NilDatum
		if !c.IsRead() && !returnsSum {
			continue
		}
		sum, ok := integer(op.Result)
		if !ok {
			return nil, notIntegers
		}
		if overflows := (sum-amount < sum) != (amount > 0); overflows {
			return nil, tooLarge
		}
		balances = append(balances, sum, -sum)
		s.seen[i] = balances[len(balances)-2:]
	}
	return s, nil
}

// findImpossibleSum returns the violation of a read that the additions begun before its end cannot explain.
func (s *sumHistory) findImpossibleSum() Ruling {
	// By number of calls: the sums of their positive and of their negative amounts.
	up, down := make([]int64, len(s.calls)+1), make([]int64, len(s.calls)+1)
	divisor := int64(0)
	for i, change := range s.changes {
		n := change.addedTo(0)
		up[i+1], down[i+1] = up[i]+max(n, 0), down[i]+min(n, 0)
		for rest := change.amount; rest != 0; {
			divisor, rest = rest, divisor%rest
		}
	}
	initial := s.start[0]
	begun := momentsOf(s.calls)
	for i, c := range s.calls {
		if s.seen[i] == nil {
			continue
		}
		n := begun.firstFrom(c.Completed)
		value := s.seen[i][0]
		kind := violationNoSum
		if value > initial+up[n] {
			kind = violationTooMuch
		} else if value >= initial+down[n] && (value-initial)%max(divisor, 1) == 0 {
			continue
		}
		return s.inventedSums(kind, initial, int32(i))
	}
	return Ruling{}
}

// inventedSums returns the violation of some reads that no order explains. initial is the sum before them.
func (s *sumHistory) inventedSums(kind string, initial int64, reads ...int32) Ruling {
	var proof []Call
	for _, i := range reads {
		c := s.calls[i]
		c.Arg = uint64(s.changes[i].addedTo(0))
		c.Res = uint64(s.seen[i][0])
		proof = append(proof, c)
	}
	r := provenViolation(kind, proof)
	r.Final.Machine = returnedSumsMachine{counterMachine{uint64(initial)}}
	r.Part.Initial = histories.Int(initial)
	r.Invented = true
	return r
}

// returnedSumsMachine is a counter all of whose calls return the sum that they leave.
type returnedSumsMachine struct{ counterMachine }

func (returnedSumsMachine) Step(state uint64, c *Call) (uint64, bool) {
	return state + c.Arg, state+c.Arg == c.Res
}

// sortReadsBySum returns the reads of a rising counter in the order in which they must have taken effect.
func (s *sumHistory) sortReadsBySum() (reads []int32) {
	for i := range int32(len(s.calls)) {
		if s.seen[i] != nil {
			reads = append(reads, i)
		}
	}
	slices.SortFunc(reads, func(a, b int32) int {
		return cmp.Or(cmp.Compare(s.found(a, 0), s.found(b, 0)), cmp.Compare(s.seen[a][0], s.seen[b][0]), cmp.Compare(a, b))
	})
	return reads
}

// findSkippedSum returns the violation of a read that found less than the addition before it in readsBySum had left.
func (s *sumHistory) findSkippedSum() Ruling {
	for n := 1; n < len(s.readsBySum); n++ {
		addition, read := s.readsBySum[n-1], s.readsBySum[n]
		if s.found(read, 0) < s.seen[addition][0] {
			return s.inventedSums(violationPassedSum, s.found(addition, 0), addition, read)
		}
	}
	return Ruling{}
}

// spareByRead returns the value of sumHistory.spare. tooLow is the first read that has less than nothing to spare, or noCall.
func (s *sumHistory) spareByRead() (spare []int64, tooLow int32) {
	spare = make([]int64, len(s.calls))
	tooLow = noCall
	sum := s.start[0]
	ends := ByCompletion(s.calls)
	for i := range int32(len(s.calls)) {
		if s.seen[i] == nil {
			continue
		}
		for ; s.calls[ends[0]].Completed < s.calls[i].Invoked; ends = ends[1:] {
			sum += s.changes[ends[0]].amount
		}
		spare[i] = s.found(i, 0) - sum
		if spare[i] < 0 && tooLow == noCall {
			tooLow = i
		}
	}
	for n := len(s.readsBySum) - 2; n >= 0; n-- {
		spare[s.readsBySum[n]] = min(spare[s.readsBySum[n]], spare[s.readsBySum[n+1]])
	}
	return spare, tooLow
}
