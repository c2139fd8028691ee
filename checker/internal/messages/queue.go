package messages

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A message queue delivers each message to one consumer, in any order. This file follows
// each message, while the models of queues only check whether one order of all operations
// explains them. If consumers name their groups, each group is to get every message, as if it had a queue of its own.

// queued records the operations that enqueued a message, or tried to, and those that took
// it. Equal messages count as one.
type queued struct{ puts, taken []int32 }

// A matcher matches the deliveries of a message with its enqueues. It reuses its lists for the next message.
type matcher struct{ free, from, left []int32 }

// match finds the enqueue that each delivery came from: one that began before the delivery
// ended, and a different one for each. It prefers acknowledged ones, the first to end
// first, then those of unknown outcome, and last failed ones. So as few messages as
// possible are missing, delivered again or from a failed enqueue. Deliveries are sorted by
// their ends; from has noOp for those without an enqueue. left lists the acknowledged
// enqueues whose message was not delivered.
func (lists *matcher) match(h *histories.History, m queued) (from, left []int32) {
	ops := h.Operations
	slices.SortFunc(m.taken, func(a, b int32) int { return cmp.Compare(ops[a].Completed, ops[b].Completed) })
	better := func(a, b int32) int {
		class := func(i int32) int {
			return slices.Index([]histories.Outcome{histories.Happened, histories.Unknown, histories.Failed}, ops[i].Outcome)
		}
		return cmp.Or(cmp.Compare(class(a), class(b)), cmp.Compare(ops[a].Completed, ops[b].Completed), cmp.Compare(a, b))
	}
	free, used := lists.free[:0], 0 // the best first, after those that are used
	from, left = lists.from[:0], lists.left[:0]
	puts := m.puts
	for _, i := range m.taken {
		for ; len(puts) > 0 && ops[puts[0]].Invoked < ops[i].Completed; puts = puts[1:] {
			at, _ := slices.BinarySearchFunc(free[used:], puts[0], better)
			free = slices.Insert(free, used+at, puts[0])
		}
		if used == len(free) {
			from = append(from, model.NoOp)
			continue
		}
		from = append(from, free[used])
		used++
	}
	free = append(free, puts...)
	for _, i := range free[used:] {
		if ops[i].Outcome == histories.Happened {
			left = append(left, i)
		}
	}
	if len(left) == 1 {
		if n := deliveryBeforeRetry(h, m, from); n >= 0 {
			from[n] = left[0]
			left = left[:0]
		}
	}
	*lists = matcher{free, from, left}
	return from, left
}

// deliveryBeforeRetry returns the index of a delivery that also counts for the retry of its enqueue, or -1:
//
//	enqueue 1, which times out; dequeue 1; enqueue 1
//
// A queue may drop the retry as a duplicate. But a value that is acknowledged twice stands for several messages.
func deliveryBeforeRetry(h *histories.History, m queued, from []int32) int {
	isAcknowledged := func(put int32) bool { return h.Operations[put].Outcome == histories.Happened }
	if xslices.Count(m.puts, isAcknowledged) != 1 {
		return -1
	}
	return slices.IndexFunc(from, func(put int32) bool { return put != model.NoOp && h.Operations[put].Outcome == histories.Unknown })
}

// queue records what happened to a queue.
type queue struct {
	group histories.Value // of its consumers, or Nil
	// numbers numbers the messages in the order of their first appearance.
	numbers     map[histories.Datum]int32
	puts, taken []use
	// empty lists the operations that found the queue empty, unknown those that may have
	// taken a message without returning it.
	empty, unknown []int32
	drained        int32 // start of an operation that may have taken all, or Open
}

// A use is an operation that enqueued or took the message with some number.
type use struct{ message, op int32 }

func (q *queue) newUse(message histories.Datum, op int32) use {
	number, isKnown := q.numbers[message]
	if !isKnown {
		number = int32(len(q.numbers))
		q.numbers[message] = number
	}
	return use{number, op}
}

