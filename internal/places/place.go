package places

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"strings"

	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Place is where nodes run. Several systems may share it, such as brokers and the
// servers that keep their state.
type Place struct {
	space *docker.Space // nil for processes
	// Ports finds free ports for processes.
	Ports func(n int) (*local.Ports, error)
}

// Here returns this machine, on which nodes are processes.
func Here() *Place { return &Place{Ports: local.ReservePorts} }

// Open returns a place for containers, on the Docker engine that the environment
// names, or this machine. hide is as in systems.Needs.
func Open(ctx context.Context, containers bool, hide secrets.Hider) (*Place, error) {
	if !containers {
		return Here(), nil
	}
	space, err := docker.OpenSpace(ctx, hide)
	if err != nil {
		return nil, err
	}
	return &Place{space: space}, nil
}

// Contained reports whether nodes are containers.
func (p *Place) Contained() bool { return p.space != nil }

// Engine returns the version of the Docker engine, empty for processes.
func (p *Place) Engine() string {
	if p.space == nil {
		return ""
	}
	return p.space.Engine().Version()
}

// Name returns the label of everything that belongs to the place on its engine.
func (p *Place) Name() string { return p.space.Name() }

// Images is the part of a Docker engine that is needed to choose an image: it returns
// the local image if there is one, else the other, without pulling it.
type Images interface {
	FirstImage(ctx context.Context, local, other string) (string, error)
}

// Image makes sure that containers can run from an image. If the user names none,
// choose does.
func (p *Place) Image(ctx context.Context, image string, choose func(context.Context, Images) (string, error)) (_ string, err error) {
	if image == "" {
		if image, err = choose(ctx, p.space.Engine()); err != nil {
			return "", err
		}
	}
	return image, p.space.Engine().Image(ctx, image)
}

// Run runs a command in a folder until it ends, and returns its standard output. It
// fails if the command does, and the error contains the command's error output.
func (p *Place) Run(ctx context.Context, c Command, dir string) ([]byte, error) {
	if p.space != nil {
		contained, err := c.contained(dir, "")
		if err != nil {
			return nil, err
		}
		return p.space.Run(ctx, contained)
	}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, c.Path, c.Args...)
	cmd.Dir, cmd.Env, cmd.Stderr = dir, c.Env, &stderr
	if c.NotRoot {
		if err := local.AsNobody(cmd); err != nil {
			return nil, err
		}
	}
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, strings.TrimSpace(stderr.String()))
	}
	return out, nil
}

// Close removes what the place has on an engine. Close groups of nodes first. It is
// safe to call twice.
func (p *Place) Close() error {
	if p.space == nil {
		return nil
	}
	return p.space.Close()
}
