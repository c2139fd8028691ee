package model

import (
	"cmp"
	"container/heap"
	"context"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// An order of a bank or a counter is a path from read to read, and each move is a set of updates that makes up the
// difference (sum_moves.go). This file searches for such a path.
//
// The difficulty is the updates that timed out and never took effect. They pile up, and soon some set of them makes up
// any difference. A wrong move then does not lead to a dead end, but to more and more costly moves. So the search goes best
// first, like a sequential decoder. Each read on a path lowers its score, and each unlikely move raises it. The search
// always continues the path with the lowest score. It thus tries likely moves a few reads back before it tries unlikely
// ones at the front.
//
// No answer rests on the search. An order that it finds is replayed by other code, and a violation comes only from
// sum_proof.go. It skips moves that are unlikely to help, so its failure proves nothing.

// searchStage says which moves are listed from a node. Each node goes through searchStages as far as is needed.
type searchStage struct {
	moveRules
	// penalty is added to the node's score, so that the stage waits for the earlier stages of that many earlier reads.
	// The attempt's unknownPenalty is added unknownWeight times.
	penalty, unknownWeight int
	steps                  int
}

var searchStages = [...]searchStage{
	{penalty: 0, unknownWeight: 0, steps: 500},
	{penalty: 2, unknownWeight: 1, steps: 1000, moveRules: moveRules{takesRecent: true}},
	{penalty: 6, unknownWeight: 1, steps: 2000, moveRules: moveRules{takesRecent: true, maxOld: 1}},
	{penalty: 10, unknownWeight: 2, steps: 4000, moveRules: moveRules{takesRecent: true, maxOld: 2}},
	{penalty: 14, unknownWeight: 2, steps: 20_000, moveRules: moveRules{takesRecent: true, addsCycles: true}},
	{penalty: 16, unknownWeight: 3, steps: 500, moveRules: anyUpdates},
	{penalty: 26, unknownWeight: 3, steps: 50_000, moveRules: moveRules{takesRecent: true, maxOld: 4, addsCycles: true}},
	{penalty: 32, unknownWeight: 3, steps: 10_000, moveRules: anyUpdates},
	{penalty: 40, unknownWeight: 3, steps: 500_000, moveRules: moveRules{takesRecent: true, addsCycles: true}},
}

const (
	// nodeSteps is what a new node counts for, so that the limit on steps also limits the memory.
	nodeSteps = 16
	// maxListingSteps limits one listing of moves, during which the search cannot be cancelled.
	maxListingSteps = 1_000_000
	// maxReadsBack is how many reads an attempt can go back, at least.
	maxReadsBack = 1024
	// maxMovePenalty is the most that its stage adds to the score of a move. Once an unlikely move has turned out to be
	// needed, the search should follow it.
	maxMovePenalty = 8
)

// searchNode is the state just after a read, with the move that led there.
type searchNode struct {
	moveToRead
	parent *searchNode
	depth  int // the number of reads so far
	placed int // the number of calls so far
	// Updates that began before early can also have come before the first read, if the start is not known.
	early   int32
	latest  int32  // the last invocation of a successful update so far
	unknown int64  // the amounts of the updates of unknown outcome so far
	hash    uint64 // of the calls so far

	// priority is the score that the next moves from the node can be expected to have.
	score, priority int
	// The moves have been listed in all stages before stage, and in that one for all costs below cost, which took steps.
	stage, cost, steps int
	children           int
}

// penaltyOfNextMove returns how unlikely a further move from a node is, apart from its updates of unknown outcome.
func (t *searchNode) penaltyOfNextMove() int {
	return searchStages[t.stage].penalty + min(t.children, 2)
}

// nodeQueue is a heap of the nodes that may have further moves. Among equals, the deepest comes first.
type nodeQueue []*searchNode

func (q nodeQueue) Len() int      { return len(q) }
func (q nodeQueue) Swap(a, b int) { q[a], q[b] = q[b], q[a] }
func (q nodeQueue) Less(a, b int) bool {
	return cmp.Or(q[a].priority-q[b].priority, q[b].depth-q[a].depth) < 0
}
func (q *nodeQueue) Push(node any) { *q = append(*q, node.(*searchNode)) }
func (q *nodeQueue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}

// sumSearch is the working memory of the search.
type sumSearch struct {
	*moveLister
	attempt searchAttempt
	// unplaced and the classes of the moveLister are as the path to current has left them.
	unplaced unplacedCalls
	current  *searchNode
	furthest *searchNode
	queue    nodeQueue
	reached  map[uint64]bool // the hashes of the nodes
	// lastProgress is the value of steps when furthest was found.
	lastProgress int
	// maxPlaced is how many calls earlier attempts have placed.
	maxPlaced int
	// recentSpan is for how many positions after its invocation an update of unknown outcome is likely to take effect.
	recentSpan int32
	// Buffers.
	reads []int32
	path  []*searchNode
}

func newSumSearch(o *sumHistory) *sumSearch {
	root := &searchNode{early: -1}
	return &sumSearch{
		moveLister: newMoveLister(o), unplaced: newUnplacedCalls(o), recentSpan: 2*o.meanDuration() + 16,
		current: root, furthest: root, reached: map[uint64]bool{},
	}
}

// meanDuration returns how many positions a successful update takes on average.
func (s *sumHistory) meanDuration() int32 {
	var sum, count int64
	for i := range s.calls {
		if c := &s.calls[i]; c.Completed < histories.Open-1 && s.changes[i].amount > 0 {
			sum += int64(c.Completed - c.Invoked)
			count++
		}
	}
	return int32(sum / max(count, 1))
}

// beginAttempt drops all nodes but one on the way to the furthest.
func (s *sumSearch) beginAttempt(attempt searchAttempt) {
	t := s.furthest
	for t.parent != nil && s.furthest.depth-t.depth < attempt.readsBack {
		t = t.parent
	}
	t.stage = 0
	t.cost = 0
	t.steps = 0
	t.children = 0
	s.attempt = attempt
	s.furthest = t
	s.lastProgress = s.steps
	s.queue = nodeQueue{t}
	clear(s.reached)
}

// run searches until it has an order, or the attempt ends.
func (s *sumSearch) run(ctx context.Context) (order []int32, found bool) {
	for len(s.queue) > 0 && !s.isOver(ctx) && s.steps-s.lastProgress < s.attempt.patience {
		t := heap.Pop(&s.queue).(*searchNode)
		s.goTo(t)
		var limit int32
		s.reads, limit = s.unplaced.nextReads(s.reads[:0])
		if limit == histories.Open {
			if order, found = s.finishOrder(); found {
				return order, true
			}
			continue
		}
		s.expand(t, limit)
		if t.stage < len(searchStages) {
			t.priority = t.score + t.penaltyOfNextMove() + searchStages[t.stage].unknownWeight*s.attempt.unknownPenalty
			heap.Push(&s.queue, t)
		}
	}
	return nil, false
}

// expand lists moves from the current node until it finds a new one, or the node's stage ends. s.reads must have the
// reads that can come next, and limit is the first completion of a read.
func (s *sumSearch) expand(t *searchNode, limit int32) {
	s.steps += 1 + len(s.reads)/8
	if s.placeWithoutChoice(t, limit) {
		t.stage = len(searchStages)
		return
	}
	if s.attempt.assumesOneReplica {
		s.reads = slices.DeleteFunc(s.reads, func(i int32) bool { return s.calls[i].Invoked > limit })
	}
	slices.SortFunc(s.reads, func(a, b int32) int { return cmp.Compare(s.calls[a].Completed, s.calls[b].Completed) })
	stage := &searchStages[t.stage]
	stepsPerRead := min(stage.steps, maxListingSteps/max(len(s.reads), 1))
	for children := t.children; t.children == children; {
		began := s.steps
		maxCost := t.cost + t.cost/2
		if stage.isGreedy {
			maxCost = stage.steps
		}
		limits := moveLimits{minCost: t.cost, maxCost: maxCost, lateReadCost: s.attempt.lateReadCost, stepsPerRead: stepsPerRead}
		moves, mayHaveMore := s.listMovesToReads(s.originOf(t, limit, maxCost), s.reads, stage.moveRules, limits)
		for _, m := range moves {
			s.addChild(t, m)
		}
		t.cost = maxCost + 1
		t.steps += s.steps - began
		if !mayHaveMore || t.steps >= stage.steps || stage.isGreedy {
			t.stage++
			t.cost = 0
			t.steps = 0
			return
		}
	}
}

// placeWithoutChoice adds the moves that need no listing, and reports whether there were any. If the start is unknown, any
// read can come first. And a read that fits as it is uses up nothing that another read might need.
func (s *sumSearch) placeWithoutChoice(t *searchNode, limit int32) bool {
	if t.stage > 0 || t.cost > 0 {
		return false
	}
	balances := s.balancesAt(t)
	if balances == nil {
		s.from.waiting, _ = s.unplaced.nextUpdates(s.from.waiting[:0], limit, limit, 0)
		t.early = limit
		for _, read := range s.reads {
			s.addChild(t, moveToRead{[]int32{read}, slices.Clone(s.from.waiting[:s.dueFor(read)])})
		}
		return true
	}
	var firstCompletion int32
	s.from.waiting, firstCompletion = s.unplaced.appendFirstOfList(s.from.waiting[:0], updateList, limit)
	if len(s.from.waiting) > 0 && s.calls[s.from.waiting[0]].Invoked < t.early {
		return false // after this read, an update might no longer be able to come before the first one
	}
	for _, read := range s.reads {
		lacksNoUpdate := s.mayBeOld(read) || s.calls[read].Invoked < firstCompletion
		if lacksNoUpdate && s.changes[read].amount == 0 && slices.Equal(s.seen[read], balances) {
			s.addChild(t, moveToRead{calls: []int32{read}})
			return true
		}
	}
	return false
}

// balancesAt returns the state at a node, or nil at the start if that is not known.
func (s *sumSearch) balancesAt(t *searchNode) []int64 {
	if t.parent == nil {
		return s.start
	}
	return s.seen[t.read()]
}

// originOf describes the current node for a listing of moves up to some cost.
func (s *sumSearch) originOf(t *searchNode, limit int32, maxCost int) moveOrigin {
	countFrom := t.early
	for _, read := range s.reads {
		if !s.mayBeOld(read) {
			countFrom = max(countFrom, s.calls[read].Invoked)
		}
	}
	waiting, usedLimit := s.unplaced.nextUpdates(s.from.waiting[:0], limit, countFrom, maxCost)
	s.steps += 1 + len(waiting)/4
	return moveOrigin{
		at: s.balancesAt(t), waiting: waiting, limit: usedLimit, isPartial: usedLimit < limit,
		early: t.early, recentFrom: t.latest - s.recentSpan, unknown: t.unknown,
	}
}

// addChild queues the node to which a move leads, unless another path with the same calls has led there.
func (s *sumSearch) addChild(t *searchNode, m moveToRead) {
	child := searchNode{moveToRead: m, parent: t, depth: t.depth + 1, placed: t.placed + len(m.calls), early: t.early, latest: t.latest, unknown: t.unknown, hash: t.hash}
	child.score = t.score - 1 + min(t.penaltyOfNextMove(), maxMovePenalty)
	for _, i := range m.before {
		child.hash += Mix(uint64(i) + 1<<32)
	}
	for _, i := range m.calls {
		child.hash += Mix(uint64(i) + 1)
		child.early = min(child.early, s.calls[i].Completed)
		if !s.calls[i].Known {
			child.unknown += s.changes[i].amount
			child.score += s.attempt.unknownPenalty
		} else if s.changes[i].amount > 0 {
			child.latest = max(child.latest, s.calls[i].Invoked)
		}
	}
	if s.reached[child.hash] {
		return
	}
	s.reached[child.hash] = true
	child.priority = child.score
	t.children++
	s.steps += nodeSteps
	queued := new(child)
	heap.Push(&s.queue, queued)
	if child.depth > s.furthest.depth {
		s.furthest = queued
		s.lastProgress = s.steps
		s.forgetOldNodes()
	}
}

// forgetOldNodes drops the nodes that are far behind, now and then.
func (s *sumSearch) forgetOldNodes() {
	if s.furthest.depth%maxReadsBack != 0 {
		return
	}
	s.queue = slices.DeleteFunc(s.queue, func(t *searchNode) bool { return t.depth < s.furthest.depth-maxReadsBack })
	heap.Init(&s.queue)
	clear(s.reached)
}

// goTo makes a node the current one. It takes back moves up to the common ancestor, and then makes the moves from there.
func (s *sumSearch) goTo(target *searchNode) {
	s.path = s.path[:0]
	for t := target; t != s.current; s.steps++ {
		if t.depth > s.current.depth {
			s.path = append(s.path, t)
			t = t.parent
		} else {
			s.undoMove(&s.current.moveToRead)
			s.current = s.current.parent
		}
	}
	for _, t := range slices.Backward(s.path) {
		s.makeMove(&t.moveToRead)
	}
	s.current = target
}

func (s *sumSearch) makeMove(m *moveToRead) {
	for _, i := range m.before {
		s.unplaced.remove(i)
	}
	for _, i := range m.calls {
		if s.calls[i].Known {
			s.unplaced.remove(i)
		} else {
			s.classes[s.classOf[i]].used++
		}
	}
}

func (s *sumSearch) undoMove(m *moveToRead) {
	for _, i := range slices.Backward(m.calls) {
		if s.calls[i].Known {
			s.unplaced.putBack(i)
		} else {
			s.classes[s.classOf[i]].used--
		}
	}
	for _, i := range slices.Backward(m.before) {
		s.unplaced.putBack(i)
	}
}

// finishOrder adds the updates after the last read, and returns the whole order as indexes into History.Operations.
func (s *sumSearch) finishOrder() (order []int32, found bool) {
	rest, _ := s.unplaced.nextUpdates(nil, histories.Open, histories.Open, math.MaxInt)
	for _, class := range s.classes {
		rest = append(rest, class.calls[class.used:]...)
	}
	s.steps += len(s.calls) / 8
	if rest, found = s.orderWithoutOverdraft(s.balancesAt(s.current), rest, false); !found {
		return nil, false
	}
	s.path = s.path[:0]
	for t := s.current; t.parent != nil; t = t.parent {
		s.path = append(s.path, t)
	}
	var before []int32
	for _, t := range slices.Backward(s.path) {
		before = append(before, t.before...)
		order = append(order, t.calls...)
	}
	if len(before) > 0 {
		start := slices.Clone(s.balancesAt(s.path[len(s.path)-1]))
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
	return s.operationsOf(slices.Concat(before, order, rest)), true
}
