package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// plantings has, for each model, small histories that show one kind of anomaly each. A line is
// "client outcome key operations"; X and Y stand for fresh keys, P and Q for fresh clients.
var plantings = []struct {
	model, level string
	kinds        map[string]string
	noise        func(r *rand.Rand, n int) string // an operation with an arbitrary result
}{
	{"register", "ordered-lag", map[string]string{
		"phantom": "P ok X write|1;read|nil|9",
		"regress": "P ok X write|1;write|2;read|nil|2;read|nil|1",
		"fork":    "P ok X write|1\nP ok Y write|1\nQ ok Y read|nil|1\nQ ok X read|nil",
	}, func(r *rand.Rand, n int) string { return fmt.Sprintf("write|%d;read|nil|%d", n, r.IntN(n+2)) }},
	{"set", "ordered-lag", map[string]string{
		"duplicate-elements": "P ok X add|1;read|nil|[1 1]",
		"lost":               "P ok X add|1;read|nil|[1];read|nil|[]",
	}, func(r *rand.Rand, n int) string { return fmt.Sprintf("add|%d;read|nil|[%d]", n, r.IntN(n+1)) }},
	{"list-append", "serializable", map[string]string{
		"garbage":    "P ok - txn|nil|[[:r X [9]]]",
		"G1a":        "P fail - txn|[[:append X 1]]\nQ ok - txn|nil|[[:r X [1]]]",
		"G0":         "P ok - txn|[[:append X 1] [:append Y 1]];txn|[[:append X 2] [:append Y 2]];txn|nil|[[:r X [1 2]] [:r Y [2 1]]]",
		"G1c":        "P ok - txn|nil|[[:append X 1] [:r Y [1]]];txn|nil|[[:append Y 1] [:r X [1]]]",
		"G-single":   "P ok - txn|[[:append X 1] [:append Y 1]];txn|[[:r X nil] [:append Y 2]];txn|nil|[[:r Y [1 2]]]",
		"long-fork":  "P ok - txn|[[:append X 1]];txn|[[:append Y 1]];txn|nil|[[:r X [1]] [:r Y []]];txn|nil|[[:r X []] [:r Y [1]]]",
		"write-skew": "P ok - txn|[[:r X nil] [:append Y 1]];txn|[[:r Y nil] [:append X 1]]",
	}, func(r *rand.Rand, n int) string {
		return fmt.Sprintf("txn|nil|[[:r %d %v] [:append %d %d]]", r.IntN(2), r.Perm(4)[:r.IntN(3)], r.IntN(2), n)
	}},
	{"rw-register", "serializable", map[string]string{
		"garbage":    "P ok - txn|nil|[[:r X 9]]",
		"G1a":        "P fail - txn|[[:w X 1]]\nQ ok - txn|nil|[[:r X 1]]",
		"G1c":        "P ok - txn|nil|[[:w X 1] [:r Y 1]];txn|nil|[[:w Y 1] [:r X 1]]",
		"write-skew": "P ok - txn|[[:r X nil] [:w Y 1]];txn|[[:r Y nil] [:w X 1]]",
	}, func(r *rand.Rand, n int) string {
		return fmt.Sprintf("txn|nil|[[:r %d %d] [:w %d %d]]", r.IntN(2), r.IntN(n+2), r.IntN(2), n)
	}},
	{"log", "exactly-once", map[string]string{
		"duplicate":      "P ok - send|[[:send X 1]];poll|[[:poll]]|[[:poll {X [[0 1] [1 1]]}]]",
		"unsent":         "P ok - send|[[:send X 1]];poll|[[:poll]]|[[:poll {X [[0 1] [1 9]]}]]",
		"aborted-read":   "P fail - send|[[:send X 1]]\nQ ok - poll|[[:poll]]|[[:poll {X [[0 1]]}]]",
		"lost-write":     "P ok - send|[[:send X 1]];send|[[:send X 2]];poll|[[:poll]]|[[:poll {X [[1 2]]}]]",
		"reordered-send": "P ok - send|[[:send X 1]]\nQ ok - send|[[:send X 2]];poll|[[:poll]]|[[:poll {X [[0 2] [1 1]]}]]",
	}, func(r *rand.Rand, n int) string {
		return fmt.Sprintf("send|[[:send 0 %d]];poll|[[:poll]]|[[:poll {0 [[%d %d]]}]]", n, r.IntN(n+2), n)
	}},
	{"message-queue", "exactly-once", map[string]string{
		"duplicate":    "P ok X enqueue|1;drain|nil|[1 1]",
		"unsent":       "P ok X enqueue|1;drain|nil|[1 9]",
		"aborted-read": "P fail X enqueue|1\nQ ok X dequeue|nil|1",
		"lost-write":   "P ok X enqueue|1;enqueue|2;drain|nil|[2]",
	}, func(r *rand.Rand, n int) string { return fmt.Sprintf("enqueue|%d;drain|nil|[%d]", n, r.IntN(n+2)) }},
}

// plant returns the EDN of some small histories, each on its own keys, with their operations
// mixed.
func plant(r *rand.Rand, all []string) string {
	var queues [][]string
	for n, text := range all {
		a, b := fmt.Sprint(10+2*n), fmt.Sprint(11+2*n)
		var queue []string
		for line := range strings.SplitSeq(strings.NewReplacer("X", a, "Y", b, "P", a, "Q", b).Replace(text), "\n") {
			f := strings.SplitN(line, " ", 4)
			for op := range strings.SplitSeq(f[3], ";") {
				queue = append(queue, deeds(f[0], f[1], ":key "+strings.Replace(f[2], "-", "nil", 1), op))
			}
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
	scale.Slow(t)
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
					history, policy := plant(r, all), "require: {'*': {'*': "+level+"}}\nallow:\n"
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
				key := strings.Replace(strings.Fields(all[0])[2], "X", "0", 1)
				for n := range r.IntN(10) {
					all = append(all, fmt.Sprintf("%d ok %s %s", r.IntN(3), key, p.noise(r, n)))
				}
				for _, kind := range checker.Kinds() {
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
	history := deeds("0", "ok", "", "write|1;write|2") + deeds("0", "info", "", "write|3") + deeds("1", "ok", `:path "a"`, "read|nil|3") +
		deeds("2", "ok", `:path "b"`, "read|nil|2") + deeds("3", "ok", `:path "c"`, "read|nil|1") + deeds("4", "ok", `:path "d"`, "read|nil|3")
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
