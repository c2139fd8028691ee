package virtual

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file brings a cluster up for the first time, in the same steps as an experiment file does: the nodes start, all
// at once or in order. Once they listen, the cluster is set up. Then each node has to be ready.

const (
	// portQuietPeriod is for how long a node must open no further port. Many listen for peers first, and later for clients.
	portQuietPeriod = time.Second
	// readyTimeout limits one call of Server.Ready, and setupTimeout one call of Server.Setup or a tool.
	readyTimeout = 10 * time.Second
	setupTimeout = 5 * time.Minute
)

// FormingError says why a cluster did not come up.
type FormingError struct{ error }

func (e FormingError) Unwrap() error { return e.error }

func (c *cluster) startAndSetUp(ctx context.Context) error {
	store := c.deployment.System
	if !store.StartsInOrder {
		if err := systems.Each(c.nodes, func(n *node) error { return n.startFirst(ctx) }); err != nil {
			return err
		}
	}
	if err := c.setUp(ctx); err != nil {
		return FormingError{err}
	}
	return nil
}

func (c *cluster) setUp(ctx context.Context) (err error) {
	store := c.deployment.System
	tools := slices.DeleteFunc(slices.Clone(store.Programs), func(p Program) bool { return !p.Once })
	switch {
	case store.StartsInOrder:
		err = c.atEachNode(ctx, (*node).startFirst, (*node).awaitListening, (*node).awaitReady)
	case store.HasSetup, len(tools) > 0:
		err = c.atEachNode(ctx, (*node).awaitListening)
	}
	if err != nil {
		return err
	}
	for _, tool := range tools {
		for _, name := range tool.Nodes {
			if err := c.nodes[name].runTool(ctx, &tool); err != nil {
				return fmt.Errorf("the program %q, which runs once, has failed on %s: %w", tool.Source.Package, name, err)
			}
		}
	}
	if store.HasSetup {
		if err := c.nodes[store.Nodes[0]].callSetup(ctx); err != nil {
			return fmt.Errorf("the function Setup has failed: %w", err)
		}
	}
	if store.StartsInOrder { // each has been ready, and the first may have had to lead for that
		return nil
	}
	return c.atEachNode(ctx, (*node).awaitReady)
}

// atEachNode does all steps at one node after another. Controllers come first, since the other nodes need them.
func (c *cluster) atEachNode(ctx context.Context, steps ...func(*node, context.Context) error) error {
	for _, name := range slices.Concat(c.deployment.System.Controllers, c.deployment.System.Nodes) {
		for _, step := range steps {
			if err := step(c.nodes[name], ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// awaitListening does not insist on a port for an instance of an election, nor for a node that may use Machine.Sockets.
func (n *node) awaitListening(ctx context.Context) error {
	needsPort := n.program != nil && !n.isInstance()
	ports := 0
	return n.awaitCheck(ctx, "listen", func() error {
		p := n.runningProcess()
		if p == nil {
			return errDown
		}
		before := ports
		ports = p.Sockets.CountListeners()
		switch {
		case ports == 0 && needsPort:
			return errors.New("it has opened no port")
		case ports != before:
			sleep.For(ctx, portQuietPeriod)
			return errors.New("it keeps opening ports")
		}
		return nil
	})
}

func (n *node) callSetup(ctx context.Context) error {
	hasClient := func() error { return n.callInNode(ctx, func(context.Context, *Server) {}) }
	if err := n.awaitCheck(ctx, "get a client", hasClient); err != nil {
		return err
	}
	return n.callWithin(ctx, setupTimeout, func(ctx context.Context, s *Server) error { return s.Setup(ctx) })
}

func (n *node) awaitReady(ctx context.Context) error {
	if !n.cluster.deployment.System.HasReady {
		return nil
	}
	return n.awaitCheck(ctx, "become ready", func() error {
		return n.callWithin(ctx, readyTimeout, func(ctx context.Context, s *Server) error { return s.Ready(ctx) })
	})
}

// awaitCheck repeats a check until it passes. what completes "n1 did not".
func (n *node) awaitCheck(ctx context.Context, what string, check func() error) error {
	for began := time.Now(); ; {
		err := check()
		if err == nil {
			return nil
		}
		if time.Since(began) > nodeStartTimeout || !sleep.For(ctx, connectRetryInterval) {
			for _, warning := range n.exitsWarning() {
				err = fmt.Errorf("%w\n%s", err, warning)
			}
			return fmt.Errorf("%s did not %s within %v of virtual time: %w", n.name, what, nodeStartTimeout, err)
		}
	}
}

// runTool runs a program on the node's machine, beside the node's own, until it exits.
func (n *node) runTool(ctx context.Context, tool *Program) error {
	p := n.runningProcess()
	if p == nil {
		return errDown
	}
	ended := make(chan error, 1)
	p.runUserCode(func() {
		program := p.commandOf(tool)
		printed := &lineSplitter{print: n.log.writeLine, muted: &p.crashed} // its lines say nothing about the node's role
		program.Output = printed
		program.Rests = func() {}
		program.Ended = func(status int, lastWords string) {
			n.cluster.deployment.Supervisor.ProgramEnded(p.IncarnationID, lastWords)
			fmt.Fprint(printed, lastWords)
			printed.flush()
			if status != 0 {
				ended <- fmt.Errorf("exit status %d", status)
			}
			close(ended)
		}
		if err := p.execProgram(program); err != nil {
			ended <- err
		}
	})
	select {
	case err := <-ended:
		return err
	case <-p.ctx.Done():
		return errCrashed
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(setupTimeout):
		return fmt.Errorf("it has not exited within %v of virtual time", setupTimeout)
	}
}
