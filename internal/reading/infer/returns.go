package infer

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// decideReturns decides what the changes return: the old value, the new one, or nothing that can be checked.
func decideReturns(p *plan.Plan, _ mapping.Mapping, a *plan.Account) error {
	if p.Kind != vocab.Requests || p.KeepsFunctions {
		return nil
	}
	for _, first := range functionsOf(p) {
		f := first.Function
		mayReturnValue := f.Name != "add-and-get" && slices.Contains(vocab.PossibleReturns(f.Name), vocab.ReturnsOld)
		// In our own format, the ok of a write or an add may have any answer.
		hasAnyAnswer := p.HasOwnNames && !p.Has(vocab.Output) && slices.Contains([]string{"write", "cas", "delete", "add"}, f.Name)
		switch {
		case !mayReturnValue || hasAnyAnswer || p.ReturnsOf(f) != "":
		case vocab.Adds(f.Name):
			askAboutAmount(p, first, a)
			decideSums(p, f.Name, a)
		default:
			if err := askAboutOldValues(p, f.Name, a); err != nil {
				return err
			}
		}
	}
	return nil
}

// successesOf returns the requests with a function that happened.
func successesOf(p *plan.Plan, function string) iter.Seq[plan.Request] {
	return func(yield func(plan.Request) bool) {
		for _, r := range p.Requests {
			if r.Name == function && r.Succeeded() && !yield(r) {
				return
			}
		}
	}
}

// decideSums takes the numbers that increments return for the new sums. A history does not fit that by accident, so the
// other readings matter only if it does not fit.
func decideSums(p *plan.Plan, function string, a *plan.Account) {
	var last plan.Request
	sums := map[histories.Value]bool{cell.Zero: true, histories.Nil: true}
	isEcho := true
	for r := range successesOf(p, function) {
		if sum := cell.Whole(r.Answer()); cell.IsNumber(sum) && sum != cell.Zero {
			last = r
			sums[sum] = true
			isEcho = isEcho && sum == cmp.Or(cell.Whole(r.Argument.At(int(r.Call))), histories.Int(1))
		}
	}
	switch {
	case last.Function == nil:
	case isEcho:
		// Additions also return their amounts if each was the first, because all others were lost.
		isApartFromAmount := p.Has(vocab.Output) || last.Argument.At(int(last.Call)).IsNil()
		if isApartFromAmount && readsOnly(p, sums) {
			askWhatIsReturned(last, a, mapping.Possible, vocab.None, vocab.ReturnsNew)
		}
	case function == "add": // to a counter, or to a set
		askWhatIsReturned(last, a, mapping.Possible, vocab.None, vocab.ReturnsNew, vocab.ReturnsOld)
	default:
		p.Mapping = p.With(returning(function, vocab.ReturnsNew))
		a.Guessed = a.Guessed.With(returning(function, vocab.ReturnsNew))
		a.Note("%s returns the new sum, which is checked", function)
		choices := []string{vocab.ReturnsNew, vocab.ReturnsOld}
		if sum, _ := last.Answer().AsInt(); sum > totalOfAmounts(p) { // it may be a revision or a status
			choices = append(choices, vocab.None)
		}
		askWhatIsReturned(last, a, mapping.Excuse, choices...)
	}
}

// askAboutAmount asks what the value of an increment is, if its line has no other number.
func askAboutAmount(p *plan.Plan, r plan.Request, a *plan.Account) {
	value := p.Fields[vocab.Value]
	hasOtherNumber := p.HasCalls || p.Has(vocab.Output) || p.Has(vocab.Input)
	if r.Name == "add" || hasOtherNumber || p.IsRoleGiven(vocab.Value.String()) || !cell.IsNumber(r.In(value)) {
		return
	}
	asSum := mapping.WithRole("value", vocab.None).With(mapping.WithRole("output", value.String())).With(returning(r.Name, vocab.ReturnsNew))
	a.Ask(&mapping.Question{ID: "amount", Field: value.String(), Row: r.Last(), Text: fmt.Sprintf("it is not clear what %s has in %s", r.Word, value), Choices: []mapping.Choice{
		{Text: "it is the amount", Mapping: mapping.WithRole("value", value.String())},
		{Text: "it is the new sum", Mapping: asSum, Support: mapping.Excuse},
	}})
}

