//go:build unix

package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
	"github.com/stalemate-io/stalemate/internal/algorithms/median"
)

// fileRow is a history that is checked from its file.
type fileRow struct {
	name, holds string
	operations  int
	write       generator
}

func fileRows() (rows []fileRow) {
	for _, r := range []fileRow{
		{"100 registers", "linearizable", 1e6, store{model: checker.Register, clients: 10, keys: 100}.write},
		{"transactions, strict serializable", "strict-serializable", 1e6, txnStore{}.write},
	} {
		rows = append(rows, r,
			fileRow{r.name + ", spaces", r.holds, r.operations, r.write.withStyle(true, false)},
			fileRow{r.name + ", strings", r.holds, r.operations, r.write.withStyle(false, true)},
			fileRow{r.name + ", spaces and strings", r.holds, r.operations, r.write.withStyle(true, true)})
	}
	rows = append(rows, violationRows("cas, 30 clients, unique values", 0)...)
	rows = append(rows, violationRows("cas, 30 clients, 5 values", 5)...)
	polled := failoverStore{every: 12, overlap: 4, polled: true}
	return append(rows, []fileRow{
		{"200 failovers", "ordered-lag", 1e6, failoverStore{every: 5000, overlap: 300, unrecorded: true}.write},
		{"200 failovers, with their leaders", "ordered-lag", 1e6, failoverStore{every: 5000, overlap: 300}.write},
		{"800 polled failovers", "ordered-lag", 800 * polled.every, polled.write},
		{"800 polled failovers, ten times", "ordered-lag", 8000 * polled.every, polled.write},
		{"200 divergences of one key", violated, 1e6, divergingStore{keys: 1}.write},
		{"200 divergences of 100 keys", violated, 1e6, divergingStore{keys: 100}.write},
		{"divergent: a stuck follower of 40,000 keys", violated, 4e5, writeStuckFollower},
		{"divergent: 2,000 failovers that lose writes", violated, 4e5, writeLossyFailovers},
		{"transactions, one long fork", "read-committed", 1e6, txnStore{fork: 1e4}.write},
		{"transactions, write skew everywhere", "read-committed", 1e6, txnStore{skew: true}.write},
		{"rw-register without versions, 2 clients", "strict-serializable", 15e3, store{model: checker.RWRegister, clients: 2}.write},
		{"rw-register without versions, 2 clients", "strict-serializable", 15e4, store{model: checker.RWRegister, clients: 2}.write},
		{"messages, one in 1,000 lost", "at-most-once", 1e6, logStore{lose: 1e3}.write},
		// The large ones come last: on Linux a command's peak memory is at least its parent's memory,
		// which grows while it writes them.
		{"large: transactions, strict serializable", "strict-serializable", 1e7, txnStore{}.write},
		{"large: messages, exactly once", "exactly-once", 1e7, logStore{}.write},
	}...)
}

// violationRows returns a history of compare-and-sets, and the same with one wrong read in three places.
func violationRows(name string, values int) []fileRow {
	s := store{model: checker.CASRegister, clients: 30, values: values}
	rows := []fileRow{{name, "linearizable", 1e6, s.write}}
	s.broken = true
	for _, s.wrongAt = range []int{1, 50, 99} {
		rows = append(rows, fileRow{fmt.Sprintf("%s, wrong read at %d%%", name, s.wrongAt), violated, 1e6, s.write})
	}
	return rows
}

// violated stands for the level of a history that must be found not to be linearizable.
const violated = ""

// checkAtLevel returns the check of a file whose history keeps a level, or is violated.
func checkAtLevel(binary, file, holds string) checkCommand {
	if holds == violated {
		return checkCommand{binary: binary, args: []string{file}, exitCode: 1}
	}
	args := []string{file, "--require", holds}
	if holds == "at-most-once" { // these histories lose messages, which no level excuses
		args = append(args, "--allow", "lost-writes")
	}
	return checkCommand{binary: binary, args: args}
}

