package infer

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A signalUsage has the different values of a signal, which show how a program uses its field.
type signalUsage []signalValue

// usageOf looks at a signal in all requests, unless it has done so before.
func (o *outcomeReader) usageOf(s *signal) signalUsage {
	const maxValuesOfFunction = 50
	if s.usage != nil {
		return s.usage
	}
	observes := cell.Memoized(func(f *plan.Function) bool { return vocab.Observes(f.Name) })
	seen := map[signalValue]bool{}
	counts := map[string]int{}
	for _, r := range o.Requests {
		u := signalValue{Function: r.Function, value: s.At(r.Last()), hasResult: observes(r.Function) && isReadResult(r.Answer())}
		if !r.IsMarker() && !seen[u] && counts[r.Name] < maxValuesOfFunction {
			seen[u] = true
			counts[r.Name]++
			s.usage = append(s.usage, u)
		}
	}
	return s.usage
}

// where returns the part of the usage that passes a test.
func (all signalUsage) where(passes func(signalValue) bool) signalUsage {
	return slices.DeleteFunc(slices.Clone(all), func(u signalValue) bool { return !passes(u) })
}

// by returns how one function uses the field.
func (all signalUsage) by(function string) signalUsage {
	return all.where(func(u signalValue) bool { return u.Name == function })
}

// has reports whether some value passes a test.
func (all signalUsage) has(passes func(histories.Value) bool) bool {
	return slices.ContainsFunc(all, func(u signalValue) bool { return passes(u.value) })
}

// hasResults reports whether some read returned a value.
func (all signalUsage) hasResults() bool {
	return slices.ContainsFunc(all, func(u signalValue) bool { return u.hasResult })
}

// accompaniesResults reports whether the field has a value in some read that returned one.
func (all signalUsage) accompaniesResults(v histories.Value) bool {
	return slices.ContainsFunc(all, func(u signalValue) bool { return u.hasResult && u.value == v })
}

func (o *outcomeReader) saysSuccess(v histories.Value) bool {
	code, _ := v.AsInt()
	return cell.IsTrue(v) || cmp.Or(o.given.MeaningOf(v), vocab.StatusCodes[code]) == vocab.Happened
}

// wasStored reports whether a text is the initial value, or a client wrote it.
func (o *outcomeReader) wasStored(v histories.Value) bool {
	if o.stored != nil {
		return o.stored[v]
	}
	o.stored = map[histories.Value]bool{o.Initial: true}
	add := func(v histories.Value) {
		if o.mayBeOutcome(v) {
			o.stored[v] = true
		}
	}
	for _, r := range o.Requests {
		if !r.IsMarker() && !vocab.Observes(r.Name) {
			argument := r.Argument.At(int(r.Call))
			add(argument)
			argument.EachElement(add)
			add(r.Asked(o.Fields[vocab.New]))
		}
	}
	return o.stored[v]
}
