// Command answers compares the answers of this source with those of releases. It fails if a release
// answered a file rightly, and this source refuses the file or answers otherwise.
//
//	answers [-files N] [-corpus DIR] RELEASE...
//
// Run it in the root of a clone that has the commits of the releases. The files are those in the
// manifests of a corpus, if there is one, and generated ones whose right answers are known.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
)

func main() {
	files := flag.Int("files", 10_000, "number of generated files")
	corpus := flag.String("corpus", "../shared/corpus", "folder with files and their MANIFEST.tsv")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *files, *corpus, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "answers:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, files int, corpus string, releases []string) error {
	if len(releases) == 0 {
		return errors.New("expected the commit of a release")
	}
	dir, err := os.MkdirTemp("", "stalemate-answers")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	cases, err := corpusCases(corpus)
	if err != nil {
		return err
	}
	fmt.Printf("%d files of the corpus, and %d generated ones\n", len(cases), files)
	cases = append(cases, generatedCases(files)...)
	ours, err := answersOf(ctx, ".", filepath.Join(dir, "ours"), cases)
	if err != nil {
		return err
	}
	lost := 0
	for _, release := range releases {
		source := filepath.Join(dir, release)
		if err := export(ctx, release, source); err != nil {
			return err
		}
		theirs, err := answersOf(ctx, source, filepath.Join(source, "program"), cases)
		if err != nil {
			return err
		}
		lost += compare(release, cases, theirs, ours)
	}
	if lost > 0 {
		return fmt.Errorf("%d right answers are lost", lost)
	}
	return nil
}

// undecided is the exit code after those of a pass and a failure.
const undecided = 2

// compare prints the right answers of a release that are lost, and returns their number.
func compare(release string, cases []testCase, theirs, ours []int) (lost int) {
	kept := 0
	gained := 0
	for i, c := range cases {
		switch {
		case theirs[i] == undecided && ours[i] < undecided && c.right != nil && c.isRight(ours[i]):
			gained++ // undecided was acceptable, and the true answer is better
		case c.isRight(theirs[i]) && ours[i] != theirs[i]:
			lost++
			fmt.Printf("%s: exit code %d, but %s has %d\n", c.name, ours[i], release, theirs[i])
		case c.isRight(theirs[i]):
			kept++
		case c.isRight(ours[i]):
			gained++
		}
	}
	fmt.Printf("%s: %d right answers are kept, %d are lost, and %d are new\n", release, kept, lost, gained)
	return lost
}

// export writes the source of a commit to a folder.
func export(ctx context.Context, commit, dir string) error {
	archive := dir + ".tar"
	if err := os.Mkdir(dir, 0o777); err != nil {
		return err
	}
	if err := command(ctx, "git", "archive", "--output", archive, commit); err != nil {
		return err
	}
	return command(ctx, "tar", "-xf", archive, "-C", dir)
}

func command(ctx context.Context, name string, args ...string) error {
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, out)
	}
	return nil
}

// answersOf builds the source in a folder as program, and returns its exit code for each case.
func answersOf(ctx context.Context, source, program string, cases []testCase) ([]int, error) {
	if err := command(ctx, "go", "build", "-C", source, "-trimpath", "-o", program, "./cmd/stalemate"); err != nil {
		return nil, err
	}
	codes := make([]int, len(cases))
	var workers sync.WaitGroup
	for first := range runtime.NumCPU() {
		workers.Go(func() {
			for i := first; i < len(cases) && ctx.Err() == nil; i += runtime.NumCPU() {
				c := exec.CommandContext(ctx, program, slices.Concat([]string{"check", "--timeout", "20s"}, cases[i].args)...)
				c.Dir = cases[i].dir
				c.Stdin = strings.NewReader(cases[i].text)
				_ = c.Run() // the exit code tells, and is -1 if the program did not start
				codes[i] = c.ProcessState.ExitCode()
			}
		})
	}
	workers.Wait()
	return codes, ctx.Err()
}
