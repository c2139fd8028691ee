package experiment

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/place/connected"
	"github.com/stalemate-io/stalemate/internal/experiment/place/containers"
	"github.com/stalemate-io/stalemate/internal/experiment/place/guest"
	"github.com/stalemate-io/stalemate/internal/experiment/place/pods"
	"github.com/stalemate-io/stalemate/internal/experiment/place/remote"
	"github.com/stalemate-io/stalemate/internal/experiment/place/simulator"
	"github.com/stalemate-io/stalemate/internal/experiment/place/started"
	"github.com/stalemate-io/stalemate/internal/places/ssh"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// chosenPlace returns the place that the settings choose. No other file knows all places.
func (x Experiment) chosenPlace() (place.Deployment, error) {
	if x.SSH != "" {
		return x.sshPlace()
	}
	if x.Pods != "" {
		return x.podsPlace()
	}
	if in, contained, err := x.containersPlace(); contained {
		return in, err
	}
	switch x.Place {
	case systems.Simulator:
		return simulator.Deployment{System: x.System}, nil
	case systems.Connected:
		return connected.Deployment{System: x.System}, nil
	}
	return started.Deployment{System: x.System, Kind: x.Place}, nil
}

// placeOf returns the place in which a run has left data.
func placeOf(ctx context.Context, s systems.System, hosts load.Hosts) (place.Deployment, error) {
	g, isGuest := guest.BuiltIn(s, 0)
	switch {
	case isGuest && hosts.Pods != nil:
		return pods.Recorded(ctx, g, hosts)
	case isGuest && hosts.SSH != nil:
		return remote.Deployment{Guest: g, Choice: ssh.Choice{Destinations: hosts.SSH}}, nil
	case isGuest && hosts.Containers != nil:
		return containers.Recorded(g, hosts), nil
	}
	return connected.Deployment{System: s}, nil
}
