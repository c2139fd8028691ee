package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestCleanRemovesOnlyTheDatabasesOfKilledRuns(t *testing.T) {
	needs.Declare(t, needs.Servers)
	const noProcess = 1<<22 + 1 // above the largest pid_max
	dir := t.TempDir()
	killed, running := fmt.Sprintf("stalemate-postgres-%d-1", noProcess), fmt.Sprintf("stalemate-postgres-%d-1", os.Getpid())
	for _, name := range []string{killed, running} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	clean := in(t, dir, "clean")
	clean.Env = append(clean.Environ(), "TMPDIR="+dir, "DOCKER_HOST=unix://"+filepath.Join(dir, "none"))
	out, said, code := outcome(t, clean)
	if code != exitHolds || !strings.Contains(out, killed) || exists(dir, killed) || !exists(dir, running) {
		t.Errorf("exit code %d\n%s%s", code, out, said)
	}
}
