package cli

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file implements --verbose. By default, a verdict is printed briefly enough to fit on one
// screen. With --verbose, it has every table and proof.

const VerboseUsage = "print every table and the proof of every anomaly"

// RunStyle returns the options for printing a verdict. It also works for commands that
// have no --verbose.
func RunStyle(c *cobra.Command) reports.TextOptions {
	style := TextStyle(c.OutOrStdout())
	flag := c.Flags().Lookup("verbose")
	style.Verbose = flag != nil && flag.Value.String() == "true"
	style.Brief = !style.Verbose
	return style
}

// SuggestVerbose prints the last line of a brief result that did not pass: how to see the details.
// If the input can be read again, the line has the whole command.
func (r *Reported) SuggestVerbose(out io.Writer) {
	if r.Err != nil || r.Answer() == verdicts.Holds {
		return
	}
	next := "add --verbose for every table and proof" // for a pipe, which cannot be read again
	if info, err := os.Lstat(r.judged().Source); err == nil && (info.Mode().IsRegular() || info.IsDir()) {
		next = r.againCommand() + " --verbose"
	}
	fmt.Fprintf(out, "\nnext    %s\n", next)
}
