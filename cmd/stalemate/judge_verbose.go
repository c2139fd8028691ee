package main

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/reports"
)

const verboseUsage = "print every table and the proof of every anomaly"

// addVerboseFlag adds --verbose to a command that runs an experiment.
func addVerboseFlag(c *cobra.Command) {
	c.Flags().BoolP("verbose", "v", false, verboseUsage)
}

// runStyle returns how the verdict on a run is printed: on one screen, unless all of it was asked for.
func runStyle(c *cobra.Command) reports.TextOptions {
	style := textStyle(c.OutOrStdout())
	flag := c.Flags().Lookup("verbose")
	style.Verbose = flag != nil && flag.Value.String() == "true"
	style.Brief = !style.Verbose
	return style
}

// suggestVerbose ends the brief text on a history that did not pass.
func (r *reported) suggestVerbose(out io.Writer) {
	if r.Err != nil || r.Answer() == checker.Holds {
		return
	}
	next := "add --verbose for every table and proof" // no command can name a pipe again
	if info, err := os.Lstat(r.judged().Source); err == nil && (info.Mode().IsRegular() || info.IsDir()) {
		next = r.againCommand() + " --verbose"
	}
	fmt.Fprintf(out, "\nnext    %s\n", next)
}
