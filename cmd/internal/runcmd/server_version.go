package runcmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file implements --server-version for run and hunt, which downloads a release of the tested
// system, or selects its Docker image.

const serverVersionFlag = "server-version"

// addServerVersionFlag adds --server-version if stalemate knows where to get releases of the
// system. The flag excludes the system's own flags for naming a program or an image.
func addServerVersionFlag(c *cobra.Command, s systems.System) {
	if releases := s.Abilities().Releases; releases != nil {
		source := releases()
		c.Flags().String(serverVersionFlag, "", "`version` of the servers to download and run; with --on docker, the tag of the official image")
		cli.SetFlagGroup(c.Flags(), systems.GroupCluster, serverVersionFlag)
		cli.ListFirstInGroup(c.Flags(), serverVersionFlag)
		// The flag is refused unless stalemate starts the servers itself.
		cli.OnlyWith(c.Flags(), "--on local or --on docker", "", serverVersionFlag)
		c.MarkFlagsMutuallyExclusive(serverVersionFlag, source.Program)
		c.MarkFlagsMutuallyExclusive(serverVersionFlag, source.Image)
	}
}

// applyServerVersion gets the release that --server-version names, and points the experiment at it.
// It does nothing if the flag was not given.
func applyServerVersion(c *cobra.Command, x *experiment.Experiment) error {
	releases := x.System.Abilities().Releases
	if releases == nil || !c.Flags().Changed(serverVersionFlag) {
		return nil
	}
	version := c.Flag(serverVersionFlag).Value.String()
	// Get returns the setting that selects the release (a program or an image), and the value for
	// it.
	name, value, err := release.Get(c.Context(), releases(), version, x.Place, func(text string) { fmt.Fprintln(c.ErrOrStderr(), text) })
	for _, s := range x.Settings() {
		if err == nil && s.Name == name {
			return s.Set(value)
		}
	}
	code := cli.ExitFailed
	if errors.Is(err, release.ErrVersion) || errors.Is(err, release.ErrTooOld) {
		code = cli.ExitUsage
	}
	return cli.ExitWith(code, fmt.Errorf("--%s %s: %w", serverVersionFlag, version, err))
}
