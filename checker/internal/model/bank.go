package model

import (
	"fmt"
	"math/bits"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// Bank is a set of accounts between which money is moved.
var Bank = completeDefinition(&bank, Model{
	HiddenReads: true, rule: ruleBank,
	object: func(h *histories.History, initial histories.Datum) (object, error) {
		all, known := Balances(h.Data.Unpack(initial))
		return &plainBank{data: &h.Data, balances: all, known: known}, nil
	},
	Evidence: func(h *histories.History, op *histories.Operation, started bool) Evidence {
		return evidenceOf(op.F == histories.Read && h.Data.Unpack(op.Result) != histories.Map(), started)
	},
	Lacking: "no two reads of the balances to compare; read them before the first transfer too, or set --initial",
})

// accountBalances holds the balances. Until they are known, it holds the least that each can be, given
// that no account was ever overdrawn.
type accountBalances struct {
	ledger histories.Value
	known  bool
}

func (a accountBalances) String() string { return a.ledger.String() }

var bank = Definition[accountBalances]{
	Name: "bank",
	// A read is not listed in Reads, since it may set the balances.
	Updates: functions.Names(functions.Read, functions.Transfer),
	Start: func(v histories.Value) (accountBalances, error) {
		all, ok := Balances(v)
		switch {
		case v.IsNil():
			return accountBalances{}, nil
		case !ok:
			return accountBalances{}, fmt.Errorf("expected a map of accounts and balances, found %v", v)
		}
		return accountBalances{accountsOfBalances(all), true}, nil
	},
	Refuse: func(op Op) error {
		if _, ok := newTransfer(op.Input); op.F == "transfer" && !ok {
			return fmt.Errorf("expected a transfer {:from a :to b :amount n}, found %v", op.Input)
		}
		return nil
	},
	Step: func(held accountBalances, op Op) (accountBalances, bool) {
		if op.F == "read" {
			if !op.Known {
				return held, true
			}
			all, _ := Balances(op.Output)
			found := accountBalances{accountsOfBalances(all), true}
			if held.known || Overdrawn(all) {
				return found, held == found && !Overdrawn(all)
			}
			minBalances, _ := Balances(held.ledger)
			for account, n := range minBalances {
				if balance, listed := all[account]; !listed || balance < n {
					return held, false
				}
			}
			return found, true
		}
		all, _ := Balances(held.ledger)
		t, _ := newTransfer(op.Input)
		if !held.known { // whoever pays had enough
			all[t.from], all[t.to] = max(all[t.from], t.amount), max(all[t.to], -t.amount)
		}
		all[t.from] -= t.amount
		all[t.to] += t.amount
		return accountBalances{accountsOfBalances(all), held.known}, !Overdrawn(all) // also if a balance overflows
	},
}

// accountsOfBalances is the reverse of balances.
func accountsOfBalances(all map[histories.Value]int64) histories.Value {
	var pairs []histories.Pair
	for account, balance := range all {
		pairs = append(pairs, histories.Pair{Key: account, Value: histories.Int(balance)})
	}
	return histories.Map(pairs...)
}

// Balances returns the entries of a map of accounts. In JSON the keys of a map are strings,
// while a transfer may name the same accounts by numbers. A map that names an account twice is
// not valid.
func Balances(v histories.Value) (all map[histories.Value]int64, ok bool) {
	all = map[histories.Value]int64{}
	entries := 0
	ok = eachBalance(v, func(account histories.Value, balance int64) {
		all[account] = balance
		entries++
	})
	return all, ok && len(all) == entries
}

// eachBalance visits the entries of a map of accounts, and reports whether it is a map of integers.
func eachBalance(v histories.Value, visit func(account histories.Value, balance int64)) bool {
	areIntegers := true
	isMap := histories.EachPair(v, func(account, balance histories.Value) {
		n, isInteger := balance.AsInt()
		areIntegers = areIntegers && isInteger
		visit(histories.LogKey(account), n)
	})
	return isMap && areIntegers
}

// AreBalances reports whether Balances accepts a value.
func AreBalances(v histories.Value) bool {
	var kinds uint32 // of the keys, as bits
	areIntegers := true
	isMap := histories.EachPair(v, func(account, balance histories.Value) {
		kinds |= 1 << account.Kind()
		areIntegers = areIntegers && balance.Kind() == histories.IntKind
	})
	if bits.OnesCount32(kinds) > 1 { // only keys of different kinds can name the same account
		_, ok := Balances(v)
		return ok
	}
	return isMap && areIntegers
}

// BalanceSummary is what the invariant of a bank needs to know about a map of accounts.
type BalanceSummary struct {
	Total       int64
	IsOverdrawn bool
}

// SummarizeBalances also reports whether v is a map of integers.
func SummarizeBalances(v histories.Value) (summary BalanceSummary, ok bool) {
	ok = eachBalance(v, func(_ histories.Value, balance int64) { summary.add(balance) })
	return summary, ok
}

func (s *BalanceSummary) add(balance int64) {
	s.Total += balance
	s.IsOverdrawn = s.IsOverdrawn || balance < 0
}

func Overdrawn(all map[histories.Value]int64) bool {
	for _, balance := range all {
		if balance < 0 {
			return true
		}
	}
	return false
}

type transfer struct {
	from, to histories.Value
	amount   int64
}

func newTransfer(v histories.Value) (t transfer, ok bool) {
	histories.EachPair(v, func(field, value histories.Value) {
		switch name, _ := field.Name(); name {
		case "from":
			t.from = histories.LogKey(value)
		case "to":
			t.to = histories.LogKey(value)
		case "amount":
			t.amount, ok = value.AsInt()
		}
	})
	if t.from == t.to {
		t.amount = 0
	}
	return t, ok && !t.from.IsNil() && !t.to.IsNil()
}
