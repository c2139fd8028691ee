package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/klauspost/compress/gzip"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// TestTheProgramAgreesWithTheDefinitions gives random histories to the built program,
// with every mixture of what can be missing, in every format that it writes, and
// compares its answers with those of trying every order.
func TestTheProgramAgreesWithTheDefinitions(t *testing.T) {
	t.Parallel()
	count := scale.Count(t, 1000)
	const batch = 100
	classes := map[verdicts.Class]int{}
	for seed := 0; seed < count; {
		args := []string{"check", "--json", "--model", "cas-register"}
		var given []*histories.History
		dir := t.TempDir()
		for ; seed < count && len(given) < batch; seed++ {
			r := rand.New(rand.NewPCG(uint64(seed), 51))
			events, _ := reference.RandomMixture(r).Events(r)
			h, ok := checkableHistory(t, events)
			if !ok {
				continue
			}
			file := filepath.Join(dir, strconv.Itoa(seed))
			if err := os.WriteFile(file, written(t, events, seed), 0o666); err != nil {
				t.Fatal(err)
			}
			args, given = append(args, file), append(given, h)
		}
		out, said, _ := outcome(t, program(t, args...))
		decoder := json.NewDecoder(bytes.NewReader([]byte(out)))
		for n, h := range given {
			var v verdicts.Verdict
			if err := decoder.Decode(&v); err != nil {
				t.Fatalf("%s: %v\n%s", args[n+4], err, said)
			}
			classes[v.Class]++
			if why := disagreement(h, &v); why != "" {
				text, _ := os.ReadFile(args[n+4])
				t.Fatalf("%s:\n%s", why, text)
			}
		}
	}
	t.Log(classes)
}

// checkableHistory returns the history of some events. ok is false if it holds nothing to check, or looks as
// if its values had been forgotten.
func checkableHistory(t *testing.T, events []histories.Event) (h *histories.History, ok bool) {
	t.Helper()
	h, err := reference.Build(events)
	if err != nil {
		t.Fatal(err)
	}
	valued := slices.ContainsFunc(events, func(e histories.Event) bool { return e.F != "read" && !e.Value.IsNil() })
	_, err = checker.Check(t.Context(), h, checker.Options{Model: checker.CASRegister})
	return h, err == nil && valued
}

// written writes events in one of the formats, every other time compressed.
func written(t *testing.T, events []histories.Event, n int) []byte {
	t.Helper()
	var text bytes.Buffer
	w, err := histories.NewWriter(&text, []histories.Format{histories.JSONL, histories.EDN, histories.JSON}[n%3])
	if err != nil {
		t.Fatal(err)
	}
	for i := range events {
		if err := w.Write(&events[i]); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil || n%2 == 0 {
		return text.Bytes()
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	if _, err := z.Write(text.Bytes()); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

// disagreement says where a verdict is not what trying every order says, on any of
// the history's read paths.
func disagreement(h *histories.History, v *verdicts.Verdict) string {
	paths := map[int]*verdicts.PathResult{-1: &v.PathResult}
	if len(v.Paths) > 0 {
		paths = map[int]*verdicts.PathResult{}
		for p, name := range h.Paths {
			if name == "" {
				name = "unnamed"
			}
			if of := v.Paths[name]; of != nil {
				paths[p] = of
			}
		}
	}
	for p := range maps.Keys(paths) {
		for _, l := range []verdicts.Level{verdicts.Linearizable, verdicts.OrderedLag} {
			said := paths[p].Levels[l]
			want := reference.Holds(h, reference.Question{Lag: l == verdicts.OrderedLag, Path: p})
			if said != verdicts.Undecided && want != (said == verdicts.Holds) {
				return fmt.Sprintf("%s is said to be %s, trying every order says %v", l, said, want)
			}
		}
	}
	return ""
}
