package experiment

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/place/containers"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file has the one rule for confirmations: a fault needs one unless the run starts the nodes itself.
// It does not depend on the kind of fault, on the place, or on how the experiment was described.

// Harm returns what a run would do to nodes that it did not start, as a phrase such as "injects faults into
// containers that stalemate did not start". It returns "" if there is nothing of that kind. Otherwise Run refuses
// the experiment unless it is Confirmed. Further faults count beside the experiment's own.
func (x Experiment) Harm(ctx context.Context, further ...nemesis.Fault) (string, error) {
	if _, err := x.FindPods(ctx); err != nil {
		return "", err
	}
	in, err := x.chosenPlace()
	if err != nil {
		return "", &RefusedError{err}
	}
	if x.Faults == systems.DefaultFaults { // which are only for nodes that the run starts
		x.Faults = "none"
	}
	faults := further
	if p, _, err := x.plan(); err == nil { // without a plan, Run does nothing
		faults = slices.Concat(faults, p.PossibleFaults())
	}
	if !place.HasFault(faults) {
		return "", nil
	}
	if contained, ok := in.(containers.Deployment); ok {
		return harmToContainers(ctx, contained, faults)
	}
	switch site := in.Describe(); {
	case x.SSH != "":
		return "injects faults into the servers on " + english.List(x.HostNames()), nil
	case site.UsersHosts:
		return "injects faults into pods that stalemate did not start", nil
	case site.Remote || site.Shape.Foreign:
		return "injects faults into nodes that stalemate did not start", nil
	}
	return "", nil
}

// harmToContainers returns "" for a Compose project that does not run, since the run starts that.
func harmToContainers(ctx context.Context, in containers.Deployment, faults []nemesis.Fault) (string, error) {
	isRunning, err := in.Choice().Running(ctx)
	if err != nil || !isRunning {
		return "", err
	}
	if !containers.Kills(faults) {
		return "injects faults into containers that stalemate did not start", nil
	}
	harm := "kills and restarts containers that stalemate did not start"
	tmpfs, _ := in.Choice().Tmpfs(ctx) // the user is asked anyway, and the run reports the error
	var folders []string
	for _, name := range slices.Sorted(maps.Keys(tmpfs)) {
		folders = append(folders, strings.Join(tmpfs[name], " and ")+" of "+name)
	}
	if folders != nil {
		harm += ", and loses the files on a tmpfs with each kill (" + strings.Join(folders, ", ") + ")"
	}
	return harm, nil
}

// refuseUnconfirmedHarm returns a RefusedError if the experiment needs a confirmation that it lacks.
func (x Experiment) refuseUnconfirmedHarm(ctx context.Context) error {
	if x.Confirmed {
		return nil
	}
	harm, err := x.Harm(ctx)
	if harm == "" {
		return err
	}
	return &RefusedError{fmt.Errorf("this %s. %s", harm, place.HowToConfirm)}
}
