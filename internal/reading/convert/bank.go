package convert

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
)

// The model bank takes a transfer and the balances as maps. This file makes them from the fields that logs have.

func (f *file) convertTransfer(call *timeline.Item) error {
	c := f.cols
	if !c.HasRole(layout.ExpectedRole) || !c.HasRole(layout.NewRole) || !c.HasRole(layout.ValueRole) {
		return errors.New("expected a transfer to have the fields from, to and amount; name others with --field expected=FROM,new=TO,value=AMOUNT" + f.listCandidates())
	}
	if !cell.IsNumber(call.Value) {
		return fmt.Errorf("expected a whole number as the amount of a transfer, found %.40q; fractions cannot be checked, so log cents", cell.Word(call.Value))
	}
	call.Value = histories.Map(entry("from", c.Get(layout.ExpectedRole)), entry("to", c.Get(layout.NewRole)), entry("amount", call.Value))
	return nil
}

func entry(name string, v histories.Value) histories.Pair {
	return histories.Pair{Key: histories.String(name), Value: v}
}

var balanceInText = regexp.MustCompile(`([\pL\d_-]+)['"]? ?[=:] ?(-?[\d.]+)`)

// balancesOf returns what the present read of a bank returned. That may be a text such as "alice=70, bob=80", or stand in
// one field for each account.
func (f *file) balancesOf(output histories.Value) histories.Value {
	var balances []histories.Pair
	text, isText := output.AsString()
	if !isText && strings.Contains(output.String(), "=") { // Java's {a=1, b=2} is also valid EDN
		text = output.String()
	}
	for _, found := range balanceInText.FindAllStringSubmatch(text, -1) {
		balances = append(balances, entry(found[1], cell.Parse(found[2])))
	}
	for _, account := range f.layout.Of[layout.BalancesRole] {
		if col := f.cols.ByName[account]; output.IsNil() && col.Row == f.cols.Row {
			balances = append(balances, entry(account, col.Value))
		}
	}
	if balances == nil {
		return output
	}
	return histories.Map(balances...)
}
