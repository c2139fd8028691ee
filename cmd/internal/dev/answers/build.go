package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

// buildCommit returns the path of a commit's program. A commit never changes, so the program is built once and kept
// in the user's cache.
func buildCommit(ctx context.Context, name, scratch string) (string, error) {
	commit, err := commitHash(ctx, name)
	if err != nil {
		return "", err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = scratch // without a home directory, each comparison builds again
	}
	dir := filepath.Join(cache, "stalemate", "commits", commit+"-"+runtime.Version())
	program := filepath.Join(dir, "stalemate")
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}

	fmt.Println("building", name)
	source := filepath.Join(scratch, commit)
	if err := exportCommit(ctx, commit, source); err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return "", err
	}
	// The program gets its name only when it is complete, since a build may be interrupted or run beside another.
	partial := fmt.Sprintf("%s.%d", program, os.Getpid())
	defer os.Remove(partial)
	if err := buildProgram(ctx, source, partial); err != nil {
		return "", err
	}
	return program, os.Rename(partial, program)
}

// commitHash returns the full hash of a commit, branch or tag.
func commitHash(ctx context.Context, name string) (string, error) {
	hash, err := exec.CommandContext(ctx, "git", "rev-parse", "--verify", "--quiet", name+"^{commit}").Output()
	if err != nil && ctx.Err() == nil {
		return "", fmt.Errorf("cannot find the commit %s. In a shallow clone, run git fetch --unshallow: %w", name, err)
	}
	return strings.TrimSpace(string(hash)), err
}

// exportCommit writes the source of a commit to a new folder.
func exportCommit(ctx context.Context, commit, dir string) error {
	archive := dir + ".tar"
	if err := tool.Run(exec.CommandContext(ctx, "git", "archive", "--prefix", filepath.Base(dir)+"/", "--output", archive, commit)); err != nil {
		return err
	}
	return tool.Run(exec.CommandContext(ctx, "tar", "-xf", archive, "-C", filepath.Dir(dir)))
}

// buildProgram builds as make build does, with the GOFLAGS that make exports. Any other flag for the compiler, even
// -trimpath, would compile all dependencies again instead of taking them from Go's cache.
func buildProgram(ctx context.Context, source, program string) error {
	build := exec.CommandContext(ctx, "go", "build", "-C", source, "-buildvcs=false", "-o", program, "./cmd/stalemate")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOGC=400")
	return tool.Run(build)
}
