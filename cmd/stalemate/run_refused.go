package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/english"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/systems"
)

// addAlternativesToRefusal adds to the refusal of a trouble what can be done on that cluster instead, and where
// the trouble can be played. It returns other errors as they are.
func addAlternativesToRefusal(c *cobra.Command, x experiment.Experiment, err error) error {
	refusal, ok := errors.AsType[*troubles.ImpossibleError](err)
	if !ok || c.Flags().Lookup("trouble") == nil {
		return err
	}
	var advice strings.Builder
	if len(refusal.Possible) > 0 {
		fmt.Fprintf(&advice, "\nThis cluster can have %s, for example:", english.List(refusal.Possible))
		advice.WriteString("\n    " + changedCommand(c, []string{"trouble"}, []string{"--trouble", refusal.Possible[0]}))
	} else {
		advice.WriteString("\nThis cluster can have no trouble. This tests it without one:")
		advice.WriteString("\n    " + changedCommand(c, []string{"trouble"}, nil))
	}
	fmt.Fprintf(&advice, "\nTo play %s, let stalemate start a cluster:", x.Trouble)
	for _, system := range similarBuiltInSystems(x, refusal.Shape) {
		fmt.Fprintf(&advice, "\n    stalemate run %s --trouble %s", system, x.Trouble)
	}
	return fmt.Errorf("%w%s", err, advice.String())
}

// similarBuiltInSystems names the built-in systems that start the same kind of cluster as the experiment tests.
// With their default settings, these systems can have every trouble and a stale leader.
func similarBuiltInSystems(x experiment.Experiment, shape systems.Shape) []string {
	name := x.System.Describe().Name
	switch {
	case !x.Adopts() && experiment.Named(name) != nil:
		return []string{name}
	case shape.Nodes == 1: // whose mode may not be known yet
		return []string{"kafka-zk", "kafka-kraft"}
	case shape.Updates.By == systems.ByFetch:
		return []string{"kafka-kraft"}
	}
	return []string{"kafka-zk"}
}
