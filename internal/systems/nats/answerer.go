package nats

import (
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// A server passes a read on to all servers that it reaches, and the answer does not say whose it is. So the history names
// a server only if no other can have answered:
//
//   - Any replica answers a direct read. That is the server which was asked only if it is cut off from all others.
//   - Each server that takes itself for the leader answers any other read. If a minority is cut off, that can only be its
//     old leader. In a majority, another server may just have been elected, so only the leader's own clients name it.

// Forwards reports whether another node than the one that is asked may answer reads of a path. See
// systems.DataAbilities.
func (*registers) Forwards(path string) bool { return path != pathWatch }

// answeringServer returns the server that has just answered a read, or "".
func (c *cluster) answeringServer(asked, path string, sent time.Time) string {
	reached := c.cuts.reachedSince(sent, asked, c.Nodes())
	if len(reached) == 1 && (!c.foreign || c.adopted) { // of a foreign cluster, only some servers may be known
		return asked
	}
	if path == pathGet && c.direct {
		return ""
	}
	mayBeElected := slices.ContainsFunc(reached, func(node string) bool {
		return 2*len(c.cuts.reachedSince(sent, node, c.Nodes())) > len(c.Nodes())
	})
	leaders := slices.DeleteFunc(reached, func(node string) bool { return !c.claimants.Has(node) })
	if len(leaders) != 1 || (mayBeElected && leaders[0] != asked) {
		return ""
	}
	return leaders[0]
}

type link struct{ from, to string }

// cutLinks knows since when each link is cut.
type cutLinks struct {
	mu    sync.Mutex
	since map[link]time.Time
}

// reachedSince returns the nodes that node may have asked and heard since a time, including node itself.
func (c *cutLinks) reachedSince(at time.Time, node string, nodes []string) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	wasCut := func(l link) bool { return !c.since[l].IsZero() && c.since[l].Before(at) }
	return slices.DeleteFunc(slices.Clone(nodes), func(other string) bool { return wasCut(link{node, other}) || wasCut(link{other, node}) })
}

func (c *cutLinks) set(l link, since time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.since == nil {
		c.since = map[link]time.Time{}
	}
	c.since[l] = since
}

// Links returns links whose cuts the cluster knows of.
func (c *cluster) Links() systems.Links {
	links := c.Hosts.Links()
	if links == nil {
		return nil
	}
	return knownLinks{links, &c.cuts}
}

type knownLinks struct {
	systems.Links
	cuts *cutLinks
}

func (l knownLinks) Cut(from, to string) error {
	err := l.Links.Cut(from, to)
	if err == nil {
		l.cuts.set(link{from, to}, time.Now())
	}
	return err
}

func (l knownLinks) Heal(from, to string) error {
	l.cuts.set(link{from, to}, time.Time{})
	return l.Links.Heal(from, to)
}