// checkFiles measures stalemate check from file to verdict. It writes the files into dir, and the largest has 4 GB.
func (b *bench) checkFiles(dir string) error {
	rows := slices.DeleteFunc(fileRows(), func(r fileRow) bool { return !b.only.MatchString("file " + r.name) })
	formats := slices.DeleteFunc(slices.Clone(spellings[1:]), func(s fileFormat) bool { return !b.only.MatchString("format " + s.name) })
	logs := slices.DeleteFunc(slices.Clone(scriptLogs), func(s scriptLog) bool { return !b.only.MatchString("format " + s.name) })
	levels := slices.DeleteFunc(slices.Clone(levelRows), func(r levelRow) bool { return !b.only.MatchString("level " + r.name) })
	if len(rows)+len(formats)+len(logs)+len(levels) == 0 {
		return nil
	}
	binary := filepath.Join(dir, "stalemate")
	if err := tool.Run(exec.Command("go", "build", "-o", binary, "./cmd/stalemate")); err != nil {
		return err
	}
	if err := b.checkLevels(binary, dir, levels); err != nil {
		return err
	}
	if err := b.checkScriptLogs(binary, dir, logs); err != nil {
		return err
	}
	if err := b.checkFormats(binary, dir, formats); err != nil {
		return err
	}
	t := table{format: "%-58s %10v %8v %8v %8v %10v %9v %9v\n", head: []any{"file, stalemate check, median", "operations", "JSONL MB", "time", "CPU", "memory MB", "x first", "x other"}}
	for len(rows) > 0 {
		n := 1 // the names of other forms begin with the name of the first
		for n < len(rows) && strings.HasPrefix(rows[n].name, rows[0].name+", ") {
			n++
		}
		if err := b.checkTogether(&t, binary, dir, rows[:n]); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

// checkTogether measures a history and its other forms. They take turns, so that a machine whose
// speed changes does not change their ratios.
func (b *bench) checkTogether(t *table, binary, dir string, rows []fileRow) error {
	file := func(n int) string { return filepath.Join(dir, fmt.Sprintf("history%d.jsonl", n)) }
	for n, h := range rows {
		defer os.Remove(file(n))
		if err := h.write.toFile(file(n), h.operations); err != nil {
			return err
		}
	}
	rounds := 3
	if len(rows) > 1 || b.against != "" {
		rounds = 9
	}
	costs, ratios := make([][]cost, len(rows)), make([][]float64, len(rows))
	ratiosToOther := make([][]float64, len(rows))
	for round := range rounds {
		for n, h := range rows {
			c, err := checkAtLevel(binary, file(n), h.holds).measure()
			if err != nil {
				return fmt.Errorf("%s: %w", h.name, err)
			}
			costs[n] = append(costs[n], c)
			ratios[n] = append(ratios[n], float64(c.cpu)/float64(costs[0][round].cpu))
			if b.against == "" {
				continue
			}
			other, err := checkAtLevel(b.against, file(n), h.holds).measure()
			if err != nil {
				return fmt.Errorf("%s, with %s: %w", h.name, b.against, err)
			}
			ratiosToOther[n] = append(ratiosToOther[n], float64(c.cpu)/float64(other.cpu))
		}
	}
	for n, h := range rows {
		info, err := os.Stat(file(n))
		if err != nil {
			return err
		}
		c, ratio := medianCost(costs[n]), ""
		if n > 0 {
			ratio = fmt.Sprintf("%.2f", median.Of(ratios[n]))
		}
		toOther := ""
		if b.against != "" {
			toOther = fmt.Sprintf("%.2f", median.Of(ratiosToOther[n]))
		}
		t.printRow(h.name, h.operations, info.Size()>>20, c.wall.Round(10*time.Millisecond), c.cpu.Round(10*time.Millisecond), c.bytes>>20, ratio, toOther)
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

// A checkCommand is a call of stalemate check, with the exit code of the right answer.
type checkCommand struct {
	binary   string
	args     []string
	exitCode int
}

// measure runs the command. It is an error if the answer is wrong.
func (c checkCommand) measure() (cost, error) {
	command := exec.Command(c.binary, append([]string{"check"}, c.args...)...)
	start := time.Now()
	out, err := command.CombinedOutput()
	used := command.ProcessState
	if used.ExitCode() != c.exitCode {
		return cost{}, fmt.Errorf("%w\n%s", cmp.Or(err, errors.New("the violation was not found")), out)
	}
	needed := cost{time.Since(start), used.UserTime() + used.SystemTime(), used.SysUsage().(*syscall.Rusage).Maxrss}
	if runtime.GOOS != "darwin" { // the others count kilobytes
		needed.bytes <<= 10
	}
	return needed, nil
}
