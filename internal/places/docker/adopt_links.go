package docker

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// openLinks prepares the faults of links, if the run has any and they are possible.
func (a *Adopted) openLinks(ctx context.Context) error {
	if !a.choice.Breaks || a.WhyUnbreakable() != "" {
		return nil
	}
	partners, err := a.unnamedPartners(ctx)
	if err != nil {
		return err
	}
	for _, text := range partners {
		a.addWarning("%s", text)
	}
	a.links = a.fleet.OpenLinks(slices.Concat(a.cluster.Strangers, partners))
	if err := a.links.Prepare(); err != nil {
		return err
	}
	watchRoster := func(ctx context.Context) { a.links.WatchRoster(ctx, a.choice.toAdoption(), a.cluster.Nodes) }
	a.unwatch = background.Start(context.WithoutCancel(ctx), watchRoster, a.links.KeepCounts)
	return nil
}

// Links returns the links between the nodes and the others. It is nil without Choice.Breaks, and if
// WhyUnbreakable has a reason.
func (a *Adopted) Links() systems.Links {
	if a.links == nil {
		return nil
	}
	return a.links
}

// WhyUnbreakable says why the links of the containers can have no faults, or returns "". Until the nodes
// are known, it has a reason only if that holds for whichever they are.
func (a *Adopted) WhyUnbreakable() string {
	shares := func(name string) bool { return sharedNetwork(a.lastSeenState(a.all[name])) != "" }
	names := a.cluster.Members()
	if candidates := a.candidateNames(); names == nil && !slices.ContainsFunc(candidates, func(name string) bool { return !shares(name) }) {
		names = candidates
	}
	i := slices.IndexFunc(names, shares)
	if i < 0 {
		return ""
	}
	return fmt.Sprintf("%s has %s, so its traffic cannot be told from other traffic; use faults that kill or pause",
		names[i], sharedNetwork(a.lastSeenState(a.all[names[i]])))
}

// unnamedPartners has a sentence for each container that a node has connected to, and that the user has not
// named. It may be part of the cluster, as the etcd of Patroni is.
func (a *Adopted) unnamedPartners(ctx context.Context) (sentences []string, err error) {
	running, err := a.engine.api.ContainerList(ctx, client.ContainerListOptions{})
	if err != nil {
		return nil, err
	}
	owners := map[netip.Addr]string{}
	for _, c := range running.Items {
		for _, n := range c.NetworkSettings.Networks {
			name := strings.TrimPrefix(c.Names[0], "/")
			owners[n.IPAddress] = name
			owners[n.GlobalIPv6Address] = name
		}
	}
	for _, node := range a.cluster.Nodes {
		for _, to := range a.cluster.Dialled[node] {
			if owner, known := owners[to]; known {
				delete(owners, to)
				sentences = append(sentences, fmt.Sprintf("%s is connected to the container %s, which cannot be cut off; name that one too, with --containers", node, owner))
			}
		}
	}
	return sentences, nil
}

// replaceLostHelpers gives new helpers to the members that somebody else has started again, such as the engine
// after a crash. It gives up the helpers of jobs that have finished.
func (a *Adopted) replaceLostHelpers(ctx context.Context) (err error) {
	var restarted []*adoptedContainer
	for _, name := range a.cluster.Members() {
		c := a.all[name]
		now, unknown := a.engine.inspectContainer(ctx, c.id)
		if unknown == nil && a.isFinishedJob(name, now) {
			a.fleet.Drop(name)
		}
		if unknown != nil || !now.State.Running || now.State.StartedAt == a.lastSeenState(c).State.StartedAt {
			continue
		}
		a.mu.Lock()
		c.life = [2]string{c.seen.State.StartedAt, now.State.StartedAt}
		c.seen = now
		c.revived = true
		a.mu.Unlock()
		a.fleet.Drop(name)
		restarted = append(restarted, c)
	}
	for _, c := range restarted {
		err = errors.Join(err, a.registerAndStartHelper(ctx, c))
	}
	return err
}