// opsByMessage groups operations by message. The operations on message n are ops[starts[n]:starts[n+1]].
type opsByMessage struct{ starts, ops []int32 }

func groupByMessage(uses []use, messages int) opsByMessage {
	starts := make([]int32, messages+1)
	for _, u := range uses {
		starts[u.message]++
	}
	for n := range messages {
		starts[n+1] += starts[n]
	}
	ops := make([]int32, len(uses))
	for _, u := range slices.Backward(uses) {
		starts[u.message]--
		ops[starts[u.message]] = u.op
	}
	return opsByMessage{starts, ops}
}

func (g opsByMessage) of(message int32) []int32 { return g.ops[g.starts[message]:g.starts[message+1]] }

// followQueues checks messages in queues.
func followQueues(c *prepare.Input, v *findings.Path) (*account, error) {
	a := &account{counts: map[verdicts.Kind]int{}, advice: adviceToReadOn}
	queues := queuesOfGroups(c.History)
	for i := range c.History.Operations {
		op := &c.History.Operations[i]
		name := model.FunctionName(c.History, op.F)
		if op.Outcome != histories.Failed {
			v.Operations++
			if op.Outcome == histories.Unknown {
				v.Unknown++
			} else if name != "enqueue" && name != "ack" {
				v.Reads++
			}
		}
		for _, q := range queues[op.Key] {
			if name != "enqueue" && c.History.ConsumerGroupOf(op) != q.group {
				continue
			}
			q.add(c.History, int32(i), name)
		}
		if name == "enqueue" && op.Outcome == histories.Happened {
			a.sent++
		}
	}
	x := &explain.Explainer{History: c.History, Faults: c.Faults}
	for _, q := range slices.Concat(queues...) {
		v.Takings = q.settle(x, a, v.Takings)
	}
	return a, nil
}

// queuesOfGroups returns, by key, an empty queue for each consumer group that has had an answer, and at least one.
func queuesOfGroups(h *histories.History) [][]*queue {
	queues := make([][]*queue, len(h.Keys))
	enqueues := make([]int, len(h.Keys))
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F == histories.Enqueue {
			enqueues[op.Key]++
		}
	}
	add := func(key int32, group histories.Value) {
		if slices.ContainsFunc(queues[key], func(q *queue) bool { return q.group == group }) {
			return
		}
		room := enqueues[key]
		queues[key] = append(queues[key], &queue{
			group: group, drained: histories.Open,
			numbers: make(map[histories.Datum]int32, room), puts: make([]use, 0, room), taken: make([]use, 0, room),
		})
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		takes := op.F == histories.Dequeue || model.FunctionName(h, op.F) == "drain"
		if takes && op.Outcome == histories.Happened {
			add(op.Key, h.ConsumerGroupOf(op))
		}
	}
	for key := range queues {
		if queues[key] == nil {
			add(int32(key), histories.Nil)
		}
	}
	return queues
}

// add records an operation.
func (q *queue) add(h *histories.History, i int32, name string) {
	op := &h.Operations[i]
	switch {
	case name == "ack":
	case name == "enqueue":
		q.puts = append(q.puts, q.newUse(op.Argument, i))
	case op.Outcome == histories.Failed:
	case op.Outcome == histories.Unknown:
		q.unknown = append(q.unknown, i)
		if name == "drain" {
			q.drained = min(q.drained, op.Invoked)
		}
	case name == "drain":
		q.empty = append(q.empty, i)
		h.Data.Unpack(op.Result).EachElement(func(v histories.Value) {
			q.taken = append(q.taken, q.newUse(h.Data.Pack(v), i))
		})
	case op.Result == model.NilDatum:
		q.empty = append(q.empty, i)
	default:
		q.taken = append(q.taken, q.newUse(op.Result, i))
	}
}

