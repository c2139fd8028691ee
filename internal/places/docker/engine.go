package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/places/internal/program"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Engine is a Docker engine that responds.
type Engine struct {
	api     *client.Client
	version string
	arch    string
	program program.Origin // of the running program
	// user is the user of containers that write into folders of this machine, so that the
	// files they leave belong to this user.
	user string
	// userns is the user namespace of our containers. It exempts them from the engine's
	// userns-remap, under which user would be another one, who may not write into those folders.
	userns container.UsernsMode
	// maxClockLag is by how much the engine's wall clock was at most behind ours when we connected. It is
	// negative if that clock is ahead. It is precise enough for the age of a container, but not for a verdict.
	maxClockLag time.Duration
	// hideSecrets is applied to the lines of containers before they reach a log. It may be nil.
	hideSecrets secrets.Hider
}

const (
	// answerTimeout limits how long to wait for an engine to respond at first.
	answerTimeout = 5 * time.Second
	// actTimeout limits one request to an engine, such as a start.
	actTimeout = 30 * time.Second
)

// errBusy is the error of an engine that responds to a ping, but not to the next requests.
var errBusy = fmt.Errorf("it runs, but did not respond within %v; try again when it is less busy, or restart it", actTimeout)

// AbsentError reports that no Docker engine can be used, and why. It wraps fs.ErrPermission if
// this user may not use the engine.
type AbsentError struct {
	Host string // where it was looked for
	Err  error
}

func (e *AbsentError) Error() string {
	if errors.Is(e.Err, fs.ErrPermission) || errors.Is(e.Err, errBusy) {
		return fmt.Sprintf("the Docker engine at %s: %v", e.Host, e.Err)
	}
	return fmt.Sprintf("no Docker engine at %s (%v); start one, or set DOCKER_HOST to where it listens", e.Host, e.Err)
}

// Unwrap returns the reason.
func (e *AbsentError) Unwrap() error { return e.Err }

// Connect finds the engine that DOCKER_HOST and related variables name, else that of
// the current Docker context, else that of this machine.
// The error is an *AbsentError if there is none that can be used.
func Connect(ctx context.Context) (*Engine, error) {
	api, err := newClient()
	if err != nil {
		return nil, fmt.Errorf("the settings of the Docker engine (DOCKER_HOST, DOCKER_CONTEXT, …): %w", err)
	}
	e, err := ask(ctx, api)
	if err != nil {
		return nil, &AbsentError{Host: api.DaemonHost(), Err: errors.Join(err, api.Close())}
	}
	return e, nil
}

func ask(ctx context.Context, api *client.Client) (*Engine, error) {
	pingCtx, cancelPing := context.WithTimeout(ctx, answerTimeout)
	defer cancelPing()
	ping, err := api.Ping(pingCtx, client.PingOptions{NegotiateAPIVersion: true})
	switch {
	case errdefs.IsPermissionDenied(err):
		return nil, fmt.Errorf("%w: the engine refuses this user (%v); ask its administrator", fs.ErrPermission, err)
	case err != nil && forbidden(pingCtx, api):
		return nil, fmt.Errorf("%w: this user may not use the socket; join its group (sudo usermod -aG docker $USER) and log in again, "+
			"or set DOCKER_HOST to a rootless engine", fs.ErrPermission)
	case err != nil:
		return nil, err
	case ping.OSType != "linux":
		return nil, fmt.Errorf("it runs %q containers: expected linux", ping.OSType)
	}
	// The ping has rejected an engine that is too old. This one gets more time: a busy Podman takes many seconds.
	ctx, cancel := context.WithTimeoutCause(ctx, actTimeout, errBusy)
	defer cancel()
	v, err := api.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), fmt.Errorf("it did not tell its version: %w", err))
	}
	info, err := api.Info(ctx, client.InfoOptions{})
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	// In containers of a rootless engine, root is the user who runs the engine.
	e := &Engine{api: api, version: v.Version, arch: v.Arch, user: "0:0"}
	e.program = program.This()
	if showed, err := time.Parse(time.RFC3339Nano, info.Info.SystemTime); err == nil {
		e.maxClockLag = time.Since(showed)
	}
	if uid := os.Getuid(); uid > 0 && !slices.Contains(info.Info.SecurityOptions, "name=rootless") {
		e.user = fmt.Sprintf("%d:%d", uid, os.Getgid())
	}
	if slices.Contains(info.Info.SecurityOptions, "name=userns") {
		e.userns = "host"
	}
	return e, nil
}

// forbidden reports whether this user may not open the engine's socket. The client's own error
// says so only in words.
func forbidden(ctx context.Context, api *client.Client) bool {
	if strings.HasPrefix(api.DaemonHost(), "tcp://") {
		return false
	}
	conn, err := api.Dialer()(ctx)
	if err == nil {
		conn.Close()
	}
	return errors.Is(err, fs.ErrPermission)
}

// Version returns the engine's version.
func (e *Engine) Version() string { return e.version }

// Host returns where the engine listens.
func (e *Engine) Host() string { return e.api.DaemonHost() }

// Close ends the connections to the engine. What runs on it continues.
func (e *Engine) Close() error { return e.api.Close() }

// ignoreGone drops an error that says that what was to be removed did not exist.
func ignoreGone(err error) error {
	if errdefs.IsNotFound(err) {
		return nil
	}
	return err
}

// Find returns why the Docker engine that the environment names cannot be used, or
// nil if it can.
func Find(ctx context.Context) error {
	e, err := Connect(ctx)
	if err != nil {
		return err
	}
	return errors.Join(e.CheckProgram(ctx), e.Close())
}
