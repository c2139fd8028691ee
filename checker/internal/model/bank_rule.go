package model

import (
	"context"
	"maps"
	"slices"
	"strings"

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
	const irregular BeyondError = "the fast engine needs the same accounts in every read, and none overdrawn at first"
	o.calls = slices.DeleteFunc(o.calls, func(c Call) bool { return !c.Known && o.h.Operations[c.Op].F == histories.Read })
	s := newSums(o)
	s.floor = true
	var beyond error
	accounts := map[histories.Value]int{}
	inOrder := func(all map[histories.Value]int64) []int64 {
		if len(accounts) == 0 {
			for _, name := range slices.SortedFunc(maps.Keys(all), byText) {
				accounts[name] = len(accounts)
			}
		}
		list := make([]int64, len(accounts))
		for name, balance := range all {
			if n, ok := accounts[name]; ok && s.cannotOverflow(balance) {
				list[n] = balance
			} else {
				beyond = irregular
			}
		}
		if len(all) != len(list) || len(all) == 0 {
			beyond = irregular
		}
		return list
	}

	first, known := Balances(o.h.Data.Unpack(o.initial))
	if Overdrawn(first) {
		return Ruling{}, irregular
	}
	if known {
		s.start = inOrder(first)
	}
	var proof []Call // the read that first showed the total
	for i, c := range o.calls {
		if o.h.Operations[c.Op].F != histories.Read {
			continue
		}
		all, _ := Balances(o.h.Data.Unpack(histories.Datum(c.Res)))
		switch {
		case Overdrawn(all):
			return o.violationOf(violationNegative, c), nil
		case !known:
			first = all
			known = true
			proof = []Call{c}
		case Total(all) != Total(first):
			return o.violationOf(violationTotal, append(proof, c)...), nil
		}
		s.seen[i] = inOrder(all)
	}
	s.size = len(accounts)
	for i, c := range o.calls {
		if s.seen[i] != nil {
			continue
		}
		t, _ := newTransfer(o.h.Data.Unpack(histories.Datum(c.Arg)))
		from, hasFrom := accounts[t.from]
		to, hasTo := accounts[t.to]
		if !hasFrom || !hasTo {
			beyond = irregular
		} else if !s.cannotOverflow(t.amount) {
			beyond = tooLarge
		}
		s.changes[i] = newChange(from, to, t.amount)
	}
	if beyond != nil {
		return Ruling{}, beyond
	}
	return s.searchForOrder(ctx)
}

func byText(a, b histories.Value) int { return strings.Compare(a.EDN(), b.EDN()) }
