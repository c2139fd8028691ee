package reports

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// assumedText names the assumptions about leaders that an answer rests on, and says how to replace them by facts.
// That advice is left out if only the incident rests on them, and no requirement does.
func assumedText(final verdicts.Final) string {
	assumptions := final.Assumptions
	matters := slices.ContainsFunc(final.Requirements, func(r verdicts.Requirement) bool { return r.Assumes != 0 })
	if len(assumptions) == 0 {
		return ""
	}
	var clauses, remedies []string
	for _, a := range assumptions {
		clauses = append(clauses, "that "+a.Text+" ("+a.Name+")")
		if matters && a.Remedy != "" && !slices.Contains(remedies, a.Remedy) {
			remedies = append(remedies, a.Remedy)
		}
	}
	return "This assumes " + strings.Join(clauses, ", and ") + prefixed(". To be sure, ", strings.Join(remedies, "; also ")) + "."
}
