package verdicts

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file has the types that say whether acknowledged writes were lost, and how many. loss_decision.go decides that.

// Lost counts the acknowledged writes that are lost: the system's own complete log lacks them, or the
// history proves that they are gone. This differs from a stale read, which returns an
// earlier state. Most are lost when a primary is replaced but keeps accepting writes.
type Lost struct {
	Writes       int `json:"writes"`       // The number of lost writes.
	Acknowledged int `json:"acknowledged"` // The number of acknowledged writes, including the lost ones.
}

func (l *Lost) String() string { return l.text("write") }

func (l *Lost) text(noun string) string {
	are := "are"
	if l.Writes == 1 {
		are = "is"
	}
	return fmt.Sprintf("%d of %s %s lost", l.Writes, english.Count(l.Acknowledged, "acknowledged "+noun), are)
}

// LossStatus says how much a history shows about lost writes.
type LossStatus string

// The statuses, from worst to best.
const (
	// LossProven means that an acknowledged write is gone.
	LossProven LossStatus = "proven"
	// LossSuspected means that there is a sign of a loss which lag does not explain, but no proof. A pass then has
	// the warning CodeMaybeLost.
	LossSuspected LossStatus = "suspected"
	// LossUnknown means that the history cannot rule out a loss.
	LossUnknown LossStatus = "unknown"
	// LossNone means that the system's own record has every write, or that every write which a read lacked is accounted for.
	LossNone LossStatus = "none"
)

// LossDecision is the answer to whether any acknowledged write was lost.
type LossDecision struct {
	Status LossStatus `json:"status"`
	Reason string     `json:"reason"` // The reason for the status.
	// Remedy says what to record so that a suspected or unknown loss can be decided. It may be empty.
	Remedy string `json:"remedy,omitempty"`
}

// LostText says how many acknowledged writes are proven to be lost. It is empty if none is.
func (v *PathResult) LostText() string { return v.LostTextOf("write") }

// LostTextOf is LostText with another word for a write, such as "message".
func (v *PathResult) LostTextOf(noun string) string {
	switch {
	case v.Lost == nil || v.Lost.Writes == 0:
		return ""
	case v.LostAtLeast:
		return "at least " + v.Lost.text(noun)
	}
	return v.Lost.text(noun)
}

// SetLost records how many writes are lost. If any are, it puts their count in front of v.Reason. So set Reason and
// LostAtLeast first, and call SetLost only once for each reason.
func (v *PathResult) SetLost(lost Lost) {
	v.Lost = &lost
	if lost.Writes > 0 {
		v.ReasonBesidesLoss = v.Reason
		v.Reason = v.LostText() + "; " + v.Reason
	}
}

// ProvenLosses returns a lower bound on the number of acknowledged writes, messages or transactions that are lost.
// Several counts may include the same loss, so it returns the largest count and not their sum.
func (v *PathResult) ProvenLosses() int {
	most := max(v.AnomalyCounts[KindLostWrite], v.AnomalyCounts[KindOffsetReused], v.AnomalyCounts[KindLostCommit])
	if v.Lost != nil {
		most = max(most, v.Lost.Writes)
	}
	return most
}

// ProvenLosses is like PathResult.ProvenLosses, but also counts what only single paths show.
func (v *HistoryResult) ProvenLosses() (most int) {
	for _, part := range v.Parts() {
		most = max(most, part.ProvenLosses())
	}
	return most
}
