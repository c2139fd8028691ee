package model

import (
	"cmp"
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A bank is a list of sums, and a counter is a bank of two accounts that may be overdrawn. Their
// updates commute, and each read shows the whole state. So an order is a path from read to read,
// and each move is a set of updates that makes up the difference (sum_moves.go).
//
// This search goes depth first, and tries the moves with the fewest updates first. The next read
// is mostly one or two updates away, however many are pending. If it is stuck, it goes back and
// tries harder, unless two reads prove a violation (sum_proof.go). It skips moves that are
// unlikely to help, so its failure proves nothing.
//
// No answer rests on the search. An order that it finds is replayed by certificate.go, a violation
// comes only from sum_proof.go, and anything else is left to another engine.

// balanceChange is what an update does. Its amount is not negative.
type balanceChange struct {
	from, to int
	amount   int64
}

// sumHistory is the history of a bank or a counter.
type sumHistory struct {
	*keyHistory
	changes []balanceChange // by call
	seen    [][]int64       // by call: the balances that a read returned, else nil
	start   []int64         // nil if they are not known
	size    int             // the number of accounts
	floor   bool            // no balance may be negative
	// rising is set if every update goes to the first account. Then spare holds, by read, how
	// much the updates of unknown outcome can have added before it.
	rising bool
	spare  []int64
}

// The limits of the search, in steps. Each level multiplies them by 4.
const (
	sumEffort      = 2000 // for the moves from one node
	sumStallFactor = 32   // times that, without getting further
	sumBack        = 16   // reads that it may go back
	sumLevels      = 4
	// sumCallSteps limits the whole search, for each call.
	sumCallSteps = 5000
)

// searchNode is a point on the path of the search: the state just after a read.
type searchNode struct {
	at      []int64 // nil before the first read, if the start is not known
	waiting []int32 // the known calls that can come next, in order of completion
	next    int     // the calls from here on begin after limit
	limit   int32   // the first completion of a waiting read
	// Updates that began before early can also have come before the first read, if the start is
	// not known.
	early   int32
	unknown int64  // the amounts of the updates of unknown outcome so far
	hash    uint64 // of the calls so far

	moves       []moveToRead
	tried, cost int // moves, and the cost up to which they were listed
	steps       int
	exhausted   bool
}

// moveToRead is a sequence of updates that leads to a read.
type moveToRead struct {
	calls  []int32 // in order, with the read at the end
	before []int32 // updates that are put before the first read
}

// sumSearch is the working memory of the search.
type sumSearch struct {
	*sumHistory
	moveLister
	path   []searchNode
	failed map[uint64]bool
	level  int
	steps  int
}

// searchForOrder returns an order or a violation, or why it found neither.
func (o *sumHistory) searchForOrder(ctx context.Context) (Ruling, error) {
	s := &sumSearch{sumHistory: o, failed: map[uint64]bool{}}
	s.groupUpdatesIntoClasses()
	root := searchNode{at: o.start, early: -1}
	s.admitCalls(&root)
	s.path = append(s.path, root)
	furthest := root
	depth := 1
	trouble := 0
	since := 0
	for turn := 0; turn%64 != 0 || ctx.Err() == nil; turn++ {
		if order, found := s.stepOrBacktrack(); found {
			return Ruling{Order: order}, nil
		}
		if len(s.path) > depth {
			furthest, depth, since = s.path[len(s.path)-1], len(s.path), s.steps
			if depth > trouble+sumBack {
				s.level = 0
			}
			if len(s.failed) > sumEffort {
				clear(s.failed)
			}
		}
		maxStalledSteps := sumStallFactor * s.maxSteps()
		if len(s.path) > 0 && len(s.path) >= depth-s.backtrackLimit() && s.steps-since < maxStalledSteps {
			continue
		}
		if s.level > 0 {
			if r := s.refuteByEarlierReads(s.suspectReads(&furthest), maxStalledSteps); r.Kind != "" {
				return r, nil
			}
		}
		if s.level+1 == sumLevels || s.steps > 4*sumStallFactor*sumEffort<<(2*sumLevels)+sumCallSteps*len(o.calls) {
			break
		}
		for len(s.path) > max(depth-s.backtrackLimit(), 1) {
			s.undoMove()
		}
		if len(s.path) == 0 {
			s.path = append(s.path, root)
		}
		top := &s.path[len(s.path)-1]
		top.moves = nil
		top.tried = 0
		top.cost = 0
		top.steps = 0
		top.exhausted = false
		s.level++
		trouble = depth
		since = s.steps
		clear(s.failed)
	}
	return Ruling{}, BeyondError("the fast engine found neither an order of the updates nor two reads that contradict them")
}

func (s *sumSearch) maxSteps() int       { return sumEffort << (2 * s.level) }
func (s *sumSearch) backtrackLimit() int { return sumBack << (2 * s.level) }

// stepOrBacktrack makes one move, or takes one back.
func (s *sumSearch) stepOrBacktrack() (order []int32, found bool) {
	s.steps++
	top := &s.path[len(s.path)-1]
	if top.limit == histories.Open {
		if order, found = s.finishOrder(top); found {
			return order, true
		}
		top.exhausted = true
	}
	for top.tried == len(top.moves) && !top.exhausted && top.steps < s.maxSteps() {
		s.addCostlierMoves(top)
	}
	if top.tried == len(top.moves) {
		s.failed[top.hash] = true
		s.undoMove()
		return nil, false
	}
	m := &top.moves[top.tried]
	top.tried++
	read := m.calls[len(m.calls)-1]
	to := searchNode{at: s.seen[read], next: top.next, early: top.early, unknown: top.unknown, hash: top.hash}
	if top.at == nil {
		to.early = top.limit
	}
	for _, i := range m.before {
		s.gone[i], to.hash = true, to.hash+Mix(uint64(i)+1<<32)
	}
	for _, i := range m.calls {
		s.gone[i], to.hash, to.early = true, to.hash+Mix(uint64(i)+1), min(to.early, s.calls[i].Completed)
		if !s.calls[i].Known {
			s.classes[s.classOf[i]].used++
			to.unknown += s.changes[i].amount
		}
	}
	to.waiting = slices.DeleteFunc(slices.Clone(top.waiting), func(i int32) bool { return s.gone[i] })
	s.admitCalls(&to)
	s.path = append(s.path, to)
	if s.failed[to.hash] {
		s.undoMove()
	}
	return nil, false
}

// undoMove takes back the last move.
func (s *sumSearch) undoMove() {
	if s.path = s.path[:len(s.path)-1]; len(s.path) == 0 {
		return
	}
	top := &s.path[len(s.path)-1]
	m := &top.moves[top.tried-1]
	for _, i := range m.before {
		s.gone[i] = false
	}
	for _, i := range m.calls {
		s.gone[i] = false
		if !s.calls[i].Known {
			s.classes[s.classOf[i]].used--
		}
	}
}

// admitCalls adds the calls that begin before any waiting read has completed.
func (s *sumSearch) admitCalls(t *searchNode) {
	t.limit = histories.Open
	if n := slices.IndexFunc(t.waiting, func(i int32) bool { return s.seen[i] != nil }); n >= 0 {
		t.limit = s.calls[t.waiting[n]].Completed
	}
	for ; t.next < len(s.calls) && s.calls[t.next].Invoked < t.limit; t.next++ {
		if c := &s.calls[t.next]; c.Known {
			t.waiting = append(t.waiting, int32(t.next))
			if s.seen[t.next] != nil {
				t.limit = min(t.limit, c.Completed)
			}
		}
	}
	slices.SortFunc(t.waiting, func(a, b int32) int { return cmp.Compare(s.calls[a].Completed, s.calls[b].Completed) })
	s.steps += len(t.waiting) / 8
}

// finishOrder adds the updates after the last read, and returns the whole order.
func (s *sumSearch) finishOrder(last *searchNode) (order []int32, found bool) {
	rest := slices.Clone(last.waiting)
	for _, class := range s.classes {
		rest = append(rest, class.calls[class.used:]...)
	}
	s.steps += len(s.calls) / 8
	if rest, found = s.orderWithoutOverdraft(last.at, rest, false); !found {
		return nil, false
	}
	var before []int32
	for n := range len(s.path) - 1 {
		m := &s.path[n].moves[s.path[n].tried-1]
		before = append(before, m.before...)
		order = append(order, m.calls...)
	}
	if len(before) > 0 {
		start := slices.Clone(s.path[1].at)
		for _, i := range before {
			s.changes[i].apply(start, -1)
		}
		if slices.Min(start) < 0 {
			return nil, false
		}
		if before, found = s.orderWithoutOverdraft(start, before, true); !found {
			return nil, false
		}
	}
	order = slices.Concat(before, order, rest)
	for n, i := range order {
		order[n] = s.calls[i].Op
	}
	return order, true
}

// apply makes a change, or reverts it if sign is -1.
func (c balanceChange) apply(balances []int64, sign int64) {
	balances[c.from] -= sign * c.amount
	balances[c.to] += sign * c.amount
}
