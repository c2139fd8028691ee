package messages

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/logs"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file says what the user can do about an acknowledged message that was neither delivered nor proven lost. The
// advice to read on is right only if the consumers stopped early.

const (
	adviceToReadOn        = "have consumers read up to the end"
	adviceOnUnknownTaker  = "the queue was found empty, but a dequeue of unknown outcome may have taken such a message, so a loss can be neither shown nor ruled out"
	adviceOnUnsettledPoll = "such a message was polled, but only by operations that failed or whose outcome is unknown; poll it again"
	adviceOnEmptyPoll     = "a later poll returned nothing, which does not prove that the log ends there; to tell, send one more message to each log, and poll it"
)

// adviceForLogs returns the advice for the first message that nobody got.
func adviceForLogs(h *histories.History, anomalies []logs.Anomaly) string {
	n := slices.IndexFunc(anomalies, func(a logs.Anomaly) bool { return a.Kind == verdicts.KindUnseen })
	if n < 0 {
		return adviceToReadOn
	}
	send := anomalies[n].Messages[0]
	sent := h.Data.Step(send.Step)
	advice := adviceToReadOn
	for i := range h.Operations {
		op := &h.Operations[i]
		from, to := recorded.StepsOf(h, op)
		for s := from; s < to; s++ {
			if step := h.Data.Step(s); step.Kind == histories.StepPoll && step.Key == sent.Key && step.Value == sent.Value {
				return adviceOnUnsettledPoll
			}
		}
		isLaterPoll := op.F == histories.Poll && op.Outcome == histories.Happened && h.Operations[send.Op].Precedes(op)
		switch {
		case isLaterPoll && from == to:
			advice = adviceOnEmptyPoll
		case isLaterPoll: // the consumers had not come to an end
			advice = adviceToReadOn
		}
	}
	return advice
}
