package timing

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// FasterThanNetworks is a length, in nanoseconds, that hardly any real operation is below.
const FasterThanNetworks = 10_000

// TypicalLength returns the median length of the operations that succeeded. ok is false if there are none.
func TypicalLength(operations []histories.Operation) (length int64, ok bool) {
	var took []int64
	for i := range operations {
		if op := &operations[i]; op.Outcome == histories.Happened && op.Call >= 0 && op.Return >= 0 {
			took = append(took, op.Return-op.Call)
		}
	}
	return median.Of(took), len(took) > 0
}

// AskAboutUnit doubts times that count as nanoseconds only by default, or as seconds because they have fractions. It
// offers the units in which an operation of the typical length would take a usual time, and may return nil.
func AskAboutUnit(typical int64, hasFractions, isJepsen bool) *mapping.Question {
	const (
		slowInMicroseconds = 200_000
		slowInSeconds      = 10
	)
	q := &mapping.Question{ID: "unit"}
	offer := func(name string, s mapping.Support, isPossible bool) {
		if isPossible {
			q.Choices = append(q.Choices, mapping.Choice{Text: "times are " + vocab.UnitNames[lexicon.Units[name]], Support: s, Mapping: mapping.Mapping{TimeUnit: name}})
		}
	}
	asWritten := float64(typical)
	if hasFractions {
		asWritten /= 1e9
		offer("s", mapping.Supported, true)
		offer("ms", mapping.Supported, asWritten >= 1)
		offer("ms", mapping.Unsupported, asWritten < 1 && asWritten >= 0.01)
		offer("us", mapping.Supported, asWritten >= slowInSeconds)
	} else {
		offer("ns", mapping.Supported, true)
		offer("us", mapping.Supported, typical < slowInMicroseconds && !(isJepsen && typical >= FasterThanNetworks))
		offer("ms", mapping.Supported, typical < FasterThanNetworks)
		offer("s", mapping.Supported, typical < slowInSeconds)
	}
	q.Text = fmt.Sprintf("the unit of the times is not known (a typical operation took %v)", asWritten)
	if len(q.Choices) < 2 {
		return nil
	}
	return q
}

// AskAboutOrder doubts the order of lines whose times run backwards. Clients that race for a file cause that too, so it
// matters only if the two orders give different answers. It may return nil.
func AskAboutOrder(h *histories.History, canBeReadAgain bool) *mapping.Question {
	if !slices.ContainsFunc(h.Notes, func(n histories.Note) bool { return n.Code == histories.CodeTimeBackwards }) {
		return nil
	}
	byTime := mapping.Choice{Text: "the times give the order of events", Mapping: mapping.Mapping{ChosenOrder: mapping.ByTime}, MayNotFit: true}
	if !canBeReadAgain { // a long stream is gone, so a pass can only name its assumption
		byTime.Support = mapping.Unsupported
	}
	return &mapping.Question{
		ID: "order", Text: "the lines are not in the order of their times",
		Choices: []mapping.Choice{{Text: "the lines give the order of events", Mapping: mapping.Mapping{ChosenOrder: mapping.ByFile}}, byTime},
	}
}
