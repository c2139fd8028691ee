// Package release gets the software of servers: any version from its package registry, or the one that
// this machine's distribution has. It also finds the Java that some of them run on.
// Each system says what it needs.
package release

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"github.com/stalemate-io/stalemate/internal/places/packages"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// ErrVersion reports a text that names no single release.
var ErrVersion = errors.New("expected three numbers, such as 3.5.21")

// ErrTooOld reports a release from before its system was published in a form that Get can use.
var ErrTooOld = errors.New("this version is too old to download")

var exact = regexp.MustCompile(`^\d+\.\d+\.\d+$`)

// Get gets a release unless it is cached, and returns the setting and value that select it.
func Get(ctx context.Context, s systems.Releases, version string, p systems.Place, say func(string)) (setting, value string, err error) {
	switch version = strings.TrimPrefix(version, "v"); {
	case !exact.MatchString(version):
		return "", "", ErrVersion
	case p == systems.Containers:
		return s.Image, s.Tag + version, nil
	case s.Get == nil:
		return s.Program, version, nil
	}
	value, err = s.Get(ctx, version, say)
	return s.Program, value, err
}

// Module returns a Releases.Get that builds the program at the root of a Go module, which the go command
// verifies with its checksum database. go install would refuse etcd for its replace directives.
func Module(path, name string) func(context.Context, string, func(string)) (string, error) {
	return func(ctx context.Context, version string, say func(string)) (string, error) {
		folder := filepath.Join(packages.Cache(), name+"-"+version)
		program := filepath.Join(folder, name)
		if _, err := os.Stat(program); err == nil {
			return program, nil
		}
		if _, err := exec.LookPath("go"); err != nil {
			return "", fmt.Errorf("building %s needs Go (https://go.dev/dl): %w", name, err)
		}
		if err := os.MkdirAll(folder, 0o755); err != nil {
			return "", err
		}
		defer os.Remove(folder) // if it stays empty
		work, err := os.MkdirTemp(folder, "partial-")
		if err != nil {
			return "", err
		}
		defer os.RemoveAll(work)
		say(fmt.Sprintf("building %s %s into %s", name, version, folder))
		for _, args := range [][]string{{"mod", "init", "release"}, {"get", path + "@v" + version}, {"build", "-mod=mod", "-buildvcs=false", "-o", name, path}} {
			cmd := exec.CommandContext(ctx, "go", args...)
			cmd.Dir = work
			cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOOS="+runtime.GOOS, "GOARCH="+runtime.GOARCH)
			if out, err := cmd.CombinedOutput(); err != nil {
				return "", fmt.Errorf("go %s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(out))
			}
		}
		return program, os.Rename(filepath.Join(work, name), program)
	}
}