// settle decides what became of each message, and appends to takings who took the acknowledged ones.
func (q *queue) settle(x *explain.Explainer, a *account, takings []verify.Taking) []verify.Taking {
	h := x.History
	forGroup := ""
	if !q.group.IsNil() {
		forGroup = "for consumer group " + h.KeyLabel(q.group) + ": "
	}
	tell := func(kind verdicts.Kind, format string, ops ...int32) {
		if a.counts[kind]++; a.counts[kind] > explain.MaxAnomalies {
			return
		}
		texts := xslices.ConvertAll(ops, func(i int32) any { return x.Text(i) })
		last := &h.Operations[ops[len(ops)-1]]
		a.anomalies = append(a.anomalies, verdicts.Anomaly{
			Kind: kind, Key: x.Key(last.Key), Node: h.Nodes[last.Node], Text: forGroup + fmt.Sprintf(format, texts...) + queueCause(x, kind, ops), Witness: x.Witness(ops...),
		})
	}
	var missing []absent
	var lists matcher
	passed := make([]transit, 0, len(q.taken))
	takings = slices.Grow(takings, len(q.taken))
	puts, taken := groupByMessage(q.puts, len(q.numbers)), groupByMessage(q.taken, len(q.numbers))
	for number := range int32(len(q.numbers)) {
		m := queued{puts.of(number), taken.of(number)}
		from, left := lists.match(h, m)
		for n, put := range from {
			if put != model.NoOp && h.Operations[put].Outcome == histories.Happened {
				takings = append(takings, verify.Taking{Enqueue: put, Taker: m.taken[n]})
			}
		}
		for _, i := range left {
			missing = append(missing, absent{i, model.NoOp})
		}
		if len(m.taken) == 0 {
			continue
		}
		a.polled++
		first, again := m.taken[0], slices.Index(from[1:], model.NoOp)+1
		failed := slices.IndexFunc(from, func(i int32) bool { return i != model.NoOp && h.Operations[i].Outcome == histories.Failed })
		switch {
		case len(m.puts) == 0:
			tell(verdicts.KindUnsent, "%s, which nobody had put in", first)
		case from[0] == model.NoOp:
			tell(verdicts.KindUnsent, "%s, and only later %s", first, m.puts[0])
		}
		if again > 0 {
			tell(verdicts.KindDuplicate, "%s, and again %s", first, m.taken[again])
		}
		if failed >= 0 {
			tell(verdicts.KindAbortedMessage, "%s, and yet there was a %s", from[failed], m.taken[failed])
		} else if len(m.taken) == 1 && len(m.puts) == 1 && from[0] != model.NoOp {
			passed = append(passed, transit{m.puts[0], first})
		}
	}
	most := q.lost(h, missing)
	for n, m := range missing {
		isRepeated := len(taken.of(q.numbers[h.Operations[m.put].Argument])) > 0
		switch {
		case n < most && isRepeated:
			tell(verdicts.KindLostWrite, "%s, and no delivery of that value is left for it, though the queue was found empty: %s", m.put, m.empty)
		case n < most:
			tell(verdicts.KindLostWrite, "%s, and nobody took it, though the queue was found empty: %s", m.put, m.empty)
		case m.empty != model.NoOp:
			taker := q.unknownTaker(h, n-most)
			takings = append(takings, verify.Taking{Enqueue: m.put, Taker: taker})
			a.advice = adviceOnUnknownTaker
			tell(verdicts.KindUnseen, "%s, and it may have gone to the %s, and the queue was found empty: %s", m.put, taker, m.empty)
		case isRepeated:
			tell(verdicts.KindUnseen, "%s, and no delivery of that value was left for it when the history ended", m.put)
		default:
			tell(verdicts.KindUnseen, "%s, and no consumer had returned it when the history ended", m.put)
		}
	}
	overtaken(h, passed, func(late, early transit) {
		tell(verdicts.KindOvertaken, "%s, after %s, which had been put in later", late.took, early.took)
		if a.counts[verdicts.KindOvertaken] <= explain.MaxAnomalies {
			a.anomalies[len(a.anomalies)-1].Witness = x.Witness(late.put, early.put, late.took, early.took)
		}
	})
	return takings
}

