// Package compose runs the user's Docker Compose, and decides from a file that it has resolved which
// services a cluster needs. It parses no YAML, and never talks to an engine itself.
package compose

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// Project is what the global flags of Compose say. All paths are absolute.
type Project struct {
	Files []string
	// Name and Dir are empty for the defaults.
	Name, Dir          string
	Profiles, EnvFiles []string
}

const (
	// Timeout is how long a command of Compose may take; it may pull images.
	Timeout = 5 * time.Minute
	// stopTimeout is how long it has to end after an interrupt.
	stopTimeout = 30 * time.Second
)

// ErrAbsent reports that Compose is not installed.
var ErrAbsent = errors.New("docker compose is not installed: see https://docs.docker.com/compose/install")

// program returns the words that start Compose.
var program = sync.OnceValues(func() ([]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	if exec.CommandContext(ctx, "docker", "compose", "version").Run() == nil {
		return []string{"docker", "compose"}, nil
	}
	if _, err := exec.LookPath("docker-compose"); err != nil {
		return nil, ErrAbsent
	}
	return []string{"docker-compose"}, nil
})

func (p Project) composeFlags() (all []string) {
	add := func(flag string, values ...string) {
		for _, value := range values {
			if value != "" {
				all = append(all, flag, value)
			}
		}
	}
	add("-f", p.Files...)
	add("-p", p.Name)
	add("--project-directory", p.Dir)
	add("--profile", p.Profiles...)
	add("--env-file", p.EnvFiles...)
	return all
}

// Hint returns a command of Compose for the user to type.
func (p Project) Hint(args ...string) string {
	words := slices.Concat([]string{"docker", "compose"}, p.composeFlags(), args)
	for i, word := range words {
		words[i] = shell.Word(word)
	}
	return strings.Join(words, " ")
}

// run runs a command of Compose, and returns its output. prepare, if not nil, may change the command.
func (p Project) run(ctx context.Context, prepare func(*exec.Cmd), args ...string) ([]byte, error) {
	words, err := program()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var said bytes.Buffer
	cmd := exec.CommandContext(ctx, words[0], slices.Concat(words[1:], p.composeFlags(), args)...)
	cmd.Stderr = &said
	cmd.Dir = filepath.Dir(p.Files[0])
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = stopTimeout
	if prepare != nil {
		prepare(cmd)
	}
	out, err := cmd.Output()
	if err != nil {
		lines := strings.Split(strings.TrimSpace(said.String()), "\n")
		return nil, fmt.Errorf("%s: %w: %s", p.Hint(args...), err, lines[len(lines)-1])
	}
	return out, nil
}

// Up creates and starts exactly these services, in the order of their dependencies. It replaces and
// removes no container, provided that copies has the number of containers that each service has already.
func (p Project) Up(ctx context.Context, services []string, copies map[string]int, prepare func(*exec.Cmd)) error {
	// COMPOSE_REMOVE_ORPHANS would remove the containers of other files.
	args := []string{"up", "--detach", "--no-recreate", "--no-deps", "--remove-orphans=false"}
	for _, service := range services {
		if n := copies[service]; n > 0 {
			args = append(args, fmt.Sprintf("--scale=%s=%d", service, n))
		}
	}
	_, err := p.run(ctx, prepare, append(args, services...)...)
	return err
}

// The names that Compose looks for if no file is named. It takes the first of each list that exists.
var (
	defaultNames  = []string{"compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"}
	overrideNames = []string{"compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml"}
)

// Implied returns the files that a plain "docker compose up" reads after the project's only file: its
// override file, or the rest of COMPOSE_FILE. There are none if that command means another file.
func (p Project) Implied(ctx context.Context) []string {
	if len(p.Files) != 1 {
		return nil
	}
	dir := filepath.Dir(p.Files[0])
	files := listedFiles(os.Getenv, "")
	if files == nil && (p.EnvFiles != nil || firstOf(dir, ".env") != nil) {
		files = listedFiles(p.variableLookup(ctx), dir)
	}
	if main := firstOf(dir, defaultNames...); files == nil && main != nil {
		files = append(main, firstOf(dir, overrideNames...)...)
	}
	if files == nil || !SamePlace(files[0], p.Files[0]) {
		return nil
	}
	return files[1:]
}

// listedFiles returns the files of COMPOSE_FILE, which are relative to dir.
func listedFiles(getenv func(string) string, dir string) (files []string) {
	list := getenv("COMPOSE_FILE")
	if list == "" {
		return nil
	}
	separator := cmp.Or(getenv("COMPOSE_PATH_SEPARATOR"), string(os.PathListSeparator))
	return Absolute(dir, strings.Split(list, separator))
}

// variableLookup returns a function that looks up the variables of the project, including the variables in
// its env files. It finds none if Compose cannot list them, as old versions cannot.
func (p Project) variableLookup(ctx context.Context) func(string) string {
	out, _ := p.run(ctx, nil, "config", "--environment")
	return func(name string) string {
		for line := range strings.Lines(string(out)) {
			if value, ok := strings.CutPrefix(line, name+"="); ok {
				return strings.TrimRight(value, "\r\n")
			}
		}
		return ""
	}
}

// firstOf returns a list with the first of the names that exists in a folder, or nil.
func firstOf(dir string, names ...string) []string {
	for _, name := range names {
		path := filepath.Join(dir, name)
		if _, err := os.Stat(path); err == nil {
			return []string{path}
		}
	}
	return nil
}

// Absolute returns paths that are relative to dir, or to the working directory if that is empty, as
// absolute ones.
func Absolute(dir string, paths []string) (all []string) {
	for _, path := range paths {
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		if whole, err := filepath.Abs(path); err == nil {
			path = whole
		}
		all = append(all, path)
	}
	return all
}
