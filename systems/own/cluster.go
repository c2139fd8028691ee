package own

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/places/links"
	"github.com/stalemate-io/stalemate/places/local"
	"github.com/stalemate-io/stalemate/systems"
)

// shell runs the commands of a file.
const shell = "/bin/sh"

// startTime is how long a node may take until it listens.
var startTime = time.Minute

// cluster is the running nodes of a file.
type cluster struct {
	*places.Group
	*file
	dir string // for the files of nodes and clients

	mu   sync.Mutex
	open *wound // what is broken by a command, nil for nothing

	project *project // nil unless the nodes are services of Compose

	peerPorts  map[string]string     // the placeholders of the first process, for setup
	writeScout atomic.Pointer[scout] // nil unless only the leader accepts writes
}

var _ systems.Registering = (*cluster)(nil)

// Start starts the nodes, and returns once they are set up and ready.
// The first operation of each
// client shows whether they serve.
func (s *System) Start(ctx context.Context, _ systems.Place, dir string) (_ systems.Running, err error) {
	c := &cluster{file: &s.file, Group: new(places.Group)}
	if c.dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	err = c.keepFile()
	switch {
	case err != nil || s.foreign:
	case s.composeFile != "":
		c.project = &project{cluster: c, routers: map[string]*router{}, cuts: map[[2]string][]string{}}
		err = c.project.start(ctx)
	default:
		err = c.startProcesses(ctx)
	}
	if err != nil {
		return c, err
	}
	return c, c.setUp(ctx)
}

// startProcesses starts the nodes as processes, and returns once they listen.
func (c *cluster) startProcesses(ctx context.Context) (err error) {
	c.Group, err = places.Here().Group(ctx, places.Layout{
		Dir: c.dir, Names: c.names(), Ports: make([]int, len(c.ports)), Log: "server.log", OneAddress: local.TellsDiallers,
	})
	if err != nil {
		return err
	}
	if err := c.install(ctx); err != nil {
		return err
	}
	if err := c.StartAll(); err != nil {
		return err
	}
	return systems.Each(c.Members, func(n *places.Node) error { return c.listens(ctx, n) })
}

// keepFile copies the file to the files of the nodes, with its placeholders, so that the
// copy contains no secrets from the environment.
func (c *cluster) keepFile() error {
	return errors.Join(os.MkdirAll(c.dir, 0o755), os.WriteFile(filepath.Join(c.dir, filepath.Base(c.path)), c.text, 0o644))
}

// Nodes lists the nodes in the order of the file.
func (c *cluster) Nodes() []string { return c.names() }

// address returns the address at which clients reach a node.
func (c *cluster) address(node string) string {
	if c.project != nil {
		return c.project.address(node)
	}
	for _, n := range c.nodes {
		if n.name == node && c.foreign {
			return n.address
		}
	}
	return c.ClientAddr(node)
}

// Links returns the links between processes; nil for nodes that run elsewhere.
func (c *cluster) Links() systems.Links {
	switch {
	case c.foreign:
		return nil
	case c.project != nil:
		return c.project
	}
	return c.Group.Links()
}

// Close heals what a command broke, and ends the nodes that were started.
func (c *cluster) Close() error {
	err := c.healNow()
	if c.project != nil {
		err = errors.Join(err, c.project.close())
	}
	return errors.Join(err, c.Group.Close())
}

// Kill, Pause and Resume do the same to a service as to a process.
func (c *cluster) Kill(ctx context.Context, node string) error {
	if c.project != nil {
		return c.project.kill(ctx, node)
	}
	return c.Group.Kill(ctx, node)
}

func (c *cluster) Pause(ctx context.Context, node string) error {
	if c.project != nil {
		return c.project.act(ctx, node, "pause", "unpause")
	}
	return c.Group.Pause(ctx, node)
}

func (c *cluster) Resume(ctx context.Context, node string) error {
	if c.project != nil {
		return c.healNow()
	}
	return c.Group.Resume(ctx, node)
}

// install gives every node its command. If the kernel shows which process dials, a node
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
			switch {
			case to == "":
				return portOf(c.Members[n.name].Listen(i))
			case to == n.name && !local.TellsDiallers:
				return portOf(c.Members[to].Listen(i))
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
		values := c.nodeValues(n.name, c.Members[n.name].Dir, port)
		if c.peerPorts == nil {
			c.peerPorts = values
		}
		command, err := fill(n.command, values)
		if err := errors.Join(failed, err); err != nil {
			return err
		}
		if err := c.Members[n.name].Install(ctx, nil, places.Command{Path: shell, Args: []string{"-c", command}, Dir: in}); err != nil {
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

// listens waits until a node listens at its first port.
func (c *cluster) listens(ctx context.Context, n *places.Node) error {
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	return systems.Await(ctx, c, n.Name+" to listen", func() error {
		conn, err := net.DialTimeout("tcp", n.Client(), time.Second)
		if err != nil {
			return fmt.Errorf("%s does not listen on port %d, which is its ${%s}", n.Name, portOf(n.Client()), c.ports[0])
		}
		return conn.Close()
	})
}

// Start restarts a node and returns once it listens and is ready.
func (c *cluster) Start(ctx context.Context, node string) (err error) {
	if c.project != nil {
		err = errors.Join(c.healNow(), c.project.look(ctx))
	} else if err = c.Group.Start(ctx, node); err == nil {
		err = c.listens(ctx, c.Members[node])
	}
	if err != nil {
		return err
	}
	return c.awaitReady(ctx, node)
}

// Elects reports whether Leader can ever return another node.
func (c *cluster) Elects() bool { return !c.leaderless() && !slices.Contains(c.Nodes(), c.leader) }

// Leader returns the node that the file names, else the one that last began to accept writes if
// not all do, else the one that the file's command prints.
func (c *cluster) Leader(ctx context.Context) (string, error) {
	if slices.Contains(c.Nodes(), c.leader) {
		return c.leader, nil
	}
	if s := c.writeScout.Load(); s != nil {
		switch node, all := s.newest(); {
		case node == "":
			return "", errors.New("no node accepts writes")
		case !all || c.leader == "":
			return node, nil
		}
	}
	if c.leader == "" {
		return "", errors.New("the leader is not known")
	}
	out, err := c.execute(ctx, c.leader, c.clientValues("", "", c.address), commandTime)
	if err != nil {
		return "", fmt.Errorf("leader: %w", err)
	}
	name := strings.TrimSpace(out)
	if !slices.Contains(c.Nodes(), name) {
		return "", fmt.Errorf("leader: expected the name of a node, found %q", name)
	}
	return name, nil
}

// Versions returns nil: the versions are unknown.
func (c *cluster) Versions() map[string]string { return nil }

// Log returns nil: the logs of the nodes cannot be read.
func (c *cluster) Log(string) (*histories.Log, error) { return nil, nil }
