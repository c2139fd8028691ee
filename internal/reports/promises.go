package reports

import (
	"io"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The functions in this file take a verdict alone. They judge it by its own promises, and are otherwise
// like the methods of Judged.

// Text is like [Judged.Text]. name is what was judged.
func Text(w io.Writer, name string, v *verdicts.Verdict, o TextOptions) error {
	return ByPromises(name, v).Text(w, o)
}

// Episodes is like [Judged.Episodes].
func Episodes(v *verdicts.Verdict) []verdicts.Episode { return v.RankedEpisodes(nil) }

// VerdictWord is ClassWord for a verdict. A history whose promise is decided is not called
// undecided only because its class is open.
func VerdictWord(v *verdicts.PathResult) string { return classWord(v.Class, v.Kept, v) }

// Reason returns the reason of [Judged.Final].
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
