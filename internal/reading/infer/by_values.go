package infer

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file finds the value and the key by one fact: reads return what was written to their key, and consumers get what
// was sent.

// These limit the requests that are compared. The first reads return what the first writes wrote.
const (
	maxComparedWrites = 20_000
	maxComparedReads  = 1000
)

// storedIn returns what the first writes or sends have in a field, and how many have something there.
func storedIn(p *plan.Plan, field table.Field) (stored map[string]bool, count int) {
	stored = map[string]bool{}
	for _, r := range p.Requests {
		if count == maxComparedWrites {
			break
		}
		if v := r.Asked(field); isPresent(v) && vocab.Stores(r.Name) {
			stored[cell.Word(cell.Whole(v))] = true
			count++
		}
	}
	return stored, count
}

// countEchoes returns how many of the first reads have a value in a field, and how many of these values were stored.
func countEchoes(p *plan.Plan, stored map[string]bool, field table.Field) (filled, echoes int) {
	for _, r := range p.Requests {
		if filled == maxComparedReads {
			break
		}
		if v := field.At(r.Last()); cell.IsFilled(v) && vocab.Observes(r.Name) {
			filled++
			if stored[cell.Word(cell.Whole(v))] {
				echoes++
			}
		}
	}
	return filled, echoes
}

// findEcho returns the first column in which at least half of what reads have was stored, or nil.
func findEcho(p *plan.Plan, stored map[string]bool, columns []*table.Column) *table.Column {
	for _, c := range columns {
		if filled, echoes := countEchoes(p, stored, table.Field{c}); echoes > 0 && 2*echoes >= filled {
			return c
		}
	}
	return nil
}

// findSteps gives the role value to a field with the steps of transactions.
func findSteps(p *plan.Plan) {
	hasTransactions := slices.ContainsFunc(functionsOf(p), func(r plan.Request) bool { return r.Name == "txn" })
	if !hasTransactions || p.Has(vocab.Value) || p.Has(vocab.Input) {
		return
	}
	if c := xslices.Find(freeColumns(p), func(c *table.Column) bool { return cell.MayBeSteps(c.At(c.First)) }); c != nil {
		p.Fields[vocab.Value] = table.Field{c}
	}
}

// findValues gives the roles value and output to fields whose names do not.
func findValues(p *plan.Plan, given mapping.Mapping, a *plan.Account) {
	firsts := functionsOf(p)
	write := slices.IndexFunc(firsts, func(r plan.Request) bool { return vocab.Stores(r.Name) && !hasAmount(r) })
	read := slices.IndexFunc(firsts, func(r plan.Request) bool { return vocab.Observes(r.Name) })
	if write < 0 && p.Kind == vocab.Messages && !p.Has(vocab.Value) {
		p.Fields[vocab.Value] = p.Fields[vocab.Version]
	}
	if write < 0 || (p.HasOwnNames && p.Has(vocab.Value) && !p.Has(vocab.Output) && !p.Fields[vocab.Value][0].HasObjects) {
		return
	}
	stored, _ := storedIn(p, slices.Concat(firsts[write].Argument, p.Fields[vocab.New]))
	if len(stored) == 0 && !given.IsRoleGiven(vocab.Value.String()) {
		findValueOfWrites(p, firsts[write], a)
		return
	}
	if read < 0 || given.IsRoleGiven(vocab.Output.String()) || (firsts[write].Name != "write" && p.Kind == vocab.Requests) {
		return
	}
	if _, echoes := countEchoes(p, stored, firsts[read].Result); echoes > 0 {
		return
	}
	// Reads may return a record with the value in it. A free field in which writes have more than "OK" may match by chance.
	var columns []*table.Column
	for _, c := range p.Table.Columns {
		isPart := firsts[read].Result.Has(c) && c.Parent() != nil
		if ofWrites, _ := storedIn(p, table.Field{c}); isPart || (!hasOtherThanSuccess(ofWrites) && isFree(p, c)) {
			columns = append(columns, c)
		}
	}
	if c := findEcho(p, stored, columns); c != nil {
		p.Fields[vocab.Output] = table.Field{c}
		a.Guessed = a.Guessed.With(guessedRole(vocab.Output, table.Field{c}))
		a.Note("the field %s has the results, since reads return there what was written; if not, set --field output=NAME", c.Name)
	}
}

