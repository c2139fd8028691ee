package checker_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// outages returns the history of a register whose changes are carried out one at a time. In each
// outage, the given number of clients get no answer. Their changes are carried out later, in any
// order, and a share of them is lost. The last version is too high by skipped.
func outages(r *rand.Rand, clients int, lost float64, skipped int) string {
	var text strings.Builder
	var value, version, last int
	event := func(client int, format string, args ...any) {
		fmt.Fprintf(&text, "%dms %d: %s\n", text.Len(), client, fmt.Sprintf(format, args...))
	}
	write := func(jump int) {
		last++
		value, version = last, version+1+jump
		event(0, "invoke write x %d", value)
		event(0, "ok write x %d version=%d", value, version)
	}
	for range 4 {
		write(0)
		first, before := last+1, value
		last += clients
		event(first, "invoke cas x [%d %d]", before, first)
		for v := first + 1; v <= last; v++ {
			event(v, "invoke write x %d", v)
		}
		for _, n := range append([]int{0}, r.Perm(clients)...) {
			if r.Float64() >= lost && (n > 0 || value == before) {
				value, version = first+n, version+1
			}
		}
		switch last++; r.IntN(3) {
		case 0:
			event(0, "invoke read x nil")
			event(0, "ok read x %d version=%d", value, version)
		case 1:
			version++
			event(0, "invoke cas x [%d %d]", value, last)
			event(0, "ok cas x [%d %d] version=%d", value, last, version)
		}
	}
	write(skipped)
	return text.String()
}

// ZooKeeper's versions count changes, so each skipped one needs a change of unknown outcome.
func TestSkippedVersionsNeedNoSearch(t *testing.T) {
	for seed := range uint64(scale.Count(t, 40)) {
		r := rand.New(rand.NewPCG(seed, 0))
		v := check(t, outages(r, 60, float64(seed%4)/4, 0), checker.Options{Model: checker.VersionedRegister})
		starved := v.Warns(verdicts.CodeStarved) && len(v.Doubts) == 1 // the check itself held
		if (v.Class != checker.ClassLinearizable && !starved) || v.Engine != verdicts.EngineFast {
			t.Fatalf("seed %d: %s by %s: %s", seed, v.Class, v.Engine, v.Reason)
		}
	}
}

func TestAVersionThatNoChangeCanHaveMadeIsNotLinearizable(t *testing.T) {
	for seed := range uint64(scale.Count(t, 20)) {
		r := rand.New(rand.NewPCG(seed, 0))
		v := check(t, outages(r, 2, 0, 1), checker.Options{Model: checker.VersionedRegister})
		if v.Answer() != checker.Violated {
			t.Fatalf("seed %d: %s: %s", seed, v.Class, v.Reason)
		}
	}
}
