package incident

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file puts the candidates of an anomaly into words. Its candidates are the injected faults
// that may have caused it (see cause.go).

// MaxNamed is how many faults a text lists by name.
const MaxNamed = 5

// CauseClause returns a clause to append to the description of a wrong operation. For one
// candidate, it is "; during" or "; after" and the fault, depending on whether the fault had ended
// when the operation began. Several candidates are listed. Without candidates, the clause is empty.
func CauseClause(candidates []*recorded.Fault, op *histories.Operation) string {
	switch {
	case len(candidates) == 0:
		return ""
	case len(candidates) > 1:
		return "; " + severalCausesText(candidates)
	case candidates[0].Stop > op.Invoked:
		return "; during " + candidates[0].Phrase()
	}
	return "; after " + candidates[0].Phrase()
}

// severalCausesText lists two or more candidates, and says that any of them may be the cause.
func severalCausesText(candidates []*recorded.Fault) string {
	if len(candidates) == 2 {
		return "either of two faults may be the cause: " + FaultList(candidates)
	}
	return fmt.Sprintf("any of %d faults may be the cause: %s", len(candidates), FaultList(candidates))
}

// FaultList describes up to MaxNamed faults: "pause n1 (1.000 s - 2.000 s), kill n2 (3.000 s)".
// Faults with the same description, such as two messages that were lost at the same time, are listed
// once, with their number.
func FaultList(faults []*recorded.Fault) string {
	named := faults[:min(len(faults), MaxNamed)]
	var names []string
	count := map[string]int{}
	for _, f := range named {
		name := f.Title()
		if times := f.Times(); times != "" {
			name += " (" + times + ")"
		}
		if count[name] == 0 {
			names = append(names, name)
		}
		count[name]++
	}
	for i, name := range names {
		if count[name] > 1 {
			names[i] = fmt.Sprintf("%s %d times", name, count[name])
		}
	}
	text := strings.Join(names, ", ")
	if more := len(faults) - len(named); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