func hasOtherThanSuccess(words map[string]bool) bool {
	for word := range words {
		if vocab.UsualWords[vocab.Fold(word)] != vocab.Happened {
			return true
		}
	}
	return false
}

// findValueOfWrites takes the field with the most different values among those that reads return. Another field with as
// many may be the true value of a store that loses everything, while reads only repeat their key. The user is then asked.
func findValueOfWrites(p *plan.Plan, write plan.Request, a *plan.Account) {
	free := slices.DeleteFunc(freeColumns(p), func(c *table.Column) bool {
		isKey := p.Kind == vocab.Requests && vocab.HasStandardName(c.Name, vocab.Key)
		return isKey || c.HasObjects || c.Count == 0 || c.At(c.First).Kind() == histories.ListKind
	})
	var value, output *table.Column
	var candidates table.Field
	most, maxOfRivals := 0, 0
	hasKey := p.Kind != vocab.Requests || hasStandardField(p, p.Kind, vocab.Key)
	for _, c := range free {
		stored, count := storedIn(p, table.Field{c})
		if len(stored) < min(2, max(count, 1)) {
			continue
		}
		candidates = append(candidates, c)
		echo := findEcho(p, stored, slices.Concat(table.Field{c}, p.Fields[vocab.Output], p.Fields[vocab.Value], free))
		filled, _ := countEchoes(p, stored, table.Field{c})
		mayBeValueBesideKey := !hasKey && !vocab.HasStandardName(c.Name, vocab.ID)
		if echo == nil && (filled == 0 || mayBeValueBesideKey) {
			maxOfRivals = max(maxOfRivals, len(stored))
		}
		isBetter := len(stored) > most || (len(stored) == most && !isWhole(c.At(c.First)) && isWhole(value.At(value.First))) // an offset comes back too
		if echo != nil && isBetter {
			value, output, most = c, echo, len(stored)
		}
	}
	switch {
	case most > maxOfRivals:
		p.Fields[vocab.Value] = append(table.Field{value}, p.Fields[vocab.Value]...)
		if output != value {
			p.Fields[vocab.Output] = table.Field{output}
		}
		a.Guessed = a.Guessed.With(guessedRole(vocab.Value, table.Field{value}))
		a.Note("the field %s has the values, since what was written there comes back; if not, set --field value=NAME", value.Name)
	case p.Kind == vocab.Messages && p.Has(vocab.Version):
		p.Fields[vocab.Value] = p.Fields[vocab.Version]
	default:
		q := questionForField(int(write.Call), vocab.Value, "no field is known to have what "+write.Word+" stores", candidates)
		if value != nil && output != value { // a key would come back in its own field
			both := guessedRole(vocab.Value, table.Field{value}).With(guessedRole(vocab.Output, table.Field{output}))
			q.Choices = slices.Insert(q.Choices, 0, mapping.Choice{Text: value.Name + " has it, and reads return it in " + output.Name, Mapping: both})
			q.IsProposal = true
		}
		a.Ask(q)
	}
}

// askForField asks the user which field has a role.
func askForField(a *plan.Account, row int, role vocab.Role, text string, candidates table.Field) {
	a.Ask(questionForField(row, role, text, candidates))
}

func questionForField(row int, role vocab.Role, text string, candidates table.Field) *mapping.Question {
	return &mapping.Question{
		ID: "role " + role.String(), Text: text, Row: row, NeedsUser: true,
		Choices: []mapping.Choice{{
			Text:    "NAME is that field (candidates: " + vocab.ListFirstNames(candidates.Names()) + ")",
			Mapping: mapping.WithRole(role.String(), "NAME"),
		}},
	}
}
