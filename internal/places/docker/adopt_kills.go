package docker

import (
	"fmt"
	"slices"
)

// NotStartedByRun lists the members of the cluster that were running before they were adopted.
func (a *Adopted) NotStartedByRun() []string {
	return slices.DeleteFunc(slices.Clone(a.cluster.Members()), func(name string) bool { return a.undo.wasStartedByRun(a.all[name].id) })
}

// Killable returns an error if a container would not come back after Kill.
func (a *Adopted) Killable() error {
	for _, name := range a.cluster.Members() {
		if a.lastSeenState(a.all[name]).HostConfig.AutoRemove {
			return fmt.Errorf("%s was started with --rm, so a kill would delete it and its data; use faults that pause or partition", name)
		}
	}
	return nil
}
