package migrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// upgradeVerdict2 turns a verdict of format 2 into format 3.
//
// In format 2, a doubt turned every level that held into undecided, even the level none. Those answers cannot be
// restored, but the doubts must be, since they also keep the conditions of a policy from passing.
func upgradeVerdict2(verdict object) error {
	levels := field[map[verdicts.Level]verdicts.Answer](verdict, "levels")
	if levels[verdicts.None] == verdicts.Undecided {
		setField(verdict, "withheld_by", doubtsOfFormat2(verdict))
	}
	upgradeResult2(verdict)
	return nil
}

// doubtsOfFormat2 returns the doubts of a verdict that is known to have some. A failure has them only among its warnings.
func doubtsOfFormat2(verdict object) []histories.Note {
	if doubts := field[[]histories.Note](verdict, "doubts"); len(doubts) > 0 {
		return doubts
	}
	return []histories.Note{{Code: verdicts.CodeNotDecided, Text: "the history shows less than it seems to; see the warnings"}}
}

// upgradeResult2 upgrades a result and the results inside it.
func upgradeResult2(result object) {
	if doubts := field[[]histories.Note](result, "doubts"); len(doubts) > 0 {
		setField(result, "undecided_code", doubts[0].Code)
	}
	// Format 2 listed the paths with fewer than ten reads separately.
	if silent := slices.Concat(field[[]string](result, "silent_paths"), field[[]string](result, "hardly_tried_paths")); len(silent) > 0 {
		setField(result, "silent_paths", silent)
	}
	result.changeValues("paths", upgradeResult2)
	result.changeObject("with_log", func(withLog object) { withLog.changeObject("judgement", upgradeResult2) })
}
