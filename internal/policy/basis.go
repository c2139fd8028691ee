package policy

import "github.com/stalemate-io/stalemate/internal/verdicts"

// Basis is the checker's result that a requirement is checked on. A verdict may have several: one for the whole history,
// and one for each read path (a way to read from the system).
type Basis struct {
	// Reads is the result for the reads that the requirement is about. They are those of one path, of several paths or of
	// the whole history, and the system's own log may have completed them.
	Reads *verdicts.PathResult
	// Verdict is the whole verdict if Reads is its result for all reads, as the clients saw them. Otherwise it is nil, and
	// only levels and limits on staleness can be checked.
	Verdict *verdicts.Verdict
}

// WholeOf returns the basis for a requirement on a whole history.
func WholeOf(v *verdicts.Verdict) Basis { return Basis{Reads: &v.PathResult, Verdict: v} }

// OfPath returns the basis for a requirement on one read path of a verdict. That is the whole history if the path has no
// result of its own.
func OfPath(v *verdicts.Verdict, path string) Basis {
	if own := v.Paths[path]; own != nil {
		return Basis{Reads: own}
	}
	return WholeOf(v)
}