// unknownTaker returns the operation of unknown outcome that may have taken the nth of the missing messages that are
// not lost, in the order that lost gives them. Each dequeue takes one, and the first drain takes all that are left.
func (q *queue) unknownTaker(h *histories.History, n int) int32 {
	firstDrain, _ := slices.BinarySearchFunc(q.unknown, q.drained, func(u, at int32) int { return cmp.Compare(h.Operations[u].Invoked, at) })
	return q.unknown[min(n, firstDrain)]
}

// queueCause names the faults that may have caused what became of a message. One that nobody took may
// have vanished at any time until the end.
func queueCause(x *explain.Explainer, kind verdicts.Kind, ops []int32) string {
	last := slices.Max(ops)
	if kind != verdicts.KindUnseen {
		return x.CauseClause(last, ops...)
	}
	o := incident.OnsetOfProof(x.History, []int32{last, int32(len(x.History.Operations) - 1)})
	return incident.CauseClause(o.Candidates(x.Faults), &x.History.Operations[last])
}

// absent is a message that was acknowledged but never taken, with the operation that
// ended first among those that began later and found the queue empty; noOp if there is
// none.
type absent struct{ put, empty int32 }

// lost returns how many of the missing messages are certainly lost: too few operations of
// unknown outcome began before the queue was found empty to have taken all of them. It
// sorts these first.
func (q *queue) lost(h *histories.History, missing []absent) (most int) {
	ends := slices.Clone(q.empty) // the first to end among this and all later ones
	for n := len(ends) - 2; n >= 0; n-- {
		if h.Operations[ends[n+1]].Completed < h.Operations[ends[n]].Completed {
			ends[n] = ends[n+1]
		}
	}
	for n := range missing {
		m := &missing[n]
		later, _ := slices.BinarySearchFunc(q.empty, h.Operations[m.put].Completed, func(e, at int32) int { return cmp.Compare(h.Operations[e].Invoked, at) })
		if later < len(ends) {
			m.empty = ends[later]
		}
	}
	end := func(m absent) int32 {
		if m.empty == model.NoOp {
			return histories.Open
		}
		return h.Operations[m.empty].Completed
	}
	slices.SortStableFunc(missing, func(a, b absent) int { return cmp.Compare(end(a), end(b)) })
	for n, m := range missing {
		if end(m) > q.drained || m.empty == model.NoOp {
			break
		}
		takers, _ := slices.BinarySearchFunc(q.unknown, end(m), func(u, at int32) int { return cmp.Compare(h.Operations[u].Invoked, at) })
		most = max(most, n+1-takers)
	}
	return most
}

// transit records how a message went through a queue.
type transit struct{ put, took int32 }

// overtaken reports each message that was taken after another one that had been enqueued
// later, as real time shows.
func overtaken(h *histories.History, passed []transit, tell func(late, early transit)) {
	byEnd := slices.Clone(passed)
	slices.SortFunc(byEnd, func(a, b transit) int {
		return cmp.Compare(h.Operations[a.took].Completed, h.Operations[b.took].Completed)
	})
	slices.SortFunc(passed, func(a, b transit) int {
		return cmp.Compare(h.Operations[a.took].Invoked, h.Operations[b.took].Invoked)
	})
	newest, next := transit{model.NoOp, model.NoOp}, 0 // the one enqueued last among those taken so far
	for _, m := range passed {
		for ; next < len(byEnd) && h.Operations[byEnd[next].took].Completed < h.Operations[m.took].Invoked; next++ {
			if newest.put == model.NoOp || h.Operations[byEnd[next].put].Invoked > h.Operations[newest.put].Invoked {
				newest = byEnd[next]
			}
		}
		if newest.put != model.NoOp && h.Operations[m.put].Completed < h.Operations[newest.put].Invoked {
			tell(m, newest)
		}
	}
}
