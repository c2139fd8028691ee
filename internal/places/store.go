package places

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// DependOn lets faults reach the servers of a store through the group. They are the Others of its
// Layout, and stay out of its Nodes. Their own system starts and closes them.
func (g *Group) DependOn(store *Group) { g.store = store }

// groupOf returns the group that a node belongs to.
func (g *Group) groupOf(node string) *Group {
	if g.store != nil && g.store.Members[node] != nil {
		return g.store
	}
	return g
}

// The next three methods hide the methods of Members, and like them can be called on a value.

// Kill ends a node as kill -9 does. It fails if the node is not running.
func (g Group) Kill(ctx context.Context, node string) error {
	return g.groupOf(node).Members.Kill(ctx, node)
}

// Pause stops a node's execution until Resume; its connections stay open.
func (g Group) Pause(ctx context.Context, node string) error {
	return g.groupOf(node).Members.Pause(ctx, node)
}

// Resume continues a paused node. Resuming a node that is not paused is no error.
func (g Group) Resume(ctx context.Context, node string) error {
	return g.groupOf(node).Members.Resume(ctx, node)
}

// joinedMeshes is the links of a group and its store, if both have proxies. The links between two
// servers of the store are the store's, and all others the group's.
type joinedMeshes struct{ group *Group }

func (j joinedMeshes) LinkAbilities() systems.LinkAbilities {
	return systems.LinkAbilities{
		Together:      j.Together,
		WatchBypass:   j.WatchBypass,
		Reset:         j.Reset,
		Hold:          j.Hold,
		Held:          j.Held,
		CatchMessages: j.CatchMessages,
	}
}

func (j joinedMeshes) groupOfLink(from, to string) *Group {
	if owner := j.group.groupOf(from); owner == j.group.groupOf(to) {
		return owner
	}
	return j.group
}

func (j joinedMeshes) Cut(from, to string) error  { return j.groupOfLink(from, to).mesh.Cut(from, to) }
func (j joinedMeshes) Heal(from, to string) error { return j.groupOfLink(from, to).mesh.Heal(from, to) }
func (j joinedMeshes) Held(from, to string) int64 { return j.groupOfLink(from, to).mesh.Held(from, to) }

func (j joinedMeshes) Delay(from, to string, d time.Duration) error {
	return j.groupOfLink(from, to).mesh.Delay(from, to, d)
}

func (j joinedMeshes) Reset(a, b string) (int, error) { return j.groupOfLink(a, b).mesh.Reset(a, b) }

func (j joinedMeshes) Hold(from, to string) (held func() int, release func(), err error) {
	return j.groupOfLink(from, to).mesh.Hold(from, to)
}

func (j joinedMeshes) CatchMessages(from, to string, c systems.Catch) (caught func() int, release func(), err error) {
	return j.groupOfLink(from, to).mesh.CatchMessages(from, to, c)
}

func (j joinedMeshes) Together(change func() error) error {
	return j.group.mesh.Together(func() error { return j.group.store.mesh.Together(change) })
}

func (j joinedMeshes) WatchBypass(cut []systems.Link) (stop func() string) {
	var stops []func() string
	for _, g := range []*Group{j.group, j.group.store} {
		own := slices.DeleteFunc(slices.Clone(cut), func(l systems.Link) bool { return j.groupOfLink(l.From, l.To) != g })
		if g.monitor != nil && len(own) > 0 {
			stops = append(stops, g.monitor.WatchBypass(own))
		}
	}
	return func() (leak string) {
		for _, stop := range stops {
			leak = cmp.Or(leak, stop())
		}
		return leak
	}
}
