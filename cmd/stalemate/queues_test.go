package main

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// TestTheProgramAgreesOnQueues gives random histories of queues and stacks to the built
// program, in every format that it writes, and compares its answers with those of trying
// every order.
func TestTheProgramAgreesOnQueues(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	for _, c := range []struct {
		model            checker.Model
		enqueue, dequeue string
	}{
		{checker.Queue, "enqueue", "dequeue"},
		{checker.UnorderedQueue, "enqueue", "dequeue"},
		{checker.PriorityQueue, "enqueue", "dequeue"},
		{checker.Stack, "enqueue", "dequeue"},
		{checker.Stack, "push", "pop"},
	} {
		args := []string{"check", "--json"}
		if c.enqueue != "push" { // which only stacks have
			args = append(args, "--model", c.model.String())
		}
		options, dir := len(args), t.TempDir()
		var want []bool
		for seed := range 100 {
			r := rand.New(rand.NewPCG(uint64(seed), 52))
			events := reference.QueueEvents(r, c.model.String(), c.enqueue, c.dequeue)
			h, err := reference.Build(events)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := checker.Check(t.Context(), h, checker.Options{Model: c.model}); err != nil {
				continue // nothing came back that could be checked
			}
			file := filepath.Join(dir, strconv.Itoa(seed))
			if err := os.WriteFile(file, written(t, events, seed), 0o666); err != nil {
				t.Fatal(err)
			}
			args, want = append(args, file), append(want, reference.QueueHolds(h, c.model.String(), nil))
		}
		out, said, _ := outcome(t, program(t, args...))
		decoder, holds := json.NewDecoder(bytes.NewReader([]byte(out))), 0
		for n, legal := range want {
			var v verdicts.Verdict
			if err := decoder.Decode(&v); err != nil {
				t.Fatalf("%s: %v\n%s", args[options+n], err, said)
			}
			class := verdicts.ClassDivergent
			if legal {
				holds++
				class = verdicts.ClassLinearizable
			}
			if v.Facts.NothingTested != "" && v.Answer() == verdicts.Holds {
				t.Errorf("%s passes, although it tested nothing", args[options+n])
			}
			if v.Class != class || v.Model != c.model.String() {
				text, _ := os.ReadFile(args[options+n])
				t.Fatalf("%s: %s by model %s, trying every order says %s:\n%s", c.model, v.Class, v.Model, class, text)
			}
		}
		if holds < 20 || len(want)-holds < 20 {
			t.Errorf("%s: %d of %d histories hold; the agreement means little", c.model, holds, len(want))
		}
	}
}
