// Package release gets a version of a server from its package registry.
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

	"github.com/stalemate-io/stalemate/places/packages"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/kafka"
)

// Source is where the releases of a system come from.
type Source struct {
	// Program and Image name the settings that choose the server, for processes and containers.
	Program, Image string

	tag string // of the official image, up to the version
	get getter
}

type getter func(ctx context.Context, version string, say func(string)) (string, error)

// Sources has the source of each system that has one.
var Sources = map[string]Source{
	"zookeeper":   {"zookeeper", "zookeeper-image", "zookeeper:", nil}, // the setting takes a version
	"etcd":        {"etcd", "etcd-image", "gcr.io/etcd-development/etcd:v", module("go.etcd.io/etcd/server/v3", "etcd")},
	"nats":        {"nats-server", "nats-image", "nats:", module("github.com/nats-io/nats-server/v2", "nats-server")},
	"kafka-zk":    {"kafka-home", "image", "apache/kafka:", jars(kafka.ZooKeeper)},
	"kafka-kraft": {"kafka-home", "image", "apache/kafka:", jars(kafka.KRaft)},
}

// ErrVersion reports a text that names no single release.
var ErrVersion = errors.New("expected three numbers, such as 3.5.21")

var exact = regexp.MustCompile(`^\d+\.\d+\.\d+$`)

// Get gets a release unless it is cached, and returns the setting and value that select it.
func (s Source) Get(ctx context.Context, version string, p systems.Place, say func(string)) (setting, value string, err error) {
	switch version = strings.TrimPrefix(version, "v"); {
	case !exact.MatchString(version):
		return "", "", ErrVersion
	case p == systems.Containers:
		return s.Image, s.tag + version, nil
	case s.get == nil:
		return s.Program, version, nil
	}
	value, err = s.get(ctx, version, say)
	return s.Program, value, err
}

func jars(mode kafka.Mode) getter {
	return func(ctx context.Context, version string, say func(string)) (string, error) {
		return kafka.GetVersion(ctx, mode, version, say)
	}
}

// module builds the program at the root of a Go module, which the go command verifies with its
// checksum database. go install would refuse etcd for its replace directives.
func module(path, name string) getter {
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
