// Package dockertest is for tests that run containers, which need a Docker engine and
// the program that make build builds.
//
// This package serves stalemate's own tests, and is not meant to be imported.
package dockertest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// Variable is the environment variable that enables such tests outside the tiers, if it is not empty.
const Variable = "STALEMATE_DOCKER"

// Need skips a test unless Docker was asked for, and fails it if Docker was asked for but is
// not available. It makes containers run the program in folder bin of the module.
func Need(t testing.TB) {
	t.Helper()
	if os.Getenv(Variable) == "" || os.Getenv(needs.Variable) != "" {
		needs.Declare(t, needs.Docker)
	}
	engine, err := docker.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := engine.Close(); err != nil {
		t.Error(err)
	}
	if os.Getenv(docker.ProgramVariable) == "" {
		t.Setenv(docker.ProgramVariable, program(t))
	}
}

func program(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for root := dir; ; root = filepath.Dir(root) {
		if _, err := os.Stat(filepath.Join(root, "go.mod")); err == nil {
			return filepath.Join(root, "bin", "stalemate")
		}
		if root == filepath.Dir(root) {
			t.Fatalf("no go.mod above %s", dir)
		}
	}
}
