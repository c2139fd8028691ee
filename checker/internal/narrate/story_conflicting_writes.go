package narrate

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file has the story of a compare-and-set that should have failed:
//
//	write 1               expected
//	write 2               between
//	cas 1 to 3 succeeds   conditional
//
// The write in between may be a compare-and-set that expected 1 too. Their order then does not matter.

// findConflictingWrites looks for this pattern among the writes of a proof.
func (s *storyFinder) findConflictingWrites() *StoryBuilder {
	for _, conditional := range slices.Backward(s.writes) {
		r, isRegister := conditional.key.semantics.(register)
		if !isRegister || !conditional.isSuccessfulCAS() || conditional.Argument == r.key.initial {
			continue
		}
		sources := r.key.sourcesOf(conditional.Argument, conditional)
		if len(sources) != 1 {
			continue
		}
		for _, between := range s.writes {
			isOtherWriteOfKey := between.key == r.key && between != conditional
			replacesExpected := between.Outcome == histories.Happened && between.datum != conditional.Argument
			if !isOtherWriteOfKey || !replacesExpected {
				continue
			}
			expectsSame := between.isSuccessfulCAS() && between.Argument == conditional.Argument && len(r.key.sourcesOf(between.Argument, between)) == 1
			if expectsSame || (r.isReplacedBy(sources[0], between) && r.isReplacedBy(between, conditional)) {
				return s.buildConflictingWrites(sources[0], between, conditional)
			}
		}
	}
	return nil
}

func (a *access) isSuccessfulCAS() bool {
	return a.F == histories.CAS && a.Outcome == histories.Happened
}

func (s *storyFinder) buildConflictingWrites(expected, between, conditional *access) *StoryBuilder {
	sb := s.newStoryBuilder(divergence.ConflictingWrites, expected, between, conditional)
	old := sb.valueText(expected)
	sb.Story.Summary = fmt.Sprintf("a compare-and-set of %s from %s to %s succeeded, although %s also replaced %[2]s",
		conditional.key.name(), old, sb.valueText(conditional), sb.changeName(between))
	sb.Story.Outcome = divergence.Lasted // an acknowledgement cannot be taken back
	sb.cite(divergence.Conflicting, conditional, "expected "+old)
	sb.cite(divergence.OtherWrite, expected, "")
	sb.cite(divergence.OtherWrite, between, "")
	sb.addWriteStep(words.Essential, expected, "")
	sb.addWriteStep(words.Essential, between, ", which replaced "+old)
	sb.addWriteStep(words.Essential, conditional, ", on the condition that it was still "+old)
	sb.blameEitherSide(conflictSide{secondRead: between, includedWrite: between}, conflictSide{secondRead: conditional, includedWrite: conditional})
	return sb
}
