package plan

import (
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file decides what systems.DefaultFaults means in a place.

// defaultFault also stands for a partition of a key's leader, if keys have leaders of their own.
const defaultFault = "isolate-leader"

// minNodesForMajority is the size of the smallest cluster that still has a majority without its leader.
const minNodesForMajority = 3

// chooseDefaultFaults replaces systems.DefaultFaults with the fault that it stands for, or with none. A cluster
// that stalemate did not start gets none, since others may depend on it.
func (p *Plan) chooseDefaultFaults() error {
	if !p.HasDefaultFaults() {
		return nil
	}
	p.Faults = "none"
	hasOtherFaults := p.Schedule != "" || p.PlaysTrouble()
	if hasOtherFaults || !p.Site.StartsNodes {
		return nil
	}
	if err := p.checkLeaderCanBeCutOff(); err == nil {
		p.Faults = defaultFault
	} else if p.Site.Shape.Nodes > 1 { // nobody expects a partition of a single node
		p.LeftOut = folder.Notes(verdicts.CodeSystemRemark, fmt.Sprintf("no fault is injected by default, since %v; choose faults with --faults", err))
	}
	return nil
}

func (p *Plan) checkLeaderCanBeCutOff() error {
	faults, _ := nemesis.Parse(defaultFault, p.NemesisSettings()) // the catalog has that name
	switch {
	case slices.ContainsFunc(faults, func(f nemesis.Fault) bool { return f.Available(p.Site.Shape) == nil }):
		return nil
	case p.Site.Shape.Links == systems.Unbreakable:
		return errors.New("the links between these nodes cannot be cut")
	}
	return errors.New("no leader is known that could be cut off")
}

// HasDefaultFaults reports whether the experiment left the choice of faults to the plan.
func (p *Plan) HasDefaultFaults() bool { return p.given.Faults == systems.DefaultFaults }

// RequestedFaults returns the list of faults as it was given, before a place has expanded its groups.
func (p *Plan) RequestedFaults() string { return p.given.Faults }

// ExpectsFailover reports whether a fault at the leader has missed its aim if no other node takes over. The default
// fault expects that only of a cluster that is known to be capable of it, since nobody has asked for a failover.
func (p *Plan) ExpectsFailover() bool {
	if p.Site.Shape.FixedLeader {
		return false
	}
	if !p.HasDefaultFaults() {
		return true
	}
	lacksKnownManager := p.Site.NeedsFailoverManager && p.Usual(p.Site.System).Session == 0
	hasFixedWriters := len(p.Work.Offer.Writers) > 0 // as for a primary with replicas
	return p.Site.Shape.Nodes >= minNodesForMajority && !lacksKnownManager && !hasFixedWriters
}
