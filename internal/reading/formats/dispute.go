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
}

func (r Result) reading() Reading { return Reading{r.History, r.Initial, r.Notes} }

// A Dispute is two supported readings with the same answer, of which one only lags and the other is divergent.
type Dispute struct {
	// Text names the question, and the flags that select each reading.
	Text               string
	Lagging, Divergent Reading
}

// compareClasses notes the first dispute. other is the branch that follows from parent by the choice c.
func (s *readingSearch) compareClasses(q *mapping.Question, c mapping.Choice, parent, other branch) {
	if s.dispute != nil {
		return
	}
	first := s.first.reading()
	ifFirst := fmt.Sprintf("if %s (%s)", q.Choices[0].Text, parent.departing.With(q.Choices[0].Mapping).FormatFlags())
	ifOther := fmt.Sprintf("if %s (%s)", c.Text, other.departing.FormatFlags())
	const text = "%s. It only lags %s, and it diverges %s"
	switch {
	case s.class == verdicts.ClassOrderedLag && other.class == verdicts.ClassDivergent:
		s.dispute = &Dispute{fmt.Sprintf(text, english.Capitalized(q.Text), ifFirst, ifOther), first, other.reading}
	case s.class == verdicts.ClassDivergent && other.class == verdicts.ClassOrderedLag:
		s.dispute = &Dispute{fmt.Sprintf(text, english.Capitalized(q.Text), ifOther, ifFirst), other.reading, first}
	}
}
