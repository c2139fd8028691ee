package processes

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// The files in a node's folder.
const configFile = "node.json"

func traceIn(dir string) string { return filepath.Join(dir, "trace.jsonl") }
func diskIn(dir string) string  { return filepath.Join(dir, "disk") }

// install assigns an address to every node, and writes the node's configuration to its
// folder.
func (c *Cluster) install(ctx context.Context) (err error) {
	layout := places.Layout{
		Dir: c.options.Dir, Ports: []int{9092}, Log: "node.log", Others: c.Dependencies(),
		MeasureClocks: true, Needs: c.options.Needs,
	}
	layout.Names = protocol.Names(c.ids)
	if c.Group, err = c.place.Group(ctx, layout); err != nil {
		return err
	}
	for _, id := range c.ids {
		n := c.Members[string(id)]
		config := NodeConfig{
			Self: id, Cluster: c.options.Settings, Listen: n.Listen(0), Peers: map[node.ID]string{}, Advertised: c.addresses(),
			Disk: diskIn(n.Home), Trace: traceIn(n.Home),
		}
		if err := c.connect(&config); err != nil {
			return err
		}
		role, err := config.Role()
		if err != nil {
			return err
		}
		text, err := config.text()
		if err != nil {
			return err
		}
		command := places.Command{
			Path: c.options.Program, Args: append(slices.Clone(c.options.Args), role, "--config", filepath.Join(n.Home, configFile)),
			Data: config.Disk, OwnClock: true,
		}
		if err := n.Install(ctx, map[string]string{configFile: text}, command); err != nil {
			return err
		}
	}
	return nil
}

// addresses returns the addresses at which clients reach the nodes.
func (c *Cluster) addresses() map[node.ID]string {
	all := map[node.ID]string{}
	for _, id := range c.ids {
		all[id] = c.ClientAddr(string(id))
	}
	return all
}

// connect adds the addresses of the other nodes and of the store to a node's configuration.
func (c *Cluster) connect(config *NodeConfig) (err error) {
	from := config.Self
	for _, id := range c.ids {
		if id == from {
			continue
		}
		config.Peers[id], err = c.Reach(links.Route{
			From: string(from), To: string(id), Target: c.Members[string(id)].Inside(0), Frames: passFrame,
		})
		if err != nil {
			return err
		}
	}
	for _, name := range c.Dependencies() {
		address, err := c.Reach(links.Route{From: string(from), To: name, Target: c.store.Inside(name)})
		if err != nil {
			return err
		}
		config.Store = append(config.Store, address)
	}
	return nil
}

// passFrame makes a proxy forward each request as a whole, and unchanged.
func passFrame([]byte) links.Fate { return links.Fate{} }
