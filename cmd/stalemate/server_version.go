package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/systems"
)

const serverVersion = "server-version"

// offerVersions adds --server-version, if releases of the system can be fetched.
func offerVersions(c *cobra.Command, s systems.System) {
	if releases := systems.SystemAbilitiesOf(s).Releases; releases != nil {
		source := releases()
		c.Flags().String(serverVersion, "", "`version` of the servers to download and run; with --on docker, the tag of the official image")
		inGroup(c.Flags(), systems.GroupCluster, serverVersion)
		usual(c.Flags(), serverVersion)
		onlyWith(c.Flags(), "--on local or --on docker", "", serverVersion)
		c.MarkFlagsMutuallyExclusive(serverVersion, source.Program)
		c.MarkFlagsMutuallyExclusive(serverVersion, meant(c.Flag(source.Image)).Name)
	}
}

// useVersion gets the release that --server-version names, and makes the experiment run it.
func useVersion(c *cobra.Command, x *experiment.Experiment) error {
	releases := systems.SystemAbilitiesOf(x.System).Releases
	if releases == nil || !c.Flags().Changed(serverVersion) {
		return nil
	}
	version := c.Flag(serverVersion).Value.String()
	name, value, err := release.Get(c.Context(), releases(), version, x.Place, func(text string) { fmt.Fprintln(c.ErrOrStderr(), text) })
	for _, s := range x.Settings() {
		if err == nil && s.Name == name {
			return s.Set(value)
		}
	}
	code := exitFailed
	if errors.Is(err, release.ErrVersion) || errors.Is(err, release.ErrTooOld) {
		code = exitUsage
	}
	return &exitError{code, fmt.Errorf("--%s %s: %w", serverVersion, version, err)}
}
