package infer

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file decides for each function which fields have its argument and its result.

func decideArguments(p *plan.Plan, given mapping.Mapping, a *plan.Account) error {
	if p.Kind == vocab.Locks {
		dropLockRequests(p, given, a)
	}
	if p.Kind&(vocab.Requests|vocab.Messages) == 0 {
		return nil
	}
	askWhetherRequestsHaveTwoLines(p, given, a)
	findSteps(p)
	p.Accounts = findAccounts(p)
	setArguments(p, given)
	findValues(p, given, a)
	setArguments(p, given)
	if !p.Has(vocab.Key) {
		applyRules(p, func(rule vocab.Rule) bool { return rule.Test == vocab.Keys })
	}
	leaveOutRemarks(p, given, a)
	askWhetherStatementsHaveKeys(p, given, a)
	askAboutPhrases(p, given, a)
	return nil
}

// askForMissingParts asks for what a successful request needs, if no field has it.
func askForMissingParts(p *plan.Plan, _ mapping.Mapping, a *plan.Account) error {
	firsts := functionsOf(p)
	isValueAsked := slices.ContainsFunc(a.Questions, func(q *mapping.Question) bool { return q.ID == "role "+vocab.Value.String() })
	mayGetResultsOtherwise := len(p.Accounts) > 0 || isValueAsked
	for _, r := range firsts {
		foundSomething := func(other plan.Request) bool { return other.Name == r.Name && other.Outcome <= vocab.Happened }
		lacksResult := r.Name == "read" && len(r.Result) == 0 && !mayGetResultsOtherwise
		hasHalfOfPair := r.Name == "cas" && p.Has(vocab.Expected) && !p.Has(vocab.New)
		hasArgument := func(other plan.Request) bool { return other.Name == r.Name && isPresent(other.Asked(r.Argument)) }
		switch {
		case lacksResult && slices.ContainsFunc(p.Requests, foundSomething):
			candidates := slices.Concat(Unused(p), p.Fields[vocab.Value])
			askForField(a, r.Last(), vocab.Output, "no read has a result; if they all found nothing, name the field of the value", candidates)
		case hasHalfOfPair && !slices.ContainsFunc(p.Requests, hasArgument):
			askForField(a, r.Last(), vocab.New, "no field is known to have the new value of a cas", Unused(p))
		case r.Name == "transfer" && len(r.Argument) == 0 && !p.KeepsFunctions:
			askForField(a, r.Last(), vocab.Input, "no field is known to have the amount of a transfer", Unused(p))
		case p.Kind == vocab.Polls && !p.Has(vocab.Node):
			askForField(a, r.Last(), vocab.Node, "no field is known to name the node that answered", Unused(p))
		}
	}
	return nil
}

// findAccounts returns the accounts of transfers that have a field with their name, such as alice or bal_alice.
func findAccounts(p *plan.Plan) (accounts []plan.BankAccount) {
	const maxAccounts = 1000
	if !slices.ContainsFunc(functionsOf(p), func(r plan.Request) bool { return r.Name == "transfer" }) {
		return nil
	}
	for _, c := range slices.Concat(p.Fields[vocab.Expected], p.Fields[vocab.New]) {
		for _, account := range c.Distinct(maxAccounts) {
			name := cell.Word(account)
			hasBalance := func(c *table.Column) bool { return c.Name == name || strings.HasSuffix(c.Name, "_"+name) }
			if column := xslices.Find(p.Table.Columns, hasBalance); column != nil {
				accounts = xslices.AppendNew(accounts, plan.BankAccount{Name: name, Balance: column})
			}
		}
	}
	return accounts
}

// functionsOf returns the functions of the requests that are no markers, each with its first request.
func functionsOf(p *plan.Plan) (firsts []plan.Request) {
	var seen table.Dictionary[*plan.Function]
	for _, r := range p.Requests {
		if _, isNew := seen.Number(r.Function); isNew && !r.IsMarker() {
			firsts = append(firsts, r)
		}
	}
	return firsts
}

