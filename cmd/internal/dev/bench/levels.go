//go:build unix

package main

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A replicatedStore has 100 registers and 30 clients. It is sequential, and not linearizable: each client reads a
// state that is up to 300 writes old, but no older than what it has seen or written.
type replicatedStore struct {
	hasVersions bool
	// timeoutEvery is the number of writes of which one has an unknown outcome, or 0. Its client is then replaced.
	timeoutEvery int
}

func (s replicatedStore) write(out *bufio.Writer, operations int) error {
	const clients, keys, maxLag = 30, 100, 300
	type client struct {
		process, key, seen int
		f                  string // of the open operation
		value              int
	}
	type change struct{ revision, value int }
	random := rand.New(rand.NewPCG(1, 1))
	var all [clients]client
	var changes [keys][]change
	for i := range all {
		all[i].process = i
	}
	revision := 0
	for now, begun, ended := 0, 0, 0; ended < operations; now += 1000 {
		c := &all[random.IntN(clients)]
		kind := "ok"
		var last change
		switch {
		case c.f == "" && begun == operations:
			continue
		case c.f == "":
			begun++
			kind = "invoke"
			c.key = random.IntN(keys)
			c.f = []string{"read", "write"}[random.IntN(2)]
			c.value = begun
			if c.f == "write" {
				last.value = c.value
			}
		case c.f == "write":
			revision++
			c.seen = revision
			last = change{revision, c.value}
			changes[c.key] = append(changes[c.key], last)
			if s.timeoutEvery > 0 && revision%s.timeoutEvery == 0 {
				kind = "info"
			}
		default:
			c.seen = max(c.seen, revision-random.IntN(maxLag))
			for _, written := range slices.Backward(changes[c.key]) {
				if written.revision <= c.seen {
					last = written
					break
				}
			}
		}
		value := "null"
		if last.value != 0 {
			value = fmt.Sprint(last.value)
		}
		if s.hasVersions && kind == "ok" {
			value += fmt.Sprint(`,"version":`, last.revision)
		}
		fmt.Fprintf(out, `{"time":%d,"process":%d,"type":%q,"f":%q,"key":%d,"value":%s}`+"\n", now, c.process, kind, c.f, c.key, value)
		if kind == "info" {
			c.process += clients
		}
		if kind != "invoke" {
			c.f = ""
			ended++
		}
	}
	return nil
}

// A levelRow is a level, and a history that keeps it.
type levelRow struct {
	name  string
	level verdicts.Level
	store replicatedStore
}

var levelRows = []levelRow{
	{"causal", verdicts.Causal, replicatedStore{}},
	{"causal-convergent", verdicts.CausalConvergent, replicatedStore{}},
	{"causal-convergent, 1% of writes time out", verdicts.CausalConvergent, replicatedStore{timeoutEvery: 100}},
	{"sequential, versions", verdicts.Sequential, replicatedStore{hasVersions: true}},
	{"sequential, versions, 1% of writes time out", verdicts.Sequential, replicatedStore{hasVersions: true, timeoutEvery: 100}},
	{"sequential, no versions", verdicts.Sequential, replicatedStore{}},
}

// checkLevels measures some levels. Each takes turns with the check of the same file for linearizability.
func (b *bench) checkLevels(binary, dir string, rows []levelRow) error {
	const rounds = 5
	t := table{format: "%-46s %10v %8v %10v %8v %9v\n", head: []any{"level, stalemate check, median", "operations", "CPU", "memory MB", "x CPU", "x memory"}}
	file := filepath.Join(dir, "levels.jsonl")
	defer os.Remove(file)
	for _, r := range rows {
		for _, operations := range []int{1e5, 1e6} {
			if err := generator(r.store.write).toFile(file, operations); err != nil {
				return err
			}
			base, c, err := inTurns(rounds, checkAtLevel(binary, file, violated), checkAtLevel(binary, file, string(r.level)))
			if err != nil {
				return fmt.Errorf("%s: %w", r.name, err)
			}
			t.printRow(r.name, operations, c.cpu.Round(10*time.Millisecond), c.bytes>>20, formatRatio(c.cpu, base.cpu), formatRatio(c.bytes, base.bytes))
		}
	}
	return nil
}