func readsOnly(p *plan.Plan, values map[histories.Value]bool) bool {
	for r := range successesOf(p, "read") {
		if !values[r.Answer()] {
			return false
		}
	}
	return true
}

// totalOfAmounts returns a number that no sum can exceed.
func totalOfAmounts(p *plan.Plan) int64 {
	total, _ := p.Initial.AsInt()
	for _, r := range p.Requests {
		amount, _ := r.Argument.At(int(r.Call)).AsInt()
		if vocab.Adds(r.Name) {
			total += max(amount, -amount, 1)
		}
	}
	return total
}

// askAboutOldValues asks what a change returns, if that may be a value of its key.
func askAboutOldValues(p *plan.Plan, function string, a *plan.Account) error {
	written := sync.OnceValue(func() map[histories.Value]bool { return writtenValues(p) })
	for r := range successesOf(p, function) {
		result := r.Answer()
		maySayWhetherFound := function == "delete" && (cell.IsFlag(result) || cell.IsNumber(result))
		if maySayWhetherFound && a.Guessed.Returns[function] == "" {
			a.Guessed = a.Guessed.With(returning(function, vocab.None))
			a.Note("what delete returns is not checked")
		}
		isEcho := !cell.IsFilled(result) || result == r.Argument.At(int(r.Call)) || result == writtenBy(p, r)
		switch {
		case isEcho || cell.LooksLikeOutcome(result):
		case function == "append" && result.Kind() == histories.ListKind:
			return p.Table.Errorf(r.Last(), "expected append to return only an acknowledgement, found a list; set --returns append=none to leave it unchecked")
		case function == "append" && !cell.IsNumber(result):
			askWhatIsReturned(r, a, mapping.Possible, vocab.None, vocab.ReturnsNew, vocab.ReturnsOld)
			return nil
		case written()[result]:
			askWhatIsReturned(r, a, mapping.Possible, vocab.None, vocab.ReturnsOld)
			return nil
		}
	}
	return nil
}

// writtenBy returns the value that a change has stored.
func writtenBy(p *plan.Plan, r plan.Request) histories.Value {
	value := r.Argument.At(int(r.Call))
	if r.Name != "cas" {
		return cmp.Or(value, r.Asked(p.Fields[vocab.New]))
	}
	_, replacement, _ := value.AsPair()
	return cmp.Or(r.Asked(p.Fields[vocab.New]), replacement, value)
}

func writtenValues(p *plan.Plan) map[histories.Value]bool {
	written := map[histories.Value]bool{}
	for _, r := range p.Requests {
		if r.Name == "write" || r.Name == "cas" {
			written[writtenBy(p, r)] = true
		}
	}
	return written
}

func returning(function, how string) mapping.Mapping {
	return mapping.Mapping{Returns: map[string]string{function: how}}
}

// askWhatIsReturned adds a question whose first choice is what the plan does. support applies to the other choices.
func askWhatIsReturned(r plan.Request, a *plan.Account, support mapping.Support, choices ...string) {
	texts := map[string]string{vocab.ReturnsOld: "it is the value before", vocab.ReturnsNew: "it is the value after", vocab.None: "it is nothing to check"}
	q := &mapping.Question{ID: "returns " + r.Name, Field: r.Result.String(), Row: r.Last(), Text: fmt.Sprintf("it is not clear what %s returns in %s", r.Name, r.Result)}
	for _, how := range choices {
		q.Choices = append(q.Choices, mapping.Choice{Text: texts[how], Mapping: returning(r.Name, how), Support: support})
	}
	q.Choices[0].Support = mapping.Plausible
	a.Ask(q)
}
