package workloads

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Agent is one client and what it does.
type Agent struct {
	// Name identifies the agent; it seeds the agent's stream of operations.
	Name string
	// Node is the server that Client is connected to, Path the read path that it uses;
	// empty for a writer.
	Node, Path string
	Client     systems.Client
	// Weight is the agent's share of the rate, relative to the others'.
	Weight float64
	// Sender records what the agent does, if it already exists before the load.
	Sender *Sender
	// Next returns a random operation, without a value.
	Next func(*rand.Rand) systems.Op
}

// Opener returns a client of node for reads along path, or for writes if path is empty.
type Opener = func(ctx context.Context, node, path string) (systems.Client, error)

// Connect opens the clients of agents in parallel, and gives each its Sender.
func (l *Load) Connect(ctx context.Context, open Opener, agents []Agent) error {
	err := Connect(ctx, open, agents)
	for i, a := range agents {
		agents[i].Sender = l.Sender(a.Client, a.Node)
	}
	return err
}

// Connect opens the clients of agents in parallel. It waits out an election.
func Connect(ctx context.Context, open Opener, agents []Agent) error {
	return each(agents, func(a *Agent) error {
		var client systems.Client
		err := systems.Patiently(ctx, func() (err error) {
			client, err = open(ctx, a.Node, a.Path)
			return err
		})
		if err != nil {
			return fmt.Errorf("client of %s: %w", a.Node, err)
		}
		a.Client = client
		return nil
	})
}

// Disconnect closes the clients that were opened.
func Disconnect(agents []Agent) error {
	return each(agents, func(a *Agent) error {
		if a.Client == nil {
			return nil
		}
		return a.Client.Close()
	})
}

func each(agents []Agent, do func(*Agent) error) error {
	errs := make([]error, len(agents))
	var wait sync.WaitGroup
	for i := range agents {
		wait.Go(func() { errs[i] = do(&agents[i]) })
	}
	wait.Wait()
	var distinct []error
	said := map[string]bool{}
	for _, err := range errs {
		if errors.As(err, new(*systems.DeniedError)) {
			return err // the other clients would only repeat it
		}
		if err != nil && !said[err.Error()] {
			distinct, said[err.Error()] = append(distinct, err), true
		}
	}
	return errors.Join(distinct...)
}
