package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/release"
)

const serverVersion = "server-version"

// offerVersions adds --server-version, if releases of the system can be fetched.
func offerVersions(c *cobra.Command, system string) {
	if source, ok := release.Sources[system]; ok {
		c.Flags().String(serverVersion, "", "`release` of the servers, which is downloaded once; with --on docker, the tag of the official image")
		onlyWith(c.Flags(), "--on local or --on docker", "", serverVersion)
		c.MarkFlagsMutuallyExclusive(serverVersion, source.Program)
		c.MarkFlagsMutuallyExclusive(serverVersion, source.Image)
	}
}

// useVersion gets the release that --server-version names, and makes the experiment run it.
func useVersion(c *cobra.Command, x *experiment.Experiment) error {
	if !c.Flags().Changed(serverVersion) {
		return nil
	}
	version := c.Flag(serverVersion).Value.String()
	name, value, err := release.Sources[c.Name()].Get(c.Context(), version, x.Place, func(text string) { fmt.Fprintln(c.ErrOrStderr(), text) })
	for _, s := range x.Settings() {
		if err == nil && s.Name == name {
			return s.Set(value)
		}
	}
	code := exitFailed
	if errors.Is(err, release.ErrVersion) {
		code = exitUsage
	}
	return &exitError{code, fmt.Errorf("--%s %s: %w", serverVersion, version, err)}
}
