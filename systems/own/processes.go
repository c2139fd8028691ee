package own

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/internal/crash"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/runfolder"
	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/places/links"
	"github.com/stalemate-io/stalemate/places/local"
	"github.com/stalemate-io/stalemate/systems"
)

// startProcesses starts the nodes as processes, and returns once they listen.
func (c *cluster) startProcesses(ctx context.Context) error {
	if err := c.layOut(ctx); err != nil {
		return err
	}
	if err := c.install(ctx); err != nil {
		return err
	}
	if c.inOrder {
		return c.StartInOrder(func(node string) error {
			return crash.Interrupt(ctx, c.Died, func(ctx context.Context) error {
				if err := awaitFirstStart(ctx, node, c.listens); err != nil {
					return err
				}
				return awaitFirstStart(ctx, node, c.awaitReady)
			})
		})
	}
	if err := c.StartAll(); err != nil {
		return err
	}
	return systems.Each(c.Members, func(n *places.Node) error { return awaitFirstStart(ctx, n.Name, c.listens) })
}

// layOut gives the nodes their addresses.
func (c *cluster) layOut(ctx context.Context) (err error) {
	l := places.Layout{
		Dir: c.dir, Names: c.names(), Ports: c.portNumbers(), PortNames: c.ports, Log: runfolder.ServerLog, OneAddress: local.TellsDiallers, WatchDials: true,
	}
	if !c.ownAddresses() {
		c.Group, err = places.Here().Group(ctx, l)
	} else if c.network, err = places.OpenNetwork(l); err == nil {
		c.Group = c.network.Group
	}
	return err
}

// install gives every node its command. If the kernel shows which process dials a proxy, a node
// has one address for all others, which they may tell each other; otherwise it has one
// for each.
func (c *cluster) install(ctx context.Context) error {
	in, err := c.folder()
	if err != nil {
		return err
	}
	shared := map[string]int{}
	for _, n := range c.nodes {
		var failed error
		port := func(to string, i int) int {
			if to == "" || c.network != nil || (to == n.name && !local.TellsDiallers) {
				return portOf(c.Members[n.name].Listen(i))
			}
			key := to + " " + strconv.Itoa(i)
			if !local.TellsDiallers {
				key += " " + n.name
			}
			if shared[key] == 0 {
				address, err := c.Reach(links.Route{From: n.name, To: to, Target: c.Members[to].Inside(i)})
				failed = errors.Join(failed, err)
				shared[key] = portOf(address)
			}
			return shared[key]
		}
		// The node's folder has our logs. The data is beside it, so that ${dir}/.. is the same for all nodes.
		data := c.Members[n.name].Dir + serverlog.DataSuffix
		if err := errors.Join(os.RemoveAll(data), os.MkdirAll(data, 0o755)); err != nil {
			return err
		}
		values := c.nodeValues(n.name, data, c.address, port)
		if c.peerPorts == nil {
			c.peerPorts = values
		}
		command, err := fill(n.command, values)
		if err := errors.Join(failed, err); err != nil {
			return err
		}
		if err := c.Members[n.name].Install(ctx, nil, places.Command{Path: shell, Args: []string{"-c", command}, Dir: in, Data: data}); err != nil {
			return err
		}
	}
	return nil
}

func portOf(address string) int {
	_, port, _ := net.SplitHostPort(address)
	n, _ := strconv.Atoi(port)
	return n
}

// awaitFirstStart gives a step of a node's first start its time limit. That of a restart is the caller's.
func awaitFirstStart(ctx context.Context, node string, await func(ctx context.Context, node string) error) error {
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	return await(ctx, node)
}

// awaitNode waits until a node that was restarted listens and is ready.
func (c *cluster) awaitNode(ctx context.Context, node string) error {
	if err := c.listens(ctx, node); err != nil {
		return err
	}
	return c.awaitReady(ctx, node)
}

// listens waits until a node listens at its first port.
func (c *cluster) listens(ctx context.Context, node string) error {
	n := c.Members[node]
	return systems.Await(ctx, c, n.Name+" to listen", func() error {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		conn, err := c.dial(ctx, "tcp", n.Client())
		switch {
		case err == nil:
			return conn.Close()
		case c.network != nil:
			return fmt.Errorf("%s does not listen on %s; it has to use the first of ports, on ${ip} or 0.0.0.0 and not on 127.0.0.1", n.Name, n.Client())
		}
		return fmt.Errorf("%s does not listen on port %d, which is its ${%s}", n.Name, portOf(n.Client()), c.ports[0])
	})
}
