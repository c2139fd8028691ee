package runcmd

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the checks of "stalemate doctor" for features that only some faults need. Each
// check returns a finding, which is one line of doctor's output: whether something is available,
// and if not, how to get it.

// diagnoseDiskFaults checks whether disk faults work on this machine: for local processes, and also
// for containers if engine (the finding for Docker) says that there is an engine.
func diagnoseDiskFaults(ctx context.Context, engine finding) finding {
	f := finding{Name: "disk faults"}
	if err := places.FindDisks(ctx, systems.Processes); err != nil {
		return whyMissing(f, err)
	}
	f.Found = true
	f.Where = "for processes"
	if !engine.Found {
		return f
	}
	err := places.FindDisks(ctx, systems.Containers)
	if err == nil {
		f.Where += " and containers"
	}
	return whyMissing(f, err)
}

// diagnoseNamespaces checks whether network namespaces can be created. An experiment file needs
// them if it uses ${ip} to give each node its own address.
func diagnoseNamespaces() finding {
	if err := places.FindNetwork(); err != nil {
		return whyMissing(finding{Name: "namespaces", Get: "needed only for ${ip}; see docs/reference/experiment-files.md#nodes-with-their-own-addresses"}, err)
	}
	return finding{Name: "namespaces", Found: true, Where: "for ${ip} in experiment files"}
}

// faketimeSoftware tells doctor how to find and install libfaketime, which clock faults need.
func faketimeSoftware() systems.Software {
	s := release.Packaged(places.Faketime, func(context.Context) (systems.Installed, error) {
		library, err := places.FindFaketime()
		return systems.Installed{Where: library}, err
	})
	s.Title = s.Name
	return s
}
