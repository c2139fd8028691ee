package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// containerFlags are the flags that name the user's containers, pods or hosts.
var containerFlags = systems.HostSettings()

// implyOnConnect sets --on to connect if one of the containerFlags is given. The user's containers
// are an existing cluster, so the flags for logging in to one must apply to them too.
func implyOnConnect(set *pflag.FlagSet) error {
	i := slices.IndexFunc(containerFlags, set.Changed)
	on := set.Lookup("on")
	switch {
	case i < 0 || on == nil:
		return nil
	case set.Lookup(containerFlags[i]).Value.String() == "":
		return fmt.Errorf("--%s: expected a name, found nothing", containerFlags[i])
	case on.Changed && on.Value.String() == string(systems.Processes):
		return fmt.Errorf("--%s and --on local cannot be used together", containerFlags[i])
	}
	return on.Value.Set(string(systems.Connected))
}

// CanAdopt reports whether a system supports the containerFlags.
func CanAdopt(s systems.System) bool { return s.Abilities().Adoption != nil }

// AdoptableSystems returns the names of the built-in systems that support the containerFlags.
func AdoptableSystems() (names []string) {
	for _, s := range experiment.Systems() {
		if CanAdopt(s) {
			names = append(names, s.Describe().Name)
		}
	}
	return names
}

// containersHint returns the advice for a user who gave one of the containerFlags to a command that
// does not have it.
func containersHint(flag string) string {
	return fmt.Sprintf("to test a cluster that you have, use stalemate run SYSTEM --%s, where SYSTEM is %s", flag, systems.Either(AdoptableSystems()))
}
