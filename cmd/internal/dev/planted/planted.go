// Package planted lists the bugs of the planted store, and builds it. The store is a small Raft
// server in which the variable BUG switches one bug on. It measures how well stalemate finds bugs,
// so the code that looks for them must not import this package.
package planted

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// Bug is a value of the variable BUG.
type Bug string

// None is the correct store.
const None Bug = ""

// Env returns the entry of the environment that switches the bug on.
func (b Bug) Env() string { return "BUG=" + string(b) }

// The bugs that came with the store. They were known while the hunt was tuned. README.md describes them.
const (
	LeaseRead      Bug = "lease-read"
	EarlyRead      Bug = "early-read"
	StaleRound     Bug = "stale-round"
	AckBeforeFsync Bug = "ack-before-fsync"
	VoteForgotten  Bug = "vote-forgotten"
	VoteByLength   Bug = "vote-by-length"
	TornTail       Bug = "torn-tail"
)

// Given lists these bugs.
var Given = []Bug{LeaseRead, EarlyRead, StaleRound, AckBeforeFsync, VoteForgotten, VoteByLength, TornTail}

//go:embed zoo.yaml
var experiment []byte

// Build puts the server and its experiment file into dir, and returns the path of that file. It
// needs the go command, and a working directory in this module.
func Build(ctx context.Context, dir string) (string, error) {
	return install(ctx, "server", filepath.Join(dir, "zoo"), filepath.Join(dir, "zoo.yaml"), experiment)
}

// install builds the package in a folder below this one, and writes its experiment file.
func install(ctx context.Context, folder, program, file string, experiment []byte) (string, error) {
	build := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-o", program, "github.com/stalemate-io/stalemate/cmd/internal/dev/planted/"+folder)
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building the planted store: %w\n%s", err, out)
	}
	return file, os.WriteFile(file, experiment, 0o644)
}

// OfRaft lists the bugs of the Raft store, except those of recovery, which are hunted only as processes.
func OfRaft() []Bug { return slices.Concat(Given, Known, HeldOut, Young) }
