package own

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/preflight"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// checkLeaderOnly returns what is wrong with the setting leader-only.
func (f *file) checkLeaderOnly() error {
	paths := xslices.ConvertAll(f.reads, func(p systems.Path) string { return p.Name })
	line := f.line["leader-only"]
	for _, path := range f.leaderOnly {
		if !slices.Contains(paths, path) {
			return f.fail(line, "leader-only: no read path %q; %s", path, suggest.Among(path, paths))
		}
	}
	if len(f.leaderOnly) > 0 && f.leaderless() && !f.isSharded() {
		return f.fail(line, "leader-only needs a way to find the leader: add role, leader or writes: leader")
	}
	return nil
}

// tryLeaderOnly checks that no follower serves a path.
func (r *registers) tryLeaderOnly(ctx context.Context, checks *preflight.Checks[exchange], path string) error {
	var clients []*client
	for _, node := range r.Nodes() {
		c, err := r.newClient(node, path)
		if err != nil {
			return err
		}
		defer c.Close()
		clients = append(clients, c)
	}
	return checks.Repeat(ctx, 0, func() error {
		limited, cancel := context.WithTimeout(ctx, checks.Timeout+r.startup)
		defer cancel()
		servers := serversOf(limited, clients, checks.Reading(checks.WrittenKey(), path))
		leader := r.onlyWriter()
		if len(servers) == 0 || (len(servers) == 1 && (leader == "" || leader == servers[0])) {
			return nil
		}
		wrong := &PreflightError{
			File: r.path, Line: r.line["leader-only"], Key: "leader-only",
			problem: fmt.Errorf("a follower serves the path %s: reads were answered by %s\n%s", path, strings.Join(servers, ", "), answersOf(clients)),
			remedy:  "remove " + path + ", unless followers can refuse these reads; they must not forward them",
		}
		return wrong.asRetryable()
	})
}

// serversOf has each client do an operation, and returns the nodes that served it.
func serversOf(ctx context.Context, clients []*client, op systems.Op) (nodes []string) {
	background.Each(clients, func(c *client) { c.tried = c.invoke(ctx, op) })
	for _, c := range clients {
		node := cmp.Or(c.tried.Node, c.node)
		if c.tried.Type == histories.OK && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
