package formats

import "github.com/stalemate-io/stalemate/histories"

// A fact is a statement about the records of a whole history, such as "some cas has true in swapped".
type fact struct {
	test            factTest
	function, field string
	value           histories.Value
}

// A factTest says which statement a fact makes. See factTests.
type factTest uint8

// premises are the facts on which the conversion of records has relied so far.
//
// A record is converted before the later ones are known. So facts are taken from an earlier survey:
// at first from the survey of the first records. If all records together contradict one of them, the history
// is read again with the whole survey.
type premises struct {
	earlier *survey
	taken   map[fact]bool
}

// holds reports whether a fact holds in the earlier survey.
func (p *premises) holds(f fact) bool {
	result, ok := p.taken[f]
	if !ok {
		result = factTests[f.test](p.earlier, f)
		p.taken[f] = result
	}
	return result
}

// confirmedBy reports whether all facts that were relied on hold in another survey too.
func (p *premises) confirmedBy(s *survey) bool {
	for f, result := range p.taken {
		if factTests[f.test](s, f) != result {
			return false
		}
	}
	return true
}
