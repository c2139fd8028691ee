package watchcmd

import (
	"context"
	"errors"
	"fmt"
	"path"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/zkcompare"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

// This file sets up the part of "watch zookeeper" that compares the servers' data (package
// zkcompare). By default, the watch writes and reads a test key, and compares only the servers'
// digests or znode counts. With --compare, it writes nothing, and compares a subtree znode by
// znode.

// dataComparison holds the settings for that comparison.
type dataComparison struct {
	system  *zookeeper.System
	subtree string  // --compare, or "" to compare only digests or counts
	rate    float64 // --compare-rate, in znodes per second
}

// dataComparisonHelp is added to the help of the watch.
const dataComparisonHelp = `Servers at the same zxid must hold the same data, so the watch also compares
their digests, or else their numbers of znodes. With --compare it writes no key.
It reads a subtree on every server instead, and names the znodes that differ.

`

func (f *dataComparison) bind(c *cobra.Command) {
	fs := c.Flags()
	fs.StringVar(&f.subtree, "compare", "", "compare the znodes at and below this `path` on all servers, and write no key")
	fs.Float64Var(&f.rate, "compare-rate", 2500, "maximum number of znodes per second that --compare reads on each server")
	cli.SetFlagGroup(fs, cli.GroupWatch, "compare", "compare-rate")
	cli.ListFirstInGroup(fs, "compare")
	// These flags are about the test key, which --compare does not write.
	for _, keyFlag := range []string{"store", "max-staleness", "read", "rate"} {
		c.MarkFlagsMutuallyExclusive("compare", keyFlag)
	}
}

// validate returns an error if --compare or --compare-rate cannot be used as given.
func (f *dataComparison) validate(c *cobra.Command) error {
	switch {
	case !c.Flags().Changed("compare") && c.Flags().Changed("compare-rate"):
		return errors.New("--compare-rate needs --compare")
	case !c.Flags().Changed("compare"):
		return nil
	case !path.IsAbs(f.subtree):
		return fmt.Errorf("--compare %s: expected the path of a znode, such as / or /brokers", f.subtree)
	case !(f.rate >= 1): // also refuses NaN
		return errors.New("--compare-rate must be at least 1")
	case len(f.system.Addresses) < 2:
		return errors.New("--compare needs the address of each server: --addr HOST:PORT,HOST:PORT,…")
	}
	return f.system.Check(systems.Connected)
}

// open connects to the servers, and returns the comparison. The subtree is relative to the root
// path (chroot) of the connection.
func (f *dataComparison) open(ctx context.Context, gate *inflight.Gate) (*zkcompare.Watch, error) {
	servers, err := f.system.Inspect(ctx, gate)
	if err != nil {
		return nil, err
	}
	e := zkcompare.Ensemble{
		Servers: servers.Servers(), QuietLeader: servers.QuietLeader(), Send: servers.Send,
		Open: func(ctx context.Context, server string) (zkcompare.Session, error) { return servers.Open(ctx, server) },
	}
	subtree := f.subtree
	if subtree != "" {
		subtree = path.Join("/", servers.Root(), subtree)
	}
	return zkcompare.NewWatch(e, subtree, f.rate), nil
}
