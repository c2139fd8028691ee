package reference

import (
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Transactions is a history of transactions on lists, or on registers. All of them overlap, except the
// transactions of one client.
type Transactions struct {
	OnLists bool
	All     []Transaction
}

// A Transaction has a version, unless that is 0. One of unknown outcome is the last of its client.
type Transaction struct {
	Client  int
	Outcome histories.Type
	Version int64
	Steps   []Step
}

// A Step writes a value, or reads if that is 0. A read of a register returns the last of Seen.
type Step struct {
	Key, Written int
	Seen         []int
}

// RandomTransactions draws a history. Each transaction sees some of the earlier transactions, mostly as a whole.
func RandomTransactions(r *rand.Rand) Transactions {
	h := Transactions{OnLists: r.IntN(2) == 0}
	keys := 1 + r.IntN(3)
	clients := []int{0, 1, 2, 3}[:1+r.IntN(4)]
	hasVersions := !h.OnLists && r.IntN(3) == 0
	written := 0
	for n := range 3 + r.IntN(4) {
		at := r.IntN(len(clients))
		t := Transaction{Client: clients[at], Outcome: histories.OK}
		switch r.IntN(16) {
		case 0:
			t.Outcome = histories.Fail
		case 1, 2:
			t.Outcome = histories.Info
			clients[at] += len(clients)
		}
		if hasVersions && t.Outcome == histories.OK {
			t.Version = int64(10*(n+1) + r.IntN(8)/7*15)
		}
		visible := h.drawVisible(r, t.Client)
		for range 1 + r.IntN(2) + r.IntN(2) {
			step := Step{Key: r.IntN(keys)}
			if r.IntN(2) == 0 {
				written++
				step.Written = written
			} else {
				step.Seen = writtenTo(step.Key, append(visible, t))
			}
			t.Steps = append(t.Steps, step)
			if r.IntN(20) == 0 {
				visible = h.drawVisible(r, t.Client)
			}
		}
		h.All = append(h.All, t)
	}
	return h
}

func (h Transactions) drawVisible(r *rand.Rand, client int) (visible []Transaction) {
	for _, t := range h.All {
		if isOwn := t.Client == client && r.IntN(10) > 0; (isOwn || r.IntN(3) > 0) && t.Outcome != histories.Fail {
			visible = append(visible, t)
		}
	}
	if r.IntN(8) == 0 {
		slices.Reverse(visible)
	}
	return slices.Clip(visible)
}

func writtenTo(key int, transactions []Transaction) (values []int) {
	for _, t := range transactions {
		for _, step := range t.Steps {
			if step.Key == key && step.Written != 0 {
				values = append(values, step.Written)
			}
		}
	}
	return values
}

// Events returns the history as it is recorded.
func (h Transactions) Events() (events []histories.Event) {
	var open []Transaction
	record := func(t Transaction, kind histories.Type) {
		e := histories.Event{Index: len(events), Time: histories.UnknownTime, Process: histories.Process{Client: t.Client}, Type: kind, F: "txn"}
		steps := xslices.ConvertAll(t.Steps, func(step Step) histories.Value { return h.stepValue(step, kind == histories.OK) })
		e.Value = histories.List(steps...)
		if kind == histories.OK && t.Version != 0 {
			e.Version = histories.At(t.Version)
		}
		events = append(events, e)
	}
	for _, t := range h.All {
		if at := slices.IndexFunc(open, func(before Transaction) bool { return before.Client == t.Client }); at >= 0 {
			record(open[at], open[at].Outcome)
			open = slices.Delete(open, at, at+1)
		}
		record(t, histories.Invoke)
		open = append(open, t)
	}
	for _, t := range open {
		record(t, t.Outcome)
	}
	return events
}

func (h Transactions) stepValue(step Step, isAnswered bool) histories.Value {
	name := "r"
	value := histories.Nil
	elements := xslices.ConvertAll(step.Seen, func(element int) histories.Value { return histories.Int(int64(element)) })
	switch {
	case step.Written != 0:
		name = map[bool]string{true: "append", false: "w"}[h.OnLists]
		value = histories.Int(int64(step.Written))
	case isAnswered && h.OnLists:
		value = histories.List(elements...)
	case isAnswered && len(elements) > 0:
		value = elements[len(elements)-1]
	}
	return histories.List(histories.Keyword(name), histories.Int(int64(step.Key)), value)
}

// IsReadAtomic reports whether there is an order of commits in which each transaction saw all writes of
// the transactions that it read from.
func (h Transactions) IsReadAtomic() bool { return h.hasCommitOrder(false, false) }

// IsSessionReadAtomic is IsReadAtomic, where a transaction must also see the transactions before it in its session.
func (h Transactions) IsSessionReadAtomic() bool { return h.hasCommitOrder(true, false) }

// IsCausal is IsReadAtomic, where a transaction must also see the transactions before it in its
// session, and all that they saw (Biswas and Enea 2019).
func (h Transactions) IsCausal() bool { return h.hasCommitOrder(true, true) }

func (h Transactions) hasCommitOrder(hasSessions, isCausal bool) bool {
	var committed uint64
	for i, t := range h.All {
		isRead := slices.ContainsFunc(h.All, func(reader Transaction) bool { return h.readsFrom(reader, t) })
		if t.Outcome == histories.OK || (t.Outcome == histories.Info && isRead) {
			committed |= 1 << i
		}
	}
	sees := func(first, second int) bool {
		isSession := hasSessions && first < second && h.All[first].Client == h.All[second].Client
		return hasBit(committed, first) && hasBit(committed, second) && first != second && (isSession || h.readsFrom(h.All[second], h.All[first]))
	}
	past := transitiveClosure(len(h.All), sees)
	return someOrder(committed, past, func(order []int) bool {
		commits := xslices.ConvertAll(order, func(i int) Transaction { return h.All[i] })
		for _, reader := range order {
			var visible []Transaction
			for _, i := range order {
				if sees(i, reader) || (isCausal && hasBit(past[reader], i)) {
					visible = append(visible, h.All[i])
				}
			}
			if h.All[reader].Outcome == histories.OK && !h.explainsReads(h.All[reader], visible, commits) {
				return false
			}
		}
		return h.followVersions(commits)
	})
}

// readResult is what a read returned: a list, or at most one value.
func (h Transactions) readResult(values []int) []int {
	if h.OnLists || len(values) == 0 {
		return values
	}
	return values[len(values)-1:]
}

func (h Transactions) readsFrom(reader, writer Transaction) bool {
	return reader.Outcome == histories.OK && slices.ContainsFunc(reader.Steps, func(read Step) bool {
		return slices.ContainsFunc(writer.Steps, func(write Step) bool { return slices.Contains(h.readResult(read.Seen), write.Written) })
	})
}

// explainsReads reports whether a transaction read what some others and itself wrote. A list that was read is the
// beginning of what all commits appended.
func (h Transactions) explainsReads(t Transaction, visible, commits []Transaction) bool {
	for n, step := range t.Steps {
		want := writtenTo(step.Key, append(slices.Clip(visible), Transaction{Steps: t.Steps[:n]}))
		all := writtenTo(step.Key, commits)
		isBeginning := len(want) <= len(all) && slices.Equal(want, all[:len(want)])
		if step.Written == 0 && (!slices.Equal(h.readResult(step.Seen), h.readResult(want)) || (h.OnLists && !isBeginning)) {
			return false
		}
	}
	return true
}

// followVersions reports whether the writers of each key commit in the order of their versions, and nobody
// read from a later version.
func (h Transactions) followVersions(commits []Transaction) bool {
	for n, first := range commits {
		for _, second := range commits[n+1:] {
			shareKey := slices.ContainsFunc(first.Steps, func(step Step) bool {
				return step.Written != 0 && writtenTo(step.Key, []Transaction{second}) != nil
			})
			if (shareKey || h.readsFrom(second, first)) && second.Version != 0 && first.Version >= second.Version {
				return false
			}
		}
	}
	return true
}
