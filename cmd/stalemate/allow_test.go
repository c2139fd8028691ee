package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// plantings has, for each model, small histories that show one kind of anomaly each. A line is
// "client outcome key operations"; X and Y stand for fresh keys, P and Q for fresh clients.
var plantings = []struct {
	model, level string
	kinds        map[string]string
	noise        func(r *rand.Rand, n int) string // an operation with an arbitrary result
}{
	{"register", "ordered-lag", map[string]string{
		"phantom": "P: write X 1; P: read X 9",
		"regress": "P: write X 1; P: write X 2; P: read X 2; P: read X 1",
		"fork":    "P: write X 1; P: write Y 1; Q: read Y 1; Q: read X nil",
	}, func(r *rand.Rand, n int) string {
		return fmt.Sprintf("P: write %d key=0; P: read %d key=0", n, r.IntN(n+2))
	}},
	{"set", "ordered-lag", map[string]string{
		"duplicate-elements": "P: add X 1; P: read X [1 1]",
		"lost":               "P: add X 1; P: read X [1]; P: read X []",
	}, func(r *rand.Rand, n int) string {
		return fmt.Sprintf("P: add %d key=0; P: read [%d] key=0", n, r.IntN(n+1))
	}},
	{"list-append", "serializable", map[string]string{
		"garbage":    "P: txn nil -> [[:r X [9]]]",
		"G1a":        "P: txn [[:append X 1]] fail; Q: txn nil -> [[:r X [1]]]",
		"G0":         "P: txn [[:append X 1] [:append Y 1]]; P: txn [[:append X 2] [:append Y 2]]; P: txn nil -> [[:r X [1 2]] [:r Y [2 1]]]",
		"G1c":        "P: txn nil -> [[:append X 1] [:r Y [1]]]; P: txn nil -> [[:append Y 1] [:r X [1]]]",
		"G-single":   "P: txn [[:append X 1] [:append Y 1]]; P: txn [[:r X nil] [:append Y 2]]; P: txn nil -> [[:r Y [1 2]]]",
		"long-fork":  "P: txn [[:append X 1]]; P: txn [[:append Y 1]]; P: txn nil -> [[:r X [1]] [:r Y []]]; P: txn nil -> [[:r X []] [:r Y [1]]]",
		"write-skew": "P: txn [[:r X nil] [:append Y 1]]; P: txn [[:r Y nil] [:append X 1]]",
	}, func(r *rand.Rand, n int) string {
		return fmt.Sprintf("P: txn nil -> [[:r %d %v] [:append %d %d]]", r.IntN(2), r.Perm(4)[:r.IntN(3)], r.IntN(2), n)
	}},
	{"rw-register", "serializable", map[string]string{
		"garbage":    "P: txn nil -> [[:r X 9]]",
		"G1a":        "P: txn [[:w X 1]] fail; Q: txn nil -> [[:r X 1]]",
		"G1c":        "P: txn nil -> [[:w X 1] [:r Y 1]]; P: txn nil -> [[:w Y 1] [:r X 1]]",
		"write-skew": "P: txn [[:r X nil] [:w Y 1]]; P: txn [[:r Y nil] [:w X 1]]",
	}, func(r *rand.Rand, n int) string {
		return fmt.Sprintf("P: txn nil -> [[:r %d %d] [:w %d %d]]", r.IntN(2), r.IntN(n+2), r.IntN(2), n)
	}},
	{"log", "exactly-once", map[string]string{
		"duplicate":      "P: send [[:send X 1]]; P: poll [[:poll]] -> [[:poll {X [[0 1] [1 1]]}]]",
		"unsent":         "P: send [[:send X 1]]; P: poll [[:poll]] -> [[:poll {X [[0 1] [1 9]]}]]",
		"aborted-read":   "P: send [[:send X 1]] fail; Q: poll [[:poll]] -> [[:poll {X [[0 1]]}]]",
		"lost-write":     "P: send [[:send X 1]]; P: send [[:send X 2]]; P: poll [[:poll]] -> [[:poll {X [[1 2]]}]]",
		"reordered-send": "P: send [[:send X 1]]; Q: send [[:send X 2]]; Q: poll [[:poll]] -> [[:poll {X [[0 2] [1 1]]}]]",
	}, func(r *rand.Rand, n int) string {
		return fmt.Sprintf("P: send [[:send 0 %d]]; P: poll [[:poll]] -> [[:poll {0 [[%d %d]]}]]", n, r.IntN(n+2), n)
	}},
	{"message-queue", "exactly-once", map[string]string{
		"duplicate":    "P: enqueue X 1; P: drain X [1 1]",
		"unsent":       "P: enqueue X 1; P: drain X [1 9]",
		"aborted-read": "P: enqueue X 1 fail; Q: dequeue X 1",
		"lost-write":   "P: enqueue X 1; P: enqueue X 2; P: drain X [2]",
	}, func(r *rand.Rand, n int) string {
		return fmt.Sprintf("P: enqueue %d key=0; P: drain [%d] key=0", n, r.IntN(n+2))
	}},
}

