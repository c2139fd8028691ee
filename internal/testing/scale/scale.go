// Package scale says how much of their work the random tests do. STALEMATE_SCALE is a percentage:
// 2 by default, 10 for the slow tests in .ci/run, 100 in make test-long, and more in make fuzz. Seeds are fixed, so a test
// gives the same result each time at one scale.
package scale

import (
	"os"
	"slices"
	"strconv"
	"testing"
)

// Variable is the name of the setting in the environment.
const Variable = "STALEMATE_SCALE"

// full is the percentage at which tests do all of their work.
const full = 100

// usual is the percentage of a plain go test.
const usual = 2

// minPercentForFloors is the smallest percentage at which every kind of case must still arise.
const minPercentForFloors = 10

func scalePercent(t testing.TB) int {
	t.Helper()
	text := os.Getenv(Variable)
	if text == "" {
		return usual
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s is %q: expected a percentage, such as 10", Variable, text)
	}
	return n
}

// Count returns how many cases a test tries, given how many it tries in full. It is at least one.
func Count(t testing.TB, inFull int) int {
	t.Helper()
	return max(1, inFull*scalePercent(t)/full)
}

// Seeds returns the seeds of some rare cases, which run at every scale, and then as many others as Count says.
func Seeds(t testing.TB, inFull int, rare ...uint64) []uint64 {
	t.Helper()
	seeds := slices.Clone(rare)
	for seed := range uint64(Count(t, inFull)) {
		if !slices.Contains(rare, seed) {
			seeds = append(seeds, seed)
		}
	}
	return seeds
}

// Floor returns how many cases of one kind must arise for a test to show anything, given how many
// must in full. It is at least one, except at scales so small that no kind is sure to arise.
func Floor(t testing.TB, inFull int) int {
	t.Helper()
	if !HasFloors(t) {
		return 0
	}
	return min(inFull, Count(t, inFull))
}

// HasFloors reports whether tests try so many cases that every kind must arise.
func HasFloors(t testing.TB) bool {
	t.Helper()
	return scalePercent(t) >= minPercentForFloors
}

// Full reports whether tests do all of their work.
func Full(t testing.TB) bool {
	t.Helper()
	return scalePercent(t) >= full
}
