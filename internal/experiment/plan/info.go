package plan

import (
	"runtime"
	"sync"

	"github.com/stalemate-io/stalemate/internal/machine/version"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
)

var ourVersion = sync.OnceValue(version.String)

// RunInfo returns what run.json says about a run of the plan in any place.
func (p *Plan) RunInfo(name string, settings map[string]string) runs.Info {
	return runs.Info{
		Name: name, System: p.Site.System.Describe().Name, Deployment: string(p.Site.Kind), Settings: settings, Seed: p.given.Seed,
		Model: p.Work.CheckedAs(), Promises: systems.Promises(p.Work.Offer.Paths, p.given.Keys),
		Proxied: p.Site.Shape.Proxied, HoldsFaults: p.HoldsFaults(), Repeats: p.Repeats(),
		Versions: map[string]string{"stalemate": ourVersion(), "go": runtime.Version()},
	}
}
