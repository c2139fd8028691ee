//go:build unix

package main

import (
	"bufio"
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// checkFiles measures stalemate check from file to verdict. The largest file has 4 GB.
func checkFiles() error {
	dir, err := os.MkdirTemp("", "stalemate-bench")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	binary, file := filepath.Join(dir, "stalemate"), filepath.Join(dir, "history.jsonl")
	if out, err := exec.Command("go", "build", "-o", binary, "./cmd/stalemate").CombinedOutput(); err != nil {
		return fmt.Errorf("building the command: %w\n%s", err, out)
	}
	const row = "%-36s %10v %8v %8v %8v %10v\n"
	fmt.Printf(row, "stalemate check, median of 3", "operations", "JSONL MB", "time", "CPU", "memory MB")
	for _, h := range []struct {
		name, holds string
		operations  int
		write       generator
	}{
		{"100 registers", "linearizable", 1e6, writeRegisters},
		{"transactions, strict serializable", "strict-serializable", 1e6, txnStore{}.write},
		{"transactions, one long fork", "read-committed", 1e6, txnStore{fork: 1e4}.write},
		{"transactions, write skew everywhere", "read-committed", 1e6, txnStore{skew: true}.write},
		{"messages, one in 1,000 lost", "at-most-once", 1e6, logStore{lose: 1e3}.write},
		// The large ones come last: on Linux a command's peak memory is at least that of its
		// parent, which grows while it writes them.
		{"transactions, strict serializable", "strict-serializable", 1e7, txnStore{}.write},
		{"messages, exactly once", "exactly-once", 1e7, logStore{}.write},
	} {
		if err := h.write.toFile(file, h.operations); err != nil {
			return err
		}
		info, err := os.Stat(file)
		if err != nil {
			return err
		}
		c, err := measure(binary, "check", file, "--require", h.holds)
		if err != nil {
			return fmt.Errorf("%s: %w", h.name, err)
		}
		fmt.Printf(row, h.name, h.operations, info.Size()>>20, c.wall.Round(10*time.Millisecond), c.cpu.Round(10*time.Millisecond), c.bytes>>20)
	}
	return nil
}

// A generator writes a history of a number of operations.
type generator func(out *bufio.Writer, operations int) error

func (write generator) toFile(name string, operations int) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(f, 1<<20)
	return cmp.Or(write(out, operations), out.Flush(), f.Close())
}

// cost is what a command needed.
type cost struct {
	wall, cpu time.Duration
	bytes     int64
}

// measure runs a command three times, and returns the cost with the median CPU time.
func measure(program string, args ...string) (cost, error) {
	costs := make([]cost, 3)
	for i := range costs {
		c, start := exec.Command(program, args...), time.Now()
		if out, err := c.CombinedOutput(); err != nil {
			return cost{}, fmt.Errorf("%w\n%s", err, out)
		}
		used := c.ProcessState
		costs[i] = cost{time.Since(start), used.UserTime() + used.SystemTime(), used.SysUsage().(*syscall.Rusage).Maxrss}
		if runtime.GOOS != "darwin" { // the others count kilobytes
			costs[i].bytes <<= 10
		}
	}
	slices.SortFunc(costs, func(a, b cost) int { return cmp.Compare(a.cpu, b.cpu) })
	return costs[1], nil
}

// writeRegisters records clients of linearizable registers, half of whose
// operations are reads and all of whose writes differ.
func writeRegisters(out *bufio.Writer, operations int) error {
	const keys, clients = 100, 10
	now := int64(0)
	recorder := histories.NewRecorderAt(out, func() int64 { now += 1000; return now })
	r := rand.New(rand.NewPCG(1, 1))
	state := make([]int64, keys)
	type busy struct {
		client  *histories.Client
		pending *histories.Pending
		key     int
		write   int64
	}
	all := make([]busy, clients)
	for i := range all {
		all[i].client = recorder.Client()
	}
	for begun, open := 0, 0; begun < operations || open > 0; {
		c := &all[r.IntN(clients)]
		switch {
		case c.pending == nil && begun < operations:
			begun++
			open++
			c.key, c.write = r.IntN(keys), 0
			e := histories.Event{F: "read", Key: histories.Int(int64(c.key))}
			if r.IntN(2) == 0 {
				c.write = int64(begun)
				e.F, e.Value = "write", histories.Int(c.write)
			}
			c.pending = c.client.Invoke(e)
		case c.pending != nil:
			var e histories.Event
			if c.write != 0 {
				state[c.key] = c.write
			} else if state[c.key] != 0 {
				e.Value = histories.Int(state[c.key])
			}
			c.pending.OK(e)
			c.pending = nil
			open--
		}
	}
	return recorder.Close()
}