// returnsSome reports whether a request with the name of f has a certain value in a field of its return.
func returnsSome(p *plan.Plan, f *plan.Function, field table.Field, such func(histories.Value) bool) bool {
	return len(field) > 0 && slices.ContainsFunc(p.Requests, func(r plan.Request) bool {
		return r.Name == f.Name && such(field.At(r.Last()))
	})
}

func isPresent(v histories.Value) bool { return !v.IsNil() }

func setArguments(p *plan.Plan, given mapping.Mapping) {
	value, input := p.Fields[vocab.Value], p.Fields[vocab.Input]
	byName := map[string]*plan.Function{}
	for _, r := range functionsOf(p) {
		f := r.Function
		if known := byName[f.Name]; known != nil {
			f.Argument = known.Argument
			f.Result = known.Result
			f.LacksVersion = known.LacksVersion
			continue
		}
		byName[f.Name] = f
		f.Argument = slices.Concat(value, input)
		if hasAmount(r) && slices.ContainsFunc(p.Requests, func(other plan.Request) bool { return hasAmount(other) && isPresent(other.Asked(input)) }) {
			f.Argument = input
		}
		f.Result = resultOf(p, r, given)
		f.LacksVersion = lacksVersion(p, f)
	}
}

// resultOf returns the field with the results of a function, given its first request.
func resultOf(p *plan.Plan, r plan.Request, given mapping.Mapping) table.Field {
	value, output := p.Fields[vocab.Value], p.Fields[vocab.Output]
	isResult := func(v histories.Value) bool { return cell.HasResult(v) || v == cell.Zero }
	hasOwnAmount := hasAmount(r) && !slices.Equal(r.Argument, slices.Concat(value, p.Fields[vocab.Input]))
	returnsValue := vocab.Observes(r.Name) || r.Name == vocab.Acquire || r.Name == vocab.Ack
	isValueFree := p.HasCalls || hasOwnAmount // the argument is in another line or another field
	isInValue := returnsValue || isValueFree
	hasValues := isInValue && returnsSome(p, r.Function, value, isPresent)
	// What the user calls the value is not replaced by a whole response.
	isValueGiven := given.IsRoleGiven(vocab.Value.String()) && !given.IsRoleGiven(vocab.Output.String())
	switch {
	case returnsSome(p, r.Function, output, isResult) && !(hasValues && isValueGiven && output[0].HasObjects):
		return output
	case hasValues:
		return value
	case hasAmount(r) && r.Name != "transfer":
		return slices.Concat(output, p.Fields[vocab.New])
	case len(output) > 0 || !isInValue:
		return output
	}
	// A null is a result too, whereas a log that never has the field records none.
	hasField := func(other plan.Request) bool {
		return other.Name == r.Name && slices.ContainsFunc(p.Table.ColumnsOf(other.Last()), value.Has)
	}
	mayOmitNull := p.HasOwnNames || p.HasHeader || hasStandardField(p, vocab.Requests, vocab.Output)
	if mayOmitNull || slices.ContainsFunc(p.Requests, hasField) {
		return value
	}
	return nil
}

// lacksVersion reports whether all requests with a function have the version 0, although they have different values.
func lacksVersion(p *plan.Plan, f *plan.Function) bool {
	if !p.Has(vocab.Version) || p.Kind != vocab.Requests || p.HasOwnNames || returnsSome(p, f, p.Fields[vocab.Version], cell.IsFilled) {
		return false
	}
	return !p.IsRoleGiven(vocab.Version.String())
}

// dropLockRequests leaves out the first line of "acquire, acquired". An instance may log it while another one holds the lock.
func dropLockRequests(p *plan.Plan, given mapping.Mapping, a *plan.Account) {
	isGrant := func(r plan.Request) bool { return r.Name == vocab.Acquired || r.Name == vocab.Leads }
	if !slices.ContainsFunc(p.Requests, isGrant) {
		return
	}
	count := len(p.Requests)
	p.Requests = slices.DeleteFunc(p.Requests, func(r plan.Request) bool { return r.Name == vocab.Acquire && given.Functions[r.Word] == "" })
	a.LeaveOut("requests for a lock whose grants have their own lines", count-len(p.Requests))
}
