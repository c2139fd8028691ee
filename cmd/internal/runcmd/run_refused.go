package runcmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// This file suggests alternatives when "run --trouble" is refused. A trouble is a schedule of
// faults that aims at one race in Kafka's control plane, and not every cluster supports every
// trouble.

// addAlternativesToRefusal extends a troubles.ImpossibleError with two kinds of command: one that
// works on this cluster, and ones that run the requested trouble on a cluster that stalemate
// starts. It returns other errors unchanged.
func addAlternativesToRefusal(c *cobra.Command, x experiment.Experiment, err error) error {
	refusal, ok := errors.AsType[*troubles.ImpossibleError](err)
	if !ok || c.Flags().Lookup("trouble") == nil {
		return err
	}
	var advice strings.Builder
	if len(refusal.Possible) > 0 {
		fmt.Fprintf(&advice, "\nThis cluster can have %s, for example:", english.List(refusal.Possible))
		advice.WriteString("\n    " + cli.ChangedCommand(c, []string{"trouble"}, []string{"--trouble", refusal.Possible[0]}))
	} else {
		advice.WriteString("\nThis cluster can have no trouble. This tests it without one:")
		advice.WriteString("\n    " + cli.ChangedCommand(c, []string{"trouble"}, nil))
	}
	fmt.Fprintf(&advice, "\nTo play %s, let stalemate start a cluster:", x.Trouble)
	for _, system := range similarBuiltInSystems(x, refusal.Shape) {
		fmt.Fprintf(&advice, "\n    stalemate run %s --trouble %s", system, x.Trouble)
	}
	return fmt.Errorf("%w%s", err, advice.String())
}

// similarBuiltInSystems returns the names of the built-in systems that start the same kind of
// cluster as x tests. For the user's own Kafka, the shape of the cluster says which mode it is in.
// With their default settings, these systems support every trouble and can have a stale leader.
func similarBuiltInSystems(x experiment.Experiment, shape systems.Shape) []string {
	name := x.System.Describe().Name
	switch {
	case !x.Adopts() && experiment.Named(name) != nil: // a built-in system, not in the user's containers
		return []string{name}
	case shape.Nodes == 1: // the mode of a single broker may not be known yet
		return []string{"kafka-zk", "kafka-kraft"}
	case shape.Updates.By == systems.ByFetch: // brokers fetch their metadata, as with KRaft
		return []string{"kafka-kraft"}
	}
	return []string{"kafka-zk"}
}
