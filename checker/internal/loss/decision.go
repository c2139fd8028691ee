package loss

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides whether writes were lost, from the evidence that evidence.go has collected.

// The statuses of a decision, which checker.LossStatus defines.
const (
	StatusProven    = "proven"
	StatusSuspected = "suspected"
	StatusUnknown   = "unknown"
	StatusNone      = "none"
)

// Decision is the answer to whether any acknowledged write was lost.
type Decision struct{ Status, Reason, Remedy string }

// Known is what a verdict already says about lost writes.
type Known struct {
	// Count is nil if nothing was counted. Text puts it into words.
	Count *verdicts.Lost
	Text  string
	// Proven is how many writes, messages or transactions are at least lost.
	Proven int
	// IsInDoubt is set if the history shows less than it seems to.
	IsInDoubt bool
}

// Decide turns the evidence into a decision. That nothing was lost needs two things: every missed write is
// accounted for, and no loss can have escaped that list.
func Decide(e Evidence, known Known) Decision {
	levels := e.Order.Logged
	switch lost := max(known.Proven, e.Order.LostInAnomalies); {
	case known.Count != nil && known.Count.Writes > 0:
		return Decision{Status: StatusProven, Reason: known.Text}
	case lost == 1:
		return Decision{Status: StatusProven, Reason: "an acknowledged write is lost"}
	case lost > 1:
		return Decision{Status: StatusProven, Reason: fmt.Sprintf("at least %d acknowledged writes are lost", lost)}
	case known.Count != nil && e.Sign == "" && !e.Order.HasLog:
		return known.decideNoLoss("the system's store has the writes, whatever its caches show")
	case known.Count != nil && e.Sign == "" && !e.isLogInconclusive:
		return known.decideNoLoss("the system's own log has every acknowledged write")
	case e.IsSuspected:
		return suspectedLoss(e.Remedy)
	case e.Sign != "":
		return Decision{Status: StatusUnknown, Reason: e.Sign, Remedy: e.Remedy}
	case e.unread != "":
		return Decision{Status: StatusUnknown, Reason: e.unread, Remedy: "to tell, read every key after the failover"}
	case levels[verdicts.AtLeastOnce] == verdicts.Holds:
		return known.decideNoLoss("every acknowledged message was delivered")
	case levels[verdicts.AtLeastOnce] != "": // a history of messages, for which only this level counts
		return Decision{Status: StatusUnknown, Reason: "not every acknowledged message is shown to have been delivered"}
	case levels[verdicts.OrderedLag] == verdicts.Holds, e.Order.HasLinearizablePath && !e.IsOpen:
		// The writes have one order, so none has silently replaced another.
		return known.decideNoLoss("no read shows a loss")
	case e.endsWithAllWrites:
		return known.decideNoLoss("the final reads include every acknowledged write")
	}
	reason := "the history does not show whether any write is lost"
	if levels[verdicts.OrderedLag] == verdicts.Violated {
		reason = "the history breaks the order of writes, and does not show whether any is lost"
	}
	if e.IsOpen {
		return Decision{Status: StatusUnknown, Reason: reason, Remedy: "to tell, read every key on a linearizable path at the end"}
	}
	return Decision{Status: StatusUnknown, Reason: reason, Remedy: e.Remedy}
}

func suspectedLoss(remedy string) Decision {
	return Decision{Status: StatusSuspected, Reason: "acknowledged writes appear to be lost, which the history does not prove", Remedy: remedy}
}

// InDoubt replaces StatusNone if the verdict has a doubt, such as a run that did not finish.
var InDoubt = Decision{Status: StatusUnknown, Reason: "the run did not go as it should; see the warnings"}

// decideNoLoss returns the decision that nothing was lost, or InDoubt if the verdict has a doubt.
func (known Known) decideNoLoss(reason string) Decision {
	if known.IsInDoubt {
		return InDoubt
	}
	return Decision{Status: StatusNone, Reason: reason}
}
