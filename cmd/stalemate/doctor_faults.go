package main

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/driving/release"
	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/systems"
)

// diagnoseDiskFaults tries the filter that disk faults need. engine is what findDocker found.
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

// diagnoseNamespaces tries what experiment files need for ${ip}.
func diagnoseNamespaces() finding {
	if err := places.FindNetwork(); err != nil {
		return whyMissing(finding{Name: "namespaces", Get: "needed only for ${ip}; see docs/reference/experiment-files.md#nodes-with-their-own-addresses"}, err)
	}
	return finding{Name: "namespaces", Found: true, Where: "for ${ip} in experiment files"}
}

// faketimeSoftware returns the library that clock faults need.
func faketimeSoftware() systems.Software {
	s := release.Packaged(places.Faketime, func(context.Context) (systems.Installed, error) {
		library, err := places.FindFaketime()
		return systems.Installed{Where: library}, err
	})
	s.Title = s.Name
	return s
}
