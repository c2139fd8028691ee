package bubble

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// This file builds the test and its programs with the seeded runtime.

var seededFlag = flag.Bool("stalemate.seeded", true, "run trials with the seeded runtime; false needs no further build")

// seededBuild is done once for all tests.
var seededBuild struct {
	sync.Once
	program seeded.Program
	err     error
}

// seededProgram returns the test with the seeded runtime, or "" if this platform has none, the go command is
// missing, or the user wants none.
// Any other reason fails the test, which might otherwise pass only because no fault reaches its nodes.
func seededProgram(t *testing.T) seeded.Program {
	t.Helper()
	err := errors.New("-stalemate.seeded is false")
	if *seededFlag {
		seededBuild.Do(func() { seededBuild.program, seededBuild.err = buildInTime(t) })
		err = seededBuild.err
	}
	if err == nil {
		return seededBuild.program
	}
	if *seededFlag && seeded.IsForThisPlatform && !errors.Is(err, exec.ErrNotFound) {
		t.Fatalf("stalemate: the test cannot have the seeded runtime: %s\nTo go on without it, use -stalemate.seeded=false. Faults then reach neither package net nor Node.Dir.", inert.Lines(err.Error()))
	}
	t.Logf("stalemate: without the seeded runtime (%v), a seed does not repeat a run, nodes must stop by themselves, and faults reach neither package net nor Node.Dir", err)
	return ""
}

// timeToBuild returns a context that ends before go test would panic.
func timeToBuild(t *testing.T) (context.Context, func()) {
	deadline, ok := t.Deadline()
	if !ok {
		return context.WithCancel(t.Context())
	}
	return context.WithTimeoutCause(t.Context(), time.Until(deadline)/10*9, errors.New("its build needs more than the -timeout of go test; raise that, or run the test again to go on with the build"))
}

func buildInTime(t *testing.T) (seeded.Program, error) {
	ctx, cancel := timeToBuild(t)
	defer cancel()
	return seeded.Build(ctx, testreports.PackageDir, func() {
		t.Log("stalemate: building the test with the seeded runtime; the first time, that compiles all packages again")
	})
}

// builtMains fails the test unless it can build all programs.
func builtMains(t *testing.T, programs []virtual.Program) []seeded.Main {
	t.Helper()
	if len(programs) > 0 && (!seeded.IsForThisPlatform || !*seededFlag) {
		t.Fatal("stalemate: Cluster.Programs needs the seeded runtime, so run the test on linux/amd64 and without -stalemate.seeded=false")
	}
	ctx, cancel := timeToBuild(t)
	defer cancel()
	for _, p := range programs {
		t.Logf("stalemate: building %s with the seeded runtime", inert.Lines(p.Source.Package))
	}
	mains, err := buildMains(ctx, programs, false)
	if err != nil {
		t.Fatal("stalemate: " + inert.Lines(err.Error()))
	}
	return mains
}

func buildMains(ctx context.Context, programs []virtual.Program, forDebugger bool) (all []seeded.Main, _ error) {
	for _, p := range programs {
		m, err := seeded.BuildMain(ctx, testreports.PackageDir, p.Source, forDebugger)
		if err != nil {
			return nil, fmt.Errorf("the program %q: %w", p.Source.Package, err)
		}
		all = append(all, m)
	}
	return all, nil
}
