package checker

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// maxNamed is how many candidates a text names.
const maxNamed = 5

// causeClause names the candidates for what an operation showed, as a separate clause. It is empty if
// there are none.
func causeClause(candidates []*fault, op *histories.Operation) string {
	switch {
	case len(candidates) == 0:
		return ""
	case len(candidates) > 1:
		return "; " + anyOfFaults(candidates)
	case candidates[0].Stop > op.Invoked:
		return "; during " + candidates[0].phrase()
	}
	return "; after " + candidates[0].phrase()
}

// anyOfFaults says that there are several candidates, and which.
func anyOfFaults(candidates []*fault) string {
	if len(candidates) == 2 {
		return "either of two faults may be the cause: " + faultList(candidates)
	}
	return fmt.Sprintf("any of %d faults may be the cause: %s", len(candidates), faultList(candidates))
}

// faultList describes the first few of some faults: pause a (1.000 s - 2.000 s), kill b (3.000 s).
func faultList(faults []*fault) string {
	var names []string
	for _, f := range faults[:min(len(faults), maxNamed)] {
		name := f.title()
		if times := f.times(); times != "" {
			name += " (" + times + ")"
		}
		names = append(names, name)
	}
	text := strings.Join(names, ", ")
	if more := len(faults) - len(names); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
