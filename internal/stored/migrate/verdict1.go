package migrate

import (
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file upgrades a verdict.json of format 1. All releases up to c6db57f7 wrote that format, although each added
// fields. So the step has to look at which fields a verdict has. It derives the missing ones from the others, or marks
// them as unknown.
//
// A verdict contains further results of the same form: one for each read path in "paths", and one for the check with the
// system's own log in "with_log".

// upgradeVerdict1 turns a verdict of format 1 into format 2.
func upgradeVerdict1(verdict object) error {
	upgradeResult1(verdict, nil)
	verdict.changeElements("failovers", addCutByToFailover)
	verdict.changeObject("election", markUnknownsOfElection)
	if verdict.has("facts") {
		return nil
	}
	return addFacts(verdict)
}

// upgradeResult1 upgrades a result and the results inside it.
//
// A doubt is a reason why a history without a violation does not pass. The first releases stored the doubts of a run
// only as warnings of the outermost result, although they apply to the inner results too. outerDoubts passes them down.
func upgradeResult1(result object, outerDoubts []histories.Note) {
	notes := notesOf(field[[]string](result, "warnings"), field[[]histories.Note](result, "notes"))
	if len(notes) > 0 {
		setField(result, "notes", notes)
	}
	doubts := slices.DeleteFunc(slices.Concat(outerDoubts, notes), func(n histories.Note) bool { return !wasDoubt(n.Code) })
	addDoubts(result, doubts)
	addReasonBesidesLoss(result)

	upgradeInner := func(inner object) { upgradeResult1(inner, doubts) }
	result.changeValues("paths", upgradeInner)
	result.changeObject("with_log", func(withLog object) { withLog.changeObject("judgement", upgradeInner) })
}

// addDoubts sets the field "doubts" of an undecided result that lacks it. If the result's reason is not among the
// given doubts, it becomes the first doubt.
func addDoubts(result object, doubts []histories.Note) {
	isUndecided := field[verdicts.Answer](result, "holds") == verdicts.Undecided
	if !isUndecided || len(field[[]histories.Note](result, "doubts")) > 0 {
		return
	}
	reason := field[string](result, "reason")
	if !slices.ContainsFunc(doubts, func(n histories.Note) bool { return n.Text == reason }) {
		doubts = slices.Concat([]histories.Note{{Code: verdicts.CodeNotDecided, Text: reason}}, doubts)
	}
	setField(result, "doubts", doubts)
}

// countOfLosses1 matches the count of lost writes with which a reason of format 1 begins.
var countOfLosses1 = regexp.MustCompile(`^(at least )?\d+ of \d+ acknowledged writes? (is|are) lost(; )?`)

// addReasonBesidesLoss sets "reason_besides_loss" in a result with lost writes. The reason of such a result reads like
// "2 of 9 acknowledged writes are lost; n1 served stale reads", and the field gets the part after the semicolon.
func addReasonBesidesLoss(result object) {
	lost := field[verdicts.Lost](result, "lost")
	if lost.Writes == 0 || result.has("reason_besides_loss") {
		return
	}
	reason := strings.TrimSuffix(field[string](result, "reason"), ".")
	reason = countOfLosses1.ReplaceAllString(reason, "")
	// A result can have a decided answer although its class, lag or divergence, is undecided. Some releases said so in the
	// reason, which is confusing next to that answer.
	answer := field[verdicts.Answer](result, "holds")
	if answer == verdicts.Violated {
		reason = strings.TrimSuffix(reason, "; whether that is lag or divergence is not decided")
	}
	hasOpenClass := field[verdicts.Class](result, "verdict") == verdicts.ClassUndecided
	if hasOpenClass && answer != verdicts.Undecided {
		reason = strings.TrimPrefix(reason, "not linearizable; ")
	}
	setField(result, "reason_besides_loss", reason)
}

// addCutByToFailover sets "cut_by", which names the event that ended the measurement of how long an old leader went on
// answering. A failover without that field may still say, in "until_healed", that the event was the healing of the fault.
func addCutByToFailover(failover object) {
	if field[bool](failover, "until_healed") && !failover.has("cut_by") {
		setField(failover, "cut_by", verdicts.CutByHeal)
	}
}

// markUnknownsOfElection marks as unknown what the first releases with elections did not record: the field "tests", and
// what ended an overlap of two leaders that was cut short.
func markUnknownsOfElection(election object) {
	if !election.has("tests") {
		setField(election, "tests_unknown", true)
	}
	election.changeElements("takeovers", func(takeover object) {
		if field[bool](takeover, "cut_short") && !takeover.has("cut_by") {
			setField(takeover, "cut_by", verdicts.CutByUnknown)
		}
	})
}
