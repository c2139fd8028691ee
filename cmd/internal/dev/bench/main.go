//go:build unix

// Command bench prints the tables of docs/results/speed.md: how fast each model is checked
// beside porcupine, how fast the command checks a file, and what the tool itself adds to an
// operation on a live system.
//
//	go run ./cmd/internal/dev/bench [-only regexp] [-operations 10000] [-limit 5s] [-sizes 1000000] [-against PROGRAM]
//
// A row is named by its table (model, level, format, file or overhead) and its first column, as in
// -only 'model bank|file .*spaces'.
package main

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

// bench is what to measure.
type bench struct {
	only       regexp.Regexp
	operations int
	limit      time.Duration
	sizes      []int
	against    string
}

func main() {
	b := bench{sizes: []int{1e6, 1e7}}
	flag.TextVar(&b.only, "only", regexp.MustCompile(""), "regular `expression` of the rows to measure")
	flag.IntVar(&b.operations, "operations", 10_000, "length of the history of each model")
	flag.DurationVar(&b.limit, "limit", 5*time.Second, "CPU time after which porcupine is stopped, if that is twice our own")
	flag.Func("sizes", "lengths of the history that is read in each format (default 1000000,10000000)", func(text string) error {
		b.sizes = nil
		for size := range strings.SplitSeq(text, ",") {
			n, err := strconv.Atoi(size)
			if err != nil {
				return err
			}
			b.sizes = append(b.sizes, n)
		}
		return nil
	})
	flag.StringVar(&b.against, "against", "", "another stalemate, such as a release, that takes turns with this one on each file")
	flag.Parse()
	tool.ExitOnError("bench", b.run())
}

func (b *bench) run() error {
	dir, err := os.MkdirTemp("", "stalemate-bench")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	// On Linux a command's peak memory is at least its parent's memory, so files come first.
	if err := b.checkFiles(dir); err != nil {
		return err
	}
	if err := b.checkModels(); err != nil || !b.only.MatchString("overhead") {
		return err
	}
	table, err := measureOverhead(dir, 20_000)
	fmt.Print("\n", table)
	return err
}
