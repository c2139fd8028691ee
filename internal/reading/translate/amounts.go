package translate

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// Counters and banks take whole numbers, and a bank takes its transfers and balances as maps.

// amounts says how the amounts of a history are written. The zero value is for a history that has none.
type amounts struct {
	// factor makes all amounts whole. It is 0 if they are written as integers.
	factor float64
	// isBank is set if there are transfers.
	isBank bool
}

// maxFactor is for the smallest fraction that an amount may have.
const maxFactor = 1e6

func (t *translator) surveyAmounts(requests []plan.Request) (a amounts) {
	a.isBank = !t.KeepsFunctions && t.values.functions["transfer"]
	addsNumbers := t.values.functions[vocab.Increment] || t.values.functions[vocab.Decrement] || t.values.functions["add-and-get"]
	if isCounter := addsNumbers || (t.values.functions["add"] && !t.values.hasLists); !a.isBank && !isCounter {
		return a
	}
	t.amounts = a // for balancesOf
	widen := func(v histories.Value) histories.Value {
		if x, ok := decimalOf(v); ok {
			a.factor = max(a.factor, 1)
			for !isWhole(x*a.factor) && a.factor < maxFactor {
				a.factor *= 10
			}
		}
		return v
	}
	for _, r := range requests {
		op := t.rawOperation(r)
		if op.f == "read" {
			op.result = t.balancesOf(r, op.result)
		}
		mapAmounts(op.argument, widen)
		mapAmounts(op.result, widen)
	}
	if a.factor > 1 {
		t.Note("amounts have fractions, so all are multiplied by %.0f", a.factor)
	}
	t.Summary.Initial = a.scaled(t.Plan.Initial)
	return a
}

// decimalOf returns a number that is not written as an integer.
func decimalOf(v histories.Value) (x float64, ok bool) {
	if v.Kind() == histories.IntKind || v.IsNil() {
		return 0, false
	}
	x, err := strconv.ParseFloat(strings.TrimSuffix(cell.Word(v), "M"), 64)
	return x, err == nil && math.Abs(x) < 1<<53
}

// isWhole allows for the error of sums such as 0.1 + 0.2.
func isWhole(x float64) bool { return math.Abs(x-math.Round(x)) < 1e-7+math.Abs(x)*1e-13 }

// mapAmounts converts a number, the amount of a transfer, or all balances.
func mapAmounts(v histories.Value, convert func(histories.Value) histories.Value) histories.Value {
	pairs, _ := v.Pairs()
	if i := slices.IndexFunc(pairs, func(p histories.Pair) bool { return cell.Word(p.Key) == "amount" }); i >= 0 {
		pairs[i].Value = convert(pairs[i].Value)
		return histories.Map(pairs...)
	}
	return cell.MapLeaves(v, convert)
}

func (a amounts) scale(op *operation) {
	op.argument = a.scaled(op.argument)
	op.result = a.scaled(op.result)
}

func (a amounts) scaled(v histories.Value) histories.Value {
	if a.factor == 0 {
		return v
	}
	return mapAmounts(v, func(amount histories.Value) histories.Value {
		if n, ok := amount.AsInt(); ok {
			return histories.Int(n * int64(a.factor))
		}
		if x, ok := decimalOf(amount); ok && isWhole(x*a.factor) {
			return histories.Int(int64(math.Round(x * a.factor)))
		}
		return amount
	})
}

// transferOf returns the argument of a transfer, given the value in its line.
func (t *translator) transferOf(r plan.Request, amount histories.Value) (histories.Value, error) {
	if cell.IsMap(amount) || t.KeepsFunctions {
		return amount, nil
	}
	if !t.Has(vocab.Expected) || !t.Has(vocab.New) || len(r.Argument) == 0 {
		return amount, errors.New("expected a transfer to have the fields from, to and amount; name others with --field expected=FROM,new=TO,value=AMOUNT")
	}
	if !cell.IsNumber(t.amounts.scaled(amount)) {
		return amount, fmt.Errorf("expected a number as the amount of a transfer, found %.40q", cell.Word(amount))
	}
	return histories.Map(entry("from", r.Asked(t.Fields[vocab.Expected])), entry("to", r.Asked(t.Fields[vocab.New])), entry("amount", amount)), nil
}

func entry(name string, v histories.Value) histories.Pair {
	return histories.Pair{Key: histories.String(name), Value: v}
}

var balanceInText = regexp.MustCompile(`([\pL\d_-]+)['"]? ?[=:] ?(-?[\d.]+)`)

// balancesOf returns what the read of a bank returned. That may be a text such as "alice=70, bob=80", or stand in one
// field for each account.
func (t *translator) balancesOf(r plan.Request, result histories.Value) histories.Value {
	if !t.amounts.isBank {
		return result
	}
	var balances []histories.Pair
	text, isText := result.AsString()
	if !isText && strings.Contains(result.String(), "=") { // Java's {a=1, b=2} is also valid EDN
		text = result.String()
	}
	for _, found := range balanceInText.FindAllStringSubmatch(text, -1) {
		balances = append(balances, entry(found[1], cell.Parse(found[2])))
	}
	for _, account := range t.Accounts {
		if balance := account.Balance.At(r.Last()); result.IsNil() && !balance.IsNil() {
			balances = append(balances, entry(account.Name, balance))
		}
	}
	if balances == nil {
		return result
	}
	return histories.Map(balances...)
}
