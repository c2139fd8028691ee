package own

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// setupTimeout limits the command setup, readyTimeout one try of the command ready.
const (
	setupTimeout = 5 * time.Minute
	readyTimeout = 10 * time.Second
)

// setUp runs the file's setup if this run started the nodes, and waits until all are ready.
// It ends as soon as a node dies.
func (c *cluster) setUp(ctx context.Context) error {
	return crash.Interrupt(ctx, c.Died, c.setUpAndAwaitReady)
}

func (c *cluster) setUpAndAwaitReady(ctx context.Context) error {
	if started := !c.foreign && c.adopted == nil; c.created || (started && !c.isApplication()) { // see prepareHelpers
		if err := c.runSetup(ctx); err != nil {
			return err
		}
	}
	c.stopSupervisor = c.superviseInstances()
	for _, node := range c.names() {
		if err := c.awaitFirstStart(ctx, node, c.awaitReady); err != nil {
			return err
		}
	}
	if c.isElection() {
		return c.awaitElection(ctx)
	}
	return nil
}

func (c *cluster) runSetup(ctx context.Context) error {
	if c.setup == "" {
		return nil
	}
	if _, err := c.runFileCommand(ctx, c.setup, c.setupValues(c.address, c.peerPorts), setupTimeout); err != nil {
		return fmt.Errorf("%s:%d: setup: %w", c.path, c.line["setup"], err)
	}
	return nil
}

func (f *file) startLimit() time.Duration { return cmp.Or(f.startWithin, startTime) }

// beginLimit is how long a client may take for its first operation. A node may be ready long before it serves.
func (f *file) beginLimit() time.Duration { return max(f.startWithin, beginTime) }

// awaitFirstStart gives a step of a node's first start its time limit. For a restart, the caller sets the limit.
func (c *cluster) awaitFirstStart(ctx context.Context, node string, await func(ctx context.Context, node string) error) error {
	limited, cancel := context.WithTimeout(ctx, c.startLimit())
	defer cancel()
	err := await(limited, node)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		return c.startedTooSlowly(node, err)
	}
	return err
}

func (c *cluster) startedTooSlowly(node string, err error) error {
	return fmt.Errorf("%w\nIf %s needs more than %v to start, raise start-within.%s", err, node, c.startLimit(), c.lastLines(node))
}

// lastLines returns the end of what a node has printed, for the end of an error.
func (c *cluster) lastLines(node string) string {
	switch tail := local.Tail(filepath.Join(c.dir, node, runfolder.ServerLog), crash.TailLines); {
	case c.foreign:
		return ""
	case tail == "":
		return "\n" + node + " has printed nothing."
	default:
		return "\nThe last lines of " + node + ":\n" + tail
	}
}

// tryReady runs the file's command ready once. Of an application, it concerns only the instances.
func (c *cluster) tryReady(ctx context.Context, node string) error {
	if c.ready == "" || (c.isApplication() && !slices.Contains(c.memberNodes(), node)) {
		return nil
	}
	_, err := c.runFileCommand(ctx, c.ready, c.clientValues(node, "", c.address, c.proxy), readyTimeout)
	return err
}

// awaitReady repeats that command for a node until it succeeds.
func (c *cluster) awaitReady(ctx context.Context, node string) error {
	what := fmt.Sprintf("%s to be ready (%s:%d)", node, c.path, c.line["ready"])
	return systems.Await(ctx, c, what, func() error { return c.tryReady(ctx, node) })
}

// runFileCommand runs a command of the file.
func (c *cluster) runFileCommand(ctx context.Context, command string, values map[string]string, limit time.Duration) (transcript, error) {
	command, err := fill(command, values)
	if err != nil {
		return transcript{}, err
	}
	in, err := c.folder()
	if err != nil {
		return transcript{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return commandRunner{folder: in, log: c.log(), starter: c.commandStarter(), mask: c.mask()}.run(ctx, command)
}
