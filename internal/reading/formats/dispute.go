package formats

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A Reading is the history that some choices give.
type Reading struct {
	History *histories.History
	// Initial is the initial value of its keys.
	Initial histories.Value
	Notes   []string
	// IsDoubt is set for the reading of a Doubt. Its check could take very long, and may be given up early.
	IsDoubt bool
}

func (r Result) reading() Reading {
	return Reading{History: r.History, Initial: r.Initial, Notes: r.Notes}
}

// A Dispute is two readings with the same answer, of which one only lags and the other is divergent.
type Dispute struct {
	// Text names the question, and the flags that select each reading.
	Text               string
	Lagging, Divergent Reading
}

// compareClasses notes the first dispute. other is the reading that follows from parent by the choice c.
func (s *readingSearch) compareClasses(q *mapping.Question, c mapping.Choice, parent branch, other Reading, otherClass verdicts.Class) {
	if s.dispute != nil {
		return
	}
	first := s.first.reading()
	ifFirst := fmt.Sprintf("if %s (%s)", q.Choices[0].Text, parent.chosen.With(q.Choices[0].Mapping).FormatFlags())
	ifOther := fmt.Sprintf("if %s (%s)", c.Text, parent.chosen.With(c.Mapping).FormatFlags())
	const text = "%s. It only lags %s, and it diverges %s"
	switch {
	case s.judged.Class == verdicts.ClassOrderedLag && otherClass == verdicts.ClassDivergent:
		s.dispute = &Dispute{fmt.Sprintf(text, english.Capitalized(q.Text), ifFirst, ifOther), first, other}
	case s.judged.Class == verdicts.ClassDivergent && otherClass == verdicts.ClassOrderedLag:
		s.dispute = &Dispute{fmt.Sprintf(text, english.Capitalized(q.Text), ifOther, ifFirst), other, first}
	}
}
