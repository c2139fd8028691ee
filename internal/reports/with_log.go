package reports

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// WithLogText says what the system's own log changes. The verdict must have one.
func WithLogText(v *verdicts.Verdict) string {
	w := v.WithLog
	said := "the same verdict"
	if differs(v) {
		said = VerdictWord(&w.Judgement.PathResult) + prefixed(": ", Reason(&verdicts.Verdict{HistoryResult: *w.Judgement}))
	}
	if len(w.Anomalies) > 0 {
		said = "BROKEN: the log contradicts what clients were told; apart from that, " + said
	}
	return said + "; " + Settled(w)
}

// differs reports whether the verdict changes if the log is taken into account.
func differs(v *verdicts.Verdict) bool {
	j := v.WithLog.Judgement
	return j != nil && (j.Class != v.Class || j.Kept != v.Kept)
}

// Settled returns what happened to the writes of unknown outcome.
func Settled(w *verdicts.WithLog) string {
	unknown := w.Happened + w.Never + w.Open
	if unknown == 0 {
		return "no write was of unknown outcome"
	}
	if unknown == 1 && w.Open == 0 {
		if w.Happened == 1 {
			return "the one unknown write happened"
		}
		return "the one unknown write never happened"
	}
	return fmt.Sprintf("of %d unknown writes %d happened, %d never did", unknown, w.Happened, w.Never) + prefixed(", ", ifAny(w.Open, "are undecided"))
}
