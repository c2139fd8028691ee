package reports

import (
	"io"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/policy"
)

// The functions in this file take a verdict alone. They judge it by its own promises, and are otherwise
// like the methods of Judged.

// Text is like [Judged.Text]. name is what was judged.
func Text(w io.Writer, name string, v *checker.Verdict, o TextOptions) error {
	return ByPromises(name, v).Text(w, o)
}

// Line is like [Judged.Line], with the answer that counts.
func Line(w io.Writer, name string, v *checker.Verdict, answer checker.Answer, o TextOptions) error {
	j := ByPromises(name, v)
	j.Ruling = &policy.Ruling{Answer: answer, Findings: j.Ruling.Findings}
	return j.Line(w, o)
}

// Ending is like [Judged.Ending].
func Ending(v *checker.Verdict, o TextOptions) string { return ByPromises("", v).Ending(o) }

// Caveats is like [Judged.Caveats].
func Caveats(v *checker.Verdict) string { return ByPromises("", v).Caveats() }

// Episodes is like [Judged.Episodes].
func Episodes(v *checker.Verdict) []checker.Episode { return v.RankedEpisodes(nil) }

// PathTable is like [Judged.PathTable].
func PathTable(v *checker.Verdict) *Table { return ByPromises("", v).PathTable() }

// PassesDivergent is like [Judged.PassesDivergent].
func PassesDivergent(v *checker.Verdict) bool { return ByPromises("", v).PassesDivergent() }

// Excused is like [Judged.Excused].
func Excused(v *checker.Verdict) bool { return ByPromises("", v).Excused() }

// NothingPromised is like [Judged.NothingPromised].
func NothingPromised(v *checker.Verdict) bool { return ByPromises("", v).NothingPromised() }

// VerdictWord is ClassWord for a verdict. A history whose promise is decided is not called
// undecided only because its class is open.
func VerdictWord(v *checker.Verdict) string { return classWord(v.Verdict, v.Kept, v) }

// Reason returns the reason of [Judged.Final].
func Reason(v *checker.Verdict) string {
	return strings.TrimSuffix(ByPromises("", v).Final().Reason, ".")
}

// WithoutLost returns the reason of a verdict without the count of lost writes that may begin it.
func WithoutLost(v *checker.Verdict) string {
	if v.LostText() != "" {
		return v.ReasonBesidesLoss
	}
	return v.Reason
}

// Promised is like [PathAnswer.Promised].
func Promised(p PathVerdict) string { return promisedBy(p).Promised() }

// PromisedPath returns what a path promised, and what it is.
func PromisedPath(p PathVerdict) string {
	v := p.Verdict
	found := classWithVerb(VerdictWord(v), v.Verdict) + prefixed(": ", Reason(v))
	subject := ""
	if v.OnlyExpected != "" && v.Promise == v.OnlyExpected { // the sentence begins with the users
		subject = "it "
	}
	switch {
	case v.Kept != checker.Violated:
		return Promised(p) + " and " + subject + found
	case !promisedBy(p).breaksLevel():
		found = "is staler than allowed: " + Reason(v)
	}
	return Promised(p) + " but " + subject + found
}
