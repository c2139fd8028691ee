package roles

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Claimants tracks who leads, from what each node last said about itself. The leader is the claimant with the highest
// epoch, or else the one that began to claim last:
//
//	n1        n2        leader
//	leads     follows   n1
//	leads     leads     n2      n1 is cut off, and has not noticed
//	leads     silent    none    n2 may only be slow
//	follows   leads     n2
//	leads     leads     n1      n1 had resigned, so this claim is new
//
// The zero value is ready for use, also by several goroutines.
type Claimants struct {
	mu  sync.Mutex
	all []Claimant // in the order in which they began to claim
}

// Claimant is a node that took itself for the leader when it last answered.
type Claimant struct {
	systems.Leader
	Since    time.Time
	IsSilent bool
}

// Tell takes a node's answer to a question that was asked at some time. It reports whether a claim began.
func (c *Claimants) Tell(node string, role systems.OwnRole, asked time.Time) (began bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.all, func(one Claimant) bool { return one.Node == node }); i >= 0 {
		c.all[i].IsSilent = !role.Known
		if !role.Known || (role.Leads && role.Epoch == c.all[i].Epoch) {
			return false
		}
		c.all = slices.Delete(c.all, i, i+1)
	}
	if role.Leads {
		c.all = append(c.all, Claimant{Leader: systems.Leader{Node: node, Epoch: role.Epoch}, Since: asked})
	}
	return role.Leads
}

// All returns the claimants.
func (c *Claimants) All() []Claimant {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.all)
}

// Has reports whether a node is a claimant.
func (c *Claimants) Has(node string) bool {
	return slices.ContainsFunc(c.All(), func(one Claimant) bool { return one.Node == node })
}

// Newest returns the claimant that leads, even if it is silent. Its Node is empty if there is none.
func (c *Claimants) Newest() Claimant { return newestOf(c.All()) }

func newestOf(all []Claimant) Claimant {
	if len(all) == 0 {
		return Claimant{}
	}
	return slices.MaxFunc(all, func(a, b Claimant) int {
		epochA, _ := a.Epoch.Get()
		epochB, _ := b.Epoch.Get()
		return cmp.Or(cmp.Compare(epochA, epochB), a.Since.Compare(b.Since))
	})
}

var errNoClaimant = errors.New("no node says that it leads")

// Leader returns the newest claimant, unless that is silent.
func (c *Claimants) Leader() (systems.Leader, error) {
	newest := c.Newest()
	if newest.Node == "" || newest.IsSilent {
		return systems.Leader{}, errNoClaimant
	}
	return newest.Leader, nil
}

// AskAll puts the question of systems.ClusterAbilities.Claim to all nodes at once, and returns the newest claimant that answers.
func (c *Claimants) AskAll(ctx context.Context, nodes []string, ask func(context.Context, string) (int64, bool, error)) (string, error) {
	asked := time.Now()
	told, errs := background.Try(nodes, func(node string) (systems.OwnRole, error) {
		term, leads, err := ask(ctx, node)
		if err != nil {
			return systems.OwnRole{Epoch: histories.At(term)}, fmt.Errorf("%s: %w", node, err)
		}
		return systems.OwnRole{Known: true, Leads: leads, Epoch: histories.At(term)}, nil
	})
	for i, node := range nodes {
		c.Tell(node, told[i], asked)
	}
	leader, err := c.NewestAnswering()
	if err != nil {
		return "", errors.Join(err, errors.Join(errs...))
	}
	return leader, nil
}

// NewestAnswering returns the newest of the claimants that are not silent.
func (c *Claimants) NewestAnswering() (string, error) {
	newest := newestOf(slices.DeleteFunc(c.All(), func(one Claimant) bool { return one.IsSilent }))
	if newest.Node == "" {
		return "", errNoClaimant
	}
	return newest.Node, nil
}

// Terms turns the terms that a system tells into epochs. A system without terms tells 0, so 0 is unknown. Only once
// there has been a higher term is 0 an old one.
type Terms struct{ areCounted atomic.Bool }

// Epoch returns the epoch of a term.
func (t *Terms) Epoch(term int64) histories.Version {
	if term > 0 {
		t.areCounted.Store(true)
	}
	if term < 0 || !t.areCounted.Load() {
		return histories.Version{}
	}
	return histories.At(term)
}
