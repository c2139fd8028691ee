//go:build unix

package main

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

// A scriptLog is the log of a script with one line for each request, and with the role of the server on each answer.
type scriptLog struct{ name, head, line string }

var scriptLogs = []scriptLog{
	{"a script's CSV", "client,op,key,value,start_ms,end_ms,server,role,status\n", "%d,%s,k%d,%d,%d,%d,db1,primary,ok\n"},
	{"a script's JSONL", "", `{"client": %d, "op": "%s", "key": "k%d", "value": %d, "start_ms": %d, "end_ms": %d, "server": "db1", "role": "primary", "status": "ok"}` + "\n"},
}

// generate writes a linearizable log of 16 clients and 100 keys, in which about six requests overlap.
func (s scriptLog) generate(out *bufio.Writer, operations int) error {
	random := rand.New(rand.NewPCG(1, 1))
	values := map[int]int{}
	out.WriteString(s.head)
	for i := range operations {
		key := random.IntN(100)
		function := "get"
		if _, hasValue := values[key]; !hasValue || random.IntN(10) < 4 {
			function = "set"
			values[key] = i
		}
		at := 1010 + 10*i
		fmt.Fprintf(out, s.line, i%16, function, key, values[key], at-1-random.IntN(59), at+1+random.IntN(59))
	}
	return out.Flush()
}

// checkScriptLogs measures each log by turns with the same history in our JSONL, as the command convert writes it.
func (b *bench) checkScriptLogs(binary, dir string, logs []scriptLog) error {
	t := table{format: "%-40s %10v %8v %8v %10v %8v %9v\n", head: []any{"log, stalemate check, median", "operations", "CPU", "our CPU", "memory MB", "x CPU", "x memory"}}
	log := filepath.Join(dir, "log")
	ours := filepath.Join(dir, "ours.jsonl")
	for _, operations := range b.sizes {
		for _, s := range logs {
			if err := generator(s.generate).toFile(log, operations); err != nil {
				return err
			}
			if err := tool.Run(exec.Command(binary, "convert", log, "-o", ours)); err != nil {
				return fmt.Errorf("converting %s: %w", s.name, err)
			}
			rounds := 9
			if operations > 2e6 {
				rounds = 1
			}
			base, c, err := inTurns(rounds, checkCommand{binary: binary, args: []string{ours}}, checkCommand{binary: binary, args: []string{log}})
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			const step = 10 * time.Millisecond
			t.printRow(s.name, operations, c.cpu.Round(step), base.cpu.Round(step), c.bytes>>20, formatRatio(c.cpu, base.cpu), formatRatio(c.bytes, base.bytes))
			if err := os.Remove(ours); err != nil {
				return err
			}
		}
	}
	return nil
}
