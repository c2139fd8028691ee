package own

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// startProcesses starts the nodes as processes, and returns once they listen.
func (c *cluster) startProcesses(ctx context.Context) error {
	for _, step := range []func(context.Context) error{c.startStore, c.layOut, c.installCommands} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	if c.needs.Stopped {
		return c.StartAll()
	}
	helpers := c.helperNodes()
	if c.isApplication() && len(helpers) == 0 {
		if err := c.prepareHelpers(ctx); err != nil {
			return err
		}
	}
	err := c.StartInOrder(func(node string) error {
		return crash.Interrupt(ctx, c.Died, func(ctx context.Context) error {
			if c.inOrder {
				if err := c.awaitFirstStart(ctx, node, c.awaitListening); err != nil {
					return err
				}
				if err := c.awaitFirstStart(ctx, node, c.awaitReady); err != nil {
					return err
				}
			}
			if len(helpers) > 0 && node == helpers[len(helpers)-1] {
				return c.prepareHelpers(ctx)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	return systems.Each(c.Members, func(n *places.Node) error { return c.awaitFirstStart(ctx, n.Name, c.awaitListening) })
}

// helperNodes lists the nodes of an application that are no instances. They start first.
func (f *file) helperNodes() []string {
	return f.nodesWhere(func(node string) bool { return f.isApplication() && !slices.Contains(f.memberNodes(), node) })
}

// prepareHelpers makes the store and the services of an application ready for its instances.
func (c *cluster) prepareHelpers(ctx context.Context) error {
	for _, node := range c.helperNodes() {
		if err := c.awaitFirstStart(ctx, node, c.awaitListening); err != nil {
			return err
		}
	}
	if err := c.connectStore(ctx); err != nil {
		return err
	}
	return c.runSetup(ctx)
}

// layOut gives the nodes their addresses.
func (c *cluster) layOut(ctx context.Context) (err error) {
	l := places.Layout{
		Dir: c.dir, Names: c.names(), Ports: c.portNumbers(), PortNames: c.ports, Log: runfolder.ServerLog, OneAddress: local.TellsDiallers, WatchDials: true,
		Needs: c.needs,
	}
	if c.isApplication() {
		l.Names = append(c.helperNodes(), c.memberNodes()...)
		l.Others = c.store.otherServers()
	}
	if !c.ownAddresses() {
		c.Group, err = places.Here().Group(ctx, l)
	} else if c.network, err = places.OpenNetwork(l); err == nil {
		c.Group = c.network.Group
	}
	if err == nil && c.startedStore != nil {
		c.DependOn(c.startedStore.ServerGroup())
	}
	return err
}

// installCommands gives every node its command. If the kernel shows which process dials a proxy, a node
// has one address for all others, which they may tell each other; otherwise it has one
// for each.
func (c *cluster) installCommands(ctx context.Context) error {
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
				target := c.address(to)
				if c.Members[to] != nil {
					target = c.Members[to].Inside(i)
				}
				address, err := c.Reach(links.Route{From: n.name, To: to, Target: target})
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
		process := places.Command{Path: shell, Args: []string{"-c", command}, Dir: in, Data: data}
		if in := c.contenders[n.name]; in != nil {
			process.Env = append(os.Environ(), "PYTHONUNBUFFERED=1") // Python would keep its lines back, since they go to a file
			process.Terminal = c.hasTerminal
			if err := c.followLogFile(in, data); err != nil {
				return err
			}
		} else { // the lines of an instance must be read unchanged and without delay
			process.Hide = c.mask().Hide
		}
		if err := c.Members[n.name].Install(ctx, nil, process); err != nil {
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

// hasToListen reports whether a node gets clients, or is a helper that uses its first port.
func (f *file) hasToListen(name string) bool {
	if !slices.Contains(f.helperNodes(), name) {
		return !f.isElection()
	}
	isAtStorePort := slices.Contains(f.store.nodes, name) && slices.ContainsFunc([]string{storeName, "store.urls", "store.port"}, f.nodesUse)
	command := f.nodes[slices.Index(f.names(), name)].command
	if !f.ownAddresses() {
		return uses(command, f.ports[0])
	}
	numbers := strings.FieldsFunc(command, func(r rune) bool { return !unicode.IsDigit(r) })
	return isAtStorePort || uses(command, f.ports[0]) || (slices.Contains(f.store.nodes, name) && slices.Contains(numbers, f.ports[0]))
}

// awaitListening waits until a node listens at its first port, if it has to.
func (c *cluster) awaitListening(ctx context.Context, node string) error {
	if !c.hasToListen(node) {
		return nil
	}
	n := c.Members[node]
	return systems.Await(ctx, c, n.Name+" to listen", func() error {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		conn, err := c.dial(ctx, "tcp", n.Client())
		switch {
		case err == nil:
			return conn.Close()
		case c.network != nil:
			return fmt.Errorf("%s does not listen on %s; either it is slow to start, or it does not use the first of ports, on ${ip} or 0.0.0.0 and not on 127.0.0.1", n.Name, n.Client())
		}
		return fmt.Errorf("%s does not listen on port %d, which is its ${%s}", n.Name, portOf(n.Client()), c.ports[0])
	})
}
