package experiment

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place/guest"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/nemesis"
)

// systemFromFile returns the system if an experiment file describes it, and otherwise nil.
func (x *Experiment) systemFromFile() *own.System {
	s, _ := x.System.(*own.System)
	return s
}

// guestOf returns the system of a file that names containers or pods.
func guestOf(file *own.System, kind systems.Place) guest.Guest {
	return guest.Guest{System: file, AdoptionIn: file.AdoptionIn, Kind: kind, Described: true}
}

// Preflight returns the settings of the checks that precede the load of an experiment file.
func (x Experiment) Preflight() own.Preflight {
	return own.Preflight{Skip: x.SkipPreflight, Read: x.Read, Timeout: x.Timeout, Settle: x.Settle}
}

func (x *Experiment) preflightSettings() []systems.Setting {
	if x.systemFromFile() == nil || x.systemFromFile().IsElection() {
		return nil
	}
	return []systems.Setting{{
		Name: "skip-preflight", Group: systems.GroupLoad, To: &x.SkipPreflight, Given: &x.given.skipPreflight,
		Usage: "do not check before the load that each operation works as the file describes it",
	}}
}

// preflightFor returns the check of keys whose client a file describes, or nil for another system. A mistake
// in that description must not be held against the system.
func (x Experiment) preflightFor(p *plan.Plan) func(context.Context, load.Data) error {
	if x.systemFromFile() == nil {
		return nil
	}
	checks := x.Preflight()
	checks.LeaderOptional = !slices.ContainsFunc(p.PossibleFaults(), func(f nemesis.Fault) bool {
		return f.Target() == nemesis.AtLeader || f.Target() == nemesis.AtFollower
	})
	return func(ctx context.Context, data load.Data) error {
		keys, ok := data.(interface {
			Preflight(context.Context, own.Preflight) error
		})
		if !ok {
			return nil
		}
		return keys.Preflight(ctx, checks)
	}
}
