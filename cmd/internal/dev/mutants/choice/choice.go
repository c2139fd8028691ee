// Package choice is what mutated source calls in place of its comparisons and conditions. The
// environment says which mutants are on, so that one test binary serves for all of them.
//
// A mutant differs when it gives another result than the original would. The first time that it
// does, a line on standard error says so. If no mutant is on, that is reported for all of them:
// a test in which a mutant never differs cannot catch it.
package choice

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
)

const (
	// Variable is the environment variable with the numbers of the mutants that are on.
	Variable = "STALEMATE_MUTANTS"
	// Differs is the format of the line that reports a mutant.
	Differs = "mutant %d differs"
	// MaxMutants is the limit of the mutants' numbers.
	MaxMutants = 1 << 16
)

// The state of a mutant is a sum of these.
const (
	on = 1 << iota
	watched
)

var states [MaxMutants]atomic.Uint32

func init() {
	chosen := strings.Fields(os.Getenv(Variable))
	for _, text := range chosen {
		n, _ := strconv.Atoi(text)
		states[n].Store(on | watched)
	}
	if len(chosen) == 0 {
		for n := range states {
			states[n].Store(watched)
		}
	}
}

// isMutantOn is called where mutant n would differ, and reports whether it is on.
func isMutantOn(n int) bool { return states[n].Load() != 0 && reportAndCheckOn(n) }

func reportAndCheckOn(n int) bool {
	state := states[n].Load()
	if state&watched != 0 && states[n].CompareAndSwap(state, state&on) {
		fmt.Fprintf(os.Stderr, "\n"+Differs+"\n", n)
	}
	return state&on != 0
}

// If is the condition of an if statement. Mutant n makes it false.
func If(n int, condition bool) bool { return condition && !isMutantOn(n) }

// Invert is the result of a comparison that has no boundary. Mutant n inverts it.
func Invert(n int, result bool) bool { return result != isMutantOn(n) }

// mutateComparison returns the result of a comparison such as a < b. Mutant n inverts it, and mutant
// n+1 moves its boundary.
func mutateComparison(n int, result, equal bool) bool {
	return result != isMutantOn(n) != (equal && isMutantOn(n+1))
}

// Less is a < b, with the mutants n and n+1.
func Less[T cmp.Ordered](n int, a, b T) bool { return mutateComparison(n, a < b, a == b) }

// AtMost is a <= b, with the mutants n and n+1.
func AtMost[T cmp.Ordered](n int, a, b T) bool { return mutateComparison(n, a <= b, a == b) }

// Greater is a > b, with the mutants n and n+1.
func Greater[T cmp.Ordered](n int, a, b T) bool { return mutateComparison(n, a > b, a == b) }

// AtLeast is a >= b, with the mutants n and n+1.
func AtLeast[T cmp.Ordered](n int, a, b T) bool { return mutateComparison(n, a >= b, a == b) }
