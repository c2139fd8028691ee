package verify_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// accumulator is a kind of object that keeps every update. The updates have the numbers 1, 2 and 4, so that even a sum
// shows which of them a read contains.
type accumulator struct {
	objects verify.Objects
	// update is a step of a story, with a verb for the update's number. read returns a step that shows some updates.
	update string
	read   func(numbers []int) string
}

func accumulators() map[string]accumulator {
	sum := func(numbers []int) (sum int) {
		for _, n := range numbers {
			sum += n
		}
		return sum
	}
	readList := func(numbers []int) string {
		if len(numbers) == 0 {
			return "read x nil"
		}
		return fmt.Sprint("read x ", numbers)
	}
	return map[string]accumulator{
		"set":     {verify.Objects{AreSets: true}, "add x %d", readList},
		"appends": {verify.Objects{}, "append x %d", readList},
		"counter": {verify.Objects{AreCounters: true}, "add x %d", func(numbers []int) string { return fmt.Sprint("read x ", sum(numbers)) }},
		"user's model": {
			verify.Objects{UserModel: &verify.UserModel{}}, `"increase" x %d`,
			func(numbers []int) string { return fmt.Sprint(`"look" x nil -> `, sum(numbers)) },
		},
	}
}

// lagStory has three updates at 1, 2 and 3 s, and two reads of a follower at 5 and 6 s.
type lagStory struct {
	// timedOut is the number of the update that got no answer, or 0.
	timedOut      int
	first, second []int
	isSecondFinal bool
}

var updateNumbers = []int{1, 2, 4}

func randomLagStory(r *rand.Rand) lagStory {
	someUpdates := func() []int {
		if r.IntN(4) > 0 {
			return updateNumbers[:r.IntN(4)]
		}
		return slices.DeleteFunc(slices.Clone(updateNumbers), func(int) bool { return r.IntN(2) == 0 })
	}
	return lagStory{timedOut: []int{0, 0, 1, 2, 4}[r.IntN(5)], first: someUpdates(), second: someUpdates(), isSecondFinal: r.IntN(3) == 0}
}

func (s lagStory) steps(kind accumulator) []string {
	steps := []string{"default lasts=0s"}
	for i, n := range updateNumbers {
		outcome := "ok"
		if n == s.timedOut {
			outcome = "info"
		}
		steps = append(steps, fmt.Sprintf("%ds a %s %s", i+1, fmt.Sprintf(kind.update, n), outcome))
	}
	steps = append(steps, "5s b "+kind.read(s.first))
	if s.isSecondFinal {
		steps = append(steps, "5.5s final-reads")
	}
	return append(steps, "6s b "+kind.read(s.second))
}

// oldestMissed returns the index of the first acknowledged update that a read lacks, or -1.
func (s lagStory) oldestMissed(read []int) int {
	return slices.IndexFunc(updateNumbers, func(n int) bool { return n != s.timedOut && !slices.Contains(read, n) })
}

// isDivergent reports whether a read skips an update, the follower goes back, or it never catches up.
func (s lagStory) isDivergent() bool {
	skipsUpdate := func(read []int) bool {
		missed := s.oldestMissed(read)
		return missed >= 0 && slices.ContainsFunc(read, func(n int) bool { return n > updateNumbers[missed] })
	}
	goesBack := slices.ContainsFunc(s.first, func(n int) bool { return !slices.Contains(s.second, n) })
	isStuck := s.isSecondFinal && s.oldestMissed(s.second) >= 0
	hasGap := skipsUpdate(s.first) || skipsUpdate(s.second)
	return hasGap || goesBack || isStuck
}

// staleness returns the greatest time by which a read missed an acknowledged update.
func (s lagStory) staleness() (greatest time.Duration) {
	for readAt, read := range map[int][]int{5: s.first, 6: s.second} {
		if missed := s.oldestMissed(read); missed >= 0 {
			greatest = max(greatest, time.Duration(readAt-missed-1)*time.Second)
		}
	}
	return greatest
}

// A checker that always said "holds" could offer the verifier any order. So this test offers it all of them.
func TestNoOrderHidesADivergenceOrAStaleReadOfAnyObject(t *testing.T) {
	t.Parallel()
	for name, kind := range accumulators() {
		divergent := 0
		stories := scale.Count(t, 2000)
		for seed := range uint64(stories) {
			story := randomLagStory(rand.New(rand.NewPCG(seed, 4)))
			h := script.History(t, story.steps(kind)...)
			objects := verify.WithModel(h, kind.objects)
			lowest := verify.UnknownStaleness
			eachOrder(h, func(order []int32) {
				staleness, _ := verify.OrderedLag(h, objects, order)
				lowest = min(lowest, staleness)
			})
			want := story.staleness()
			if story.isDivergent() {
				divergent++
				want = verify.UnknownStaleness
			}
			// In a list, a timed-out append that took effect late would have another place.
			isLateAppend := name == "appends" && !slices.Equal(story.first, story.second[:min(len(story.first), len(story.second))])
			if isLateAppend {
				want = verify.UnknownStaleness
			}
			if lowest != want {
				t.Fatalf("%s: the lowest staleness of any order is %v, want %v:\n%s", name, lowest, want, strings.Join(story.steps(kind), "\n"))
			}
		}
		if 5*min(divergent, stories-divergent) < stories {
			t.Errorf("%s: %d of %d stories are divergent", name, divergent, stories)
		}
	}
}
