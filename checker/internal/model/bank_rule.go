package model

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This rule is for banks. A transfer keeps the total and overdraws no account, and a read shows all
// accounts. So a read with a negative balance is a violation in every order. So is a read whose total
// differs from the total of the initial balances or, if these are not known, from the total of another
// read.
//
// If no read is like that, the accounts are numbered and sum_search.go looks for an order. It needs
// the same accounts in all reads and transfers, and amounts whose sums cannot overflow. Other
// histories are left to another engine.

// The kinds of reads that no transfers explain.
const (
	violationNegative = "negative balance"
	violationTotal    = "the total of the balances changed"
)

// ruleBank checks the total of each read, and then looks for an order: see sum_search.go.
func ruleBank(ctx context.Context, o *keyHistory) (Ruling, error) {
	s, violation, err := newBankSums(o)
	if s == nil {
		return violation, err
	}
	return s.searchForOrder(ctx)
}

// newBankSums returns the history of a bank, or else a violation or an error.
func newBankSums(o *keyHistory) (*sumHistory, Ruling, error) {
	o.calls = slices.DeleteFunc(o.calls, func(c Call) bool { return !c.Known && o.h.Operations[c.Op].F == histories.Read })
	s := newSums(o)
	s.floor = true
	accounts := accountNumbers{sums: s, numbers: map[histories.Value]int{}}
	var first BalanceSummary
	initial := o.h.Data.Unpack(o.initial)
	hasFirst := AreBalances(initial)
	if hasFirst {
		s.start, first = accounts.listBalances(initial)
	}
	if first.IsOverdrawn {
		return nil, Ruling{}, irregularAccounts
	}
	var proof []Call // the read that first showed the total
	for i, c := range o.calls {
		if o.h.Operations[c.Op].F != histories.Read {
			continue
		}
		var summary BalanceSummary
		s.seen[i], summary = accounts.listBalances(o.h.Data.Unpack(histories.Datum(c.Res)))
		switch {
		case summary.IsOverdrawn:
			return nil, o.violationOf(violationNegative, c), nil
		case !hasFirst:
			first = summary
			hasFirst = true
			proof = []Call{c}
		case summary.Total != first.Total:
			return nil, o.violationOf(violationTotal, append(proof, c)...), nil
		}
	}
	s.size = len(accounts.names)
	for i, c := range o.calls {
		if s.seen[i] == nil {
			s.changes[i] = accounts.changeOf(o.h.Data.Unpack(histories.Datum(c.Arg)))
		}
	}
	if accounts.err != nil {
		return nil, Ruling{}, accounts.err
	}
	return s, Ruling{}, nil
}

const irregularAccounts BeyondError = "the fast engine needs the same accounts in every read, and none overdrawn at first"

// accountNumbers numbers the accounts in the order in which the first map of balances has them.
type accountNumbers struct {
	sums    *sumHistory
	names   []histories.Value
	numbers map[histories.Value]int
	// err is set once a map or a transfer has other accounts, or amounts that are too large.
	err error
}

// listBalances returns the balances of a map by the numbers of their accounts.
func (a *accountNumbers) listBalances(v histories.Value) (list []int64, summary BalanceSummary) {
	if len(a.names) == 0 {
		eachBalance(v, func(name histories.Value, _ int64) {
			a.numbers[name] = len(a.names)
			a.names = append(a.names, name)
		})
	}
	list = make([]int64, len(a.names))
	entries := 0
	eachBalance(v, func(name histories.Value, balance int64) {
		summary.add(balance)
		n, exists := entries, true
		if entries >= len(a.names) || a.names[entries] != name { // maps mostly have one order
			n, exists = a.numbers[name]
		}
		if exists && a.sums.cannotOverflow(balance) {
			list[n] = balance
		} else {
			a.err = irregularAccounts
		}
		entries++
	})
	if entries != len(list) || entries == 0 {
		a.err = irregularAccounts
	}
	return list, summary
}

func (a *accountNumbers) changeOf(v histories.Value) balanceChange {
	t, _ := newTransfer(v)
	from, hasFrom := a.numbers[t.from]
	to, hasTo := a.numbers[t.to]
	if !hasFrom || !hasTo {
		a.err = irregularAccounts
	} else if !a.sums.cannotOverflow(t.amount) {
		a.err = tooLarge
	}
	return newChange(from, to, t.amount)
}
