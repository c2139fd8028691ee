package experiment

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// Rehearse prints what an experiment would break and when, with the names of the user's commands that it
// would run, and does none of it. The seed determines times and targets.
func (x Experiment) Rehearse(ctx context.Context, nodes []string, w io.Writer) error {
	p, _, err := x.plan()
	if err != nil {
		return err
	}
	cluster := planned{nodes: nodes, brokerLeads: p.Site.Shape.BrokerLeads, file: x.systemFromFile()}
	rng := workloads.Rand(uint64(p.Seed), "fault targets")
	if p.Script != nil {
		for _, step := range p.Script {
			fmt.Fprintln(w, step)
			if step.Awaits() != "" || p.Site.Guessed {
				continue
			}
			d, _ := step.Fault().Plan(ctx, cluster, rng) // without a target it runs no commands
			for _, command := range d.Commands {
				fmt.Fprintf(w, "  %s\n", command)
			}
		}
		return p.Script.CheckNodes(nodes)
	}
	if p.HoldsFaults() {
		fmt.Fprintf(w, "While two leaders overlap, a fault lasts up to %v longer, so that the overlap can be measured.\n", p.Overlaps.MaxWait())
	}
	if p.Site.Guessed {
		return outline(p, w)
	}
	fmt.Fprintf(w, "seed %d, %s in %v\n", p.Seed, english.Count(len(p.Windows), "fault"), p.Load)
	if p.Pace != nil {
		fmt.Fprintln(w, "These times are estimates: if the cluster replaces its leader quickly, faults are shorter and more frequent.")
	}
	succeeded := "acknowledged writes"
	if p.IsElection() {
		succeeded = "taken over"
	}
	for _, window := range p.Windows {
		d, err := window.Fault.Plan(ctx, cluster, rng)
		if window.Fault.Target() == nemesis.AtKeyLeader { // who is not known before the cluster runs
			d = nemesis.Disruption{What: window.Fault.Name(), Deposes: window.Fault.Deposes()}
		} else if err != nil {
			d.What = window.Fault.Name() + ": " + err.Error()
		}
		fmt.Fprintf(w, "%v to %v: %s\n", window.Start.Round(1e6), window.End.Round(1e6), d.What)
		if d.Deposes && p.DeposeWithin > 0 {
			fmt.Fprintf(w, "  and until a successor has %s, for at most %v\n", succeeded, p.DeposeWithin)
		}
		for _, command := range d.Commands {
			fmt.Fprintf(w, "  %s\n", command)
		}
	}
	return nil
}

// outline is Rehearse for a built-in system in containers of the user. Their roles and timeouts, and so the
// targets and times of random faults, are known only after the run has connected.
func outline(p *plan.Plan, w io.Writer) error {
	faults, err := p.AskedFaults()
	if len(faults) == 0 {
		fmt.Fprintf(w, "Clients run for %v, without faults.\n", p.Load)
		return err
	}
	fmt.Fprintf(w, "Clients run for about %v. These faults take turns, about one every %v:\n", p.Load, p.FaultEvery)
	for _, f := range faults {
		fmt.Fprintf(w, "  %s: %s\n", f.Name(), f.About())
	}
	_, err = fmt.Fprintln(w, "The run fits these times to the cluster's timeouts, and chooses the targets among its members.")
	return err
}

// planned is a cluster that does not run, in which faults can choose their
// targets.
type planned struct {
	systems.Cluster
	nodes       []string
	file        *own.System // which has the roles, unless it is nil
	brokerLeads bool
}

func (p planned) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		NodesOf:     p.NodesOf,
		StoreLeader: p.StoreLeader,
		BrokerLeads: p.BrokerLeads,
		StoreName:   p.StoreName,
	}
}

func (p planned) Nodes() []string {
	return slices.DeleteFunc(slices.Clone(p.nodes), func(node string) bool { return slices.Contains(p.NodesOf(systems.Store), node) })
}

func (p planned) NodesOf(role systems.NodeRole) []string {
	if p.file == nil {
		return nil
	}
	return p.file.NodesOf(role)
}

func (p planned) BrokerLeads() bool { return p.brokerLeads }

func (p planned) StoreLeader(ctx context.Context) (string, error) { return p.Leader(ctx) }

func (p planned) StoreName() string {
	if p.file == nil {
		return ""
	}
	return p.file.StoreName()
}

// Leader is not known before the cluster runs.
func (p planned) Leader(context.Context) (string, error) { return "LEADER", nil }
