package finding

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file gives each finding its Kind, which says how bad it is. A finding comes from an episode (a period of wrong
// reads at one node) or from an anomaly (a proof that consists of a few operations). Anomalies have their own, finer
// kinds, of the type verdicts.Kind.

// kindOfEpisode returns the worst kind of finding that an episode shows.
func kindOfEpisode(v *verdicts.Verdict, e *verdicts.Episode) Kind {
	switch {
	case e.Divergence != nil && e.Divergence.Kind == divergence.Lost:
		return Loss
	case e.Diverges() && e.Proof != nil && kindOfAnomaly(e.Proof.Kind, &v.PathResult) == Conflict:
		return Conflict
	case e.Diverges():
		return Divergence
	case e.DeposedLeader:
		return StaleLeader
	}
	return Lag
}

// kindOfAnomaly returns the kind of finding for an anomaly in a result. The cases go from the worst kind down, and
// mostly test the anomaly's row in the table in verdicts/kind_table.go. So a new kind of anomaly needs no case here. It is
// a Divergence if its row says divergent, an Anomaly if it breaks a level that allows lag, and Lag otherwise.
func kindOfAnomaly(kind verdicts.Kind, result *verdicts.PathResult) Kind {
	switch {
	case policy.ShowsLoss(kind):
		return Loss
	case kind.OfLog():
		return LogConflict
	case kind == verdicts.KindConflict, kind == verdicts.KindDualLeader:
		return Conflict
	case kind.Divergent():
		return Divergence
	case kind == verdicts.KindNotLinearizable:
		// This kind only says that a search found no order. The class of the result may know more.
		if result.Class == verdicts.ClassDivergent {
			return Divergence
		}
		return Unexplained
	case isOfTransactionsOrMessages(kind), kind.Breaks(verdicts.OrderedLag), isCheckedOnRequest(kind):
		return Anomaly
	}
	return Lag
}

// isOfTransactionsOrMessages reports whether a kind is a defect of transactions or of the delivery of messages. A cycle
// that needs real time or the order of a client does not count, since it breaks only stronger levels and shows lag.
func isOfTransactionsOrMessages(kind verdicts.Kind) bool {
	breaksIsolation := kind.Breaks(verdicts.Serializable)
	// ExactlyOnce implies OrderedLag, so the second test leaves out the general kinds, such as a fork.
	breaksDelivery := kind.Breaks(verdicts.ExactlyOnce) && !kind.Breaks(verdicts.OrderedLag)
	return breaksIsolation || breaksDelivery || slices.Contains(otherKindsOfMessages, kind)
}

// otherKindsOfMessages are the defects of delivery that cannot be recognized by the level that they break. The first two
// break no level. The last two break OrderedLag, as the general kinds do.
var otherKindsOfMessages = []verdicts.Kind{verdicts.KindOvertaken, verdicts.KindUnseen, verdicts.KindUnsent, verdicts.KindInconsistentOffsets}

// isCheckedOnRequest reports whether a kind proves a violation of a level about sessions, such as Causal. Those levels are
// checked only if they are required, and the proof has the level's name as its kind.
func isCheckedOnRequest(kind verdicts.Kind) bool {
	return verdicts.Level(kind).IsAboutSessions()
}
