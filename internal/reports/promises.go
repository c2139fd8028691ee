package reports

import (
	"io"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The functions in this file report on a verdict without any policy or flags. They judge it only by its promises,
// which are the consistency levels that its read paths are checked against. Otherwise they are like the methods of Judged.

// Text is like [Judged.Text]. name is the file or the folder of the run that was checked.
func Text(w io.Writer, name string, v *verdicts.Verdict, o TextOptions) error {
	return ByPromises(name, v).Text(w, o)
}

// Episodes is like [Judged.Episodes].
func Episodes(v *verdicts.Verdict) []verdicts.Episode { return v.RankedEpisodes(nil) }

// VerdictWord returns the class of a result in words, like [Judged.ClassWord]. It avoids the word "undecided" if only
// the class is unknown, while it is known whether the promise was kept.
func VerdictWord(v *verdicts.PathResult) string { return classWord(v.Class, v.Kept, v) }

// Reason returns the reason for the final answer (see [Judged.Final]), without its full stop.
func Reason(v *verdicts.Verdict) string {
	return strings.TrimSuffix(ByPromises("", v).Final().Reason, ".")
}

// WithoutLost returns the reason of a verdict without the count of lost writes that may begin it.
func WithoutLost(v *verdicts.PathResult) string {
	if v.LostText() != "" {
		return v.ReasonBesidesLoss
	}
	return v.Reason
}
