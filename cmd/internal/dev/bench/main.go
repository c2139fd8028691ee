//go:build unix

// Command bench measures the checks for docs/results/speed.md, and prints the worst rows first.
//
//	go run ./cmd/internal/dev/bench [-only regexp] [-size 100000] [-seed N] [-limit 8s] [-against PROGRAM] [-keep FOLDER]
//
// A row is a workload in an interface, which either passes or fails, such as "bank / merged / fail". workloads.go lists
// the workloads, and interfaces.go the interfaces. Each row is measured at two sizes, of which one is a tenth of the
// other. A last table, which -only knows as "overhead", has what stalemate adds to an operation on a live system.
package main

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

// bench is what to measure.
type bench struct {
	only  regexp.Regexp
	size  int
	seed  uint64
	limit time.Duration
	// program is the command that is measured, and against another one with its flags.
	program string
	against []string
	keep    string
}

func main() {
	runTaskIfChild()
	var b bench
	flag.TextVar(&b.only, "only", regexp.MustCompile(""), "regular `expression` of the rows to measure, such as '^bank.* / ours / fail'")
	flag.IntVar(&b.size, "size", 100_000, "the larger number of operations, or of lines for logs of messages, locks and leaders")
	flag.Uint64Var(&b.seed, "seed", 0, "seed of the inputs (default: a new one)")
	flag.DurationVar(&b.limit, "limit", 8*time.Second, "CPU time after which a check is stopped")
	against := flag.String("against", "", "another stalemate to measure on the same files, such as a release; flags of check may follow its name")
	flag.StringVar(&b.keep, "keep", "", "`folder` in which to keep the inputs, for profiling")
	flag.Parse()
	b.against = strings.Fields(*against)
	if b.seed == 0 {
		b.seed = 1 + rand.Uint64N(1e6)
	}
	tool.ExitOnError("bench", b.run())
}

func (b *bench) run() error {
	if b.size < 10*minSize {
		return fmt.Errorf("-size must be at least %d", 10*minSize)
	}
	rows := slices.DeleteFunc(allRows(), func(r row) bool { return !b.only.MatchString(r.name()) })
	wantsOverhead := b.only.MatchString("overhead")
	if len(rows) == 0 && !wantsOverhead {
		return errors.New("-only matches no row")
	}
	dir, err := os.MkdirTemp("", "stalemate-bench")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if len(rows) > 0 {
		err = b.printRows(rows, dir)
	}
	if err != nil || !wantsOverhead {
		return err
	}
	table, err := measureOverhead(dir, 20_000)
	fmt.Print("\n", table)
	return err
}

// printRows measures rows and prints their table. It is an error if an answer is wrong.
func (b *bench) printRows(rows []row, dir string) error {
	if err := b.buildProgram(dir); err != nil {
		return err
	}
	fmt.Printf("%d rows with -size %d -seed %d\n", len(rows), b.size, b.seed)
	measured, err := b.measureRows(rows, dir, os.Stderr)
	if err != nil {
		return err
	}
	fmt.Print("\n", measured)
	return measured.errIfWrong()
}

func (b *bench) buildProgram(dir string) error {
	b.program = filepath.Join(dir, "stalemate")
	return tool.Run(exec.Command("go", "build", "-o", b.program, "github.com/stalemate-io/stalemate/cmd/stalemate"))
}