// plant returns the EDN of some small histories, each on its own keys, with their operations
// mixed.
func plant(t *testing.T, r *rand.Rand, all []string) string {
	var queues [][]string
	for n, text := range all {
		a, b := fmt.Sprint(10+2*n), fmt.Sprint(11+2*n)
		var queue []string
		for step := range strings.SplitSeq(strings.NewReplacer("X", a, "Y", b, "P", a, "Q", b).Replace(text), "; ") {
			queue = append(queue, script.EDN(t, step))
		}
		queues = append(queues, queue)
	}
	var b strings.Builder
	for len(queues) > 0 {
		n := r.IntN(len(queues))
		b.WriteString(queues[n][0])
		if queues[n] = queues[n][1:]; len(queues[n]) == 0 {
			queues = slices.Delete(queues, n, n+1)
		}
	}
	return b.String()
}

func TestAnAllowanceHidesNoOtherAnomaly(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	for _, p := range plantings {
		t.Run(p.model, func(t *testing.T) {
			kinds := slices.Sorted(maps.Keys(p.kinds))
			for seed := range uint64(21) {
				r := rand.New(rand.NewPCG(seed, 31))
				forbidden := kinds[int(seed)%len(kinds)]
				var all, allow []string
				for size := 1 + r.IntN(8); len(all) < size; {
					if kind := kinds[r.IntN(len(kinds))]; kind != forbidden {
						all, allow = append(all, p.kinds[kind]), append(allow, kind)
					}
				}
				run := func(level string) (string, int) {
					history, policy := plant(t, r, all), "require: {'*': {'*': "+level+"}}\nallow:\n"
					for _, kind := range allow {
						policy += "- {anomaly: " + kind + ", reason: known, expires: 2999-01-01}\n"
					}
					out, code := checkHistory(t, history, policy, "--model", p.model)
					return history + out, code
				}
				if out, code := run(p.level); code != exitHolds {
					t.Fatalf("seed %d: exit code %d with only %v, which are allowed:\n%s", seed, code, allow, out)
				}
				all = append(all, p.kinds[forbidden])
				if out, code := run(p.level); code != exitViolated {
					t.Fatalf("seed %d: exit code %d with %s, and only %v allowed:\n%s", seed, code, forbidden, allow, out)
				}
				for n := range r.IntN(10) {
					client := fmt.Sprint(r.IntN(3))
					all = append(all, strings.ReplaceAll(p.noise(r, n), "P", client))
				}
				for _, kind := range verdicts.Kinds() {
					if string(kind) != forbidden {
						allow = append(allow, string(kind))
					}
				}
				level := p.level
				if level != "exactly-once" && r.IntN(2) == 0 {
					level = "linearizable"
				}
				if out, code := run(level); code != exitViolated && code != exitUndecided {
					t.Fatalf("seed %d: exit code %d with %s, and all else allowed:\n%s", seed, code, forbidden, out)
				}
			}
		})
	}
}

func TestAPolicyHoldsPathsTogether(t *testing.T) {
	t.Parallel()
	// Alone, a and b are linearizable; c lags.
	history := script.EDN(t, "0: write 1; 0: write 2; 0: write 3 info; 1: read 3 path=a") +
		script.EDN(t, "2: read 2 path=b; 3: read 1 path=c; 4: read 3 path=d")
	const lagOfC = "\nallow: [{anomaly: stale, path: c, reason: r, expires: 2999-01-01}, {anomaly: not-linearizable, path: c, reason: r, expires: 2999-01-01}]"
	for policy, want := range map[string]int{
		"{'*': ordered-lag}}":                  exitHolds,
		"{c: ordered-lag}}":                    exitViolated,
		"{b: ordered-lag, c: ordered-lag}}":    exitHolds,
		"{c: none, together: ordered-lag}}":    exitHolds,
		"{'*': none, together: linearizable}}": exitViolated,
		"{'*': linearizable}}" + lagOfC:        exitViolated,
		"{b: ordered-lag}}" + lagOfC:           exitHolds,
	} {
		if out, code := checkHistory(t, history, "require: {'*': "+policy); code != want {
			t.Errorf("%s: exit code %d, want %d:\n%s", policy, code, want, out)
		}
	}
}
