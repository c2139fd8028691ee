// Package implication draws the conclusions that follow from the order of consistency levels.
package implication

import "slices"

// The answers that say something about other levels.
const (
	holds    = "holds"
	violated = "violated"
)

// Apply completes the answers for some levels. A broken level breaks all stronger ones, whatever their
// answers were. A level that still holds then makes all weaker ones hold. It adds no level to the map.
// implies must be transitive.
func Apply[Level comparable, Answer ~string](answers map[Level]Answer, implies func(stronger, weaker Level) bool) {
	propagateAnswer(answers, violated, func(known, other Level) bool { return implies(other, known) })
	propagateAnswer(answers, holds, implies)
}

// propagateAnswer gives an answer to each level for which it follows from a level that has it.
func propagateAnswer[Level comparable, Answer ~string](answers map[Level]Answer, answer Answer, follows func(known, other Level) bool) {
	known := make([]Level, 0, len(answers))
	for level, given := range answers {
		if given == answer {
			known = append(known, level)
		}
	}
	for other, given := range answers {
		if given == answer || given == violated {
			continue
		}
		if slices.ContainsFunc(known, func(level Level) bool { return follows(level, other) }) {
			answers[other] = answer
		}
	}
}
