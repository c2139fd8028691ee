package infer

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file applies the tests of vocab.Rules, by which the values of a field can refute its name.

// passes reports whether the values of a column pass a test.
func passes(p *plan.Plan, test vocab.Test, c *table.Column) bool {
	const sampleSize = 50
	values := c.Distinct(sampleSize)
	some := func(such func(histories.Value) bool) bool { return slices.ContainsFunc(values, such) }
	only := func(such func(histories.Value) bool) bool {
		return some(such) && !some(func(v histories.Value) bool { return cell.IsFilled(v) && !such(v) })
	}
	tests := map[vocab.Test]func() bool{
		vocab.AnyValues:     func() bool { return true },
		vocab.SingleValues:  func() bool { return c.Count > 0 && !c.HasObjects },
		vocab.OutcomeWords:  func() bool { return some(func(v histories.Value) bool { return p.MeaningOf(v) >= vocab.Happened }) },
		vocab.PairingIDs:    func() bool { return pairsCallsWithReturns(p, c) },
		vocab.Times:         func() bool { return some(cell.IsTime) },
		vocab.Lengths:       func() bool { return some(isLength) },
		vocab.Flags:         func() bool { return only(cell.IsFlag) },
		vocab.Numbers:       func() bool { return some(spellsWhole) },
		vocab.Versions:      func() bool { return some(spellsWhole) && (c.Varies || (p.HasOwnNames && c.Name == "version")) },
		vocab.Changing:      func() bool { return c.Varies },
		vocab.NoLabel:       func() bool { return !isLabel(p, c) },
		vocab.Names:         func() bool { return only(isName) },
		vocab.ChangingNames: func() bool { return only(isName) && changesInSuccesses(p, c) },
		vocab.ServerNames:   func() bool { return only(isName) && changesWithinClient(p, c) },
		vocab.NodeNames:     func() bool { return only(isName) && namesNodes(p, values) },
		vocab.Znodes:        func() bool { return only(isZnode) },
		vocab.RoleWords:     func() bool { return some(cell.IsRoleWord) },
		vocab.Keys:          func() bool { return supportAsKey(p, table.Field{c}) == witnessed },
		vocab.Amounts:       func() bool { return slices.ContainsFunc(p.Requests, hasAmount) },
		vocab.Payloads:      func() bool { return identifiesMessages(p, c) },
	}
	return tests[test]()
}

// isLabel reports whether a logger has added a column to all lines. Only a very short history has one value throughout.
func isLabel(p *plan.Plan, c *table.Column) bool {
	const minLines = 8
	return !p.HasOwnNames && !c.Varies && c.Count >= max(p.Table.Len(), minLines)
}

func isLength(v histories.Value) bool {
	_, err := cell.ParseDuration(v)
	return err == nil || cell.IsTime(v)
}

func isWhole(v histories.Value) bool { return cell.IsNumber(cell.Whole(v)) }

// spellsWhole also accepts a number in quotes, as JSON often has for 64 bits.
func spellsWhole(v histories.Value) bool { return isWhole(cell.AsNumber(v)) }

func isZnode(v histories.Value) bool { return strings.HasPrefix(cell.Word(v), "/") }

func isName(v histories.Value) bool {
	_, isText := v.Name()
	isFlag := isText && len(cell.Word(v)) > 1 && cell.IsFlag(v)
	return isWhole(v) || (isText && !isFlag && !isZnode(v))
}

func hasAmount(r plan.Request) bool { return vocab.Adds(r.Name) || r.Name == "transfer" }

// changesInSuccesses is false for the level of a logger, which changes only with failures and other lines.
func changesInSuccesses(p *plan.Plan, c *table.Column) bool {
	var first histories.Value
	return c.Varies && slices.ContainsFunc(p.Requests, func(r plan.Request) bool {
		if !r.Succeeded() {
			return false
		}
		v := r.In(table.Field{c})
		if first.IsNil() {
			first = v
		}
		return !v.IsNil() && v != first
	})
}

// changesWithinClient tells a server from the client's own machine, which a client never leaves.
func changesWithinClient(p *plan.Plan, c *table.Column) bool {
	last := map[histories.Value]histories.Value{}
	changes := func(r plan.Request) bool {
		client := p.Get(r, vocab.Process)
		previous := last[client]
		last[client] = r.In(table.Field{c})
		return !previous.IsNil() && !last[client].IsNil() && previous != last[client]
	}
	return p.Has(vocab.Process) && p.Has(vocab.Key) && repeats(c) && slices.ContainsFunc(p.Requests, changes)
}

// repeats reports whether a column has several values, but not a new one in each row as the id of a request does.
func repeats(c *table.Column) bool {
	const maxCounted = 10_000
	return c.Varies && len(c.Distinct(maxCounted)) < min(c.Count, maxCounted)
}

func namesNodes(p *plan.Plan, values []histories.Value) bool {
	const maxNodes = 1000
	for _, node := range p.Fields[vocab.Node][0].Distinct(maxNodes) {
		if slices.ContainsFunc(values, func(v histories.Value) bool { return cell.Word(v) == cell.Word(node) }) {
			return true
		}
	}
	return false
}

// identifiesMessages reports whether sends differ in a column. A message may have a line for each attempt, and one for
// its acknowledgement.
func identifiesMessages(p *plan.Plan, c *table.Column) bool {
	const maxLinesOfSend = 3
	sent, count := storedIn(p, table.Field{c})
	isOnlyReceived := count == 0 && p.Has(vocab.Value)
	return isOnlyReceived || (count > 0 && maxLinesOfSend*len(sent) > count)
}
