package survey

import "github.com/stalemate-io/stalemate/internal/histories"

// A Fact is a statement about the records of a whole history, such as "some cas has true in swapped".
type Fact struct {
	Test            FactTest
	Function, Field string
	Value           histories.Value
}

// A FactTest says which statement a fact makes. See FactTests.
type FactTest uint8

// Premises are the facts on which the conversion of records has relied so far.
//
// A record is converted before the later ones are known. So facts are taken from an earlier survey:
// at first from the survey of the first records. If all records together contradict one of them, the history
// is read again with the whole survey.
type Premises struct {
	Earlier *Survey
	Taken   map[Fact]bool
}

// Holds reports whether a fact holds in the earlier survey.
func (p *Premises) Holds(f Fact) bool {
	result, ok := p.Taken[f]
	if !ok {
		result = FactTests[f.Test](p.Earlier, f)
		p.Taken[f] = result
	}
	return result
}

// ConfirmedBy reports whether all facts that were relied on hold in another survey too.
func (p *Premises) ConfirmedBy(s *Survey) bool {
	for f, result := range p.Taken {
		if FactTests[f.Test](s, f) != result {
			return false
		}
	}
	return true
}
