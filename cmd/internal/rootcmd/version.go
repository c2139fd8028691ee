package rootcmd

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
)

func newVersion() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version of stalemate and of Go",
		Args:  cli.ExpectArguments(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(c.OutOrStdout(), "stalemate version", c.Root().Version)
			return err
		},
	}
}

// fullVersion adds to the version what it was built from, if the go command recorded
// that: go install records no commit.
func fullVersion() string {
	var from []string
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			switch s.Key {
			case "vcs.revision":
				from = append(from, "commit "+s.Value)
			case "vcs.time":
				from = append(from, s.Value)
			}
		}
	}
	from = append(from, runtime.Version(), runtime.GOOS+"/"+runtime.GOARCH)
	return experiment.Version() + " (" + strings.Join(from, ", ") + ")"
}
