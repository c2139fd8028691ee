package reports

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Crashed is the result of an undecided run in which a server ended by itself.
const Crashed = "CRASHED"

// Crashes returns the servers of a run that ended by themselves.
func Crashes(v *verdicts.Verdict) []verdicts.Crash {
	if v == nil || v.Tested == nil || v.Warns(verdicts.CodeTmpfsEmptied) { // a node need not survive the loss of its data
		return nil
	}
	return v.Tested.Crashes
}

// ResultOf is like Result for an answer about a verdict. It may also be Crashed.
func ResultOf(a verdicts.Answer, v *verdicts.Verdict) string {
	if a == verdicts.Undecided && len(Crashes(v)) > 0 {
		return Crashed
	}
	return Result(a)
}

func (j *Judged) isUndecidedAfterCrash() bool { return ResultOf(j.answer(), j.Verdict) == Crashed }

// crashText returns a sentence for each crash, which ends with its fatal line.
func crashText(v *verdicts.Verdict) string {
	var all []string
	for _, c := range Crashes(v) {
		all = append(all, sentenceEnd(c.String()+prefixed(": ", c.Line)))
	}
	return strings.Join(all, " ")
}

// crashClause names the crashes within a sentence, without their lines.
func crashClause(v *verdicts.Verdict) string {
	return strings.Join(xslices.ConvertAll(Crashes(v), verdicts.Crash.String), ", and ")
}

// fatalLines writes the line of each crash unbroken, so that it can be searched for.
func (p *printer) fatalLines(v *verdicts.Verdict) {
	before := "\n"
	for _, c := range Crashes(v) {
		if c.Line != "" {
			p.WriteString(before + "  " + clean(c.Node+": "+c.Line) + "\n")
			before = ""
		}
	}
}

// brokenInvariant returns a clause that says when and how the nodes of a run broke an invariant, or
// "" if they broke none.
func brokenInvariant(v *verdicts.Verdict) string {
	if v.Tested == nil {
		return ""
	}
	return v.Tested.BrokenInvariant
}

// fatalText is like fatalLines, for a paragraph.
func fatalText(v *verdicts.Verdict) string {
	var lines []string
	for _, c := range Crashes(v) {
		lines = append(lines, sentenceEnd(prefixed(c.Node+": ", c.Line)))
	}
	return joinSentences(lines...)
}
