package redis

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/restart"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
)

// sentinels is the number of Sentinels. Two have to agree that the master does not
// answer.
const sentinels = 3

// cluster is a master with its replicas and Sentinels.
type cluster struct {
	*places.Servers
	*directory
	watchers   []string // the Sentinels
	askVersion sync.Once
}

func (s *System) launch(ctx context.Context, p systems.Place, dir string, needs systems.Needs) (c *cluster, err error) {
	servers, watchers := launch.Names("r", s.servers), launch.Names("s", sentinels)
	layout := places.Layout{
		Dir: dir, Names: slices.Concat(servers, watchers), Ports: []int{6379}, Log: runfolder.ServerLog,
		OneAddress: true, Needs: needs,
	}
	err = places.Launch(ctx, p, s.program, layout, func(g *places.Group, command places.Command) error {
		c = &cluster{watchers: watchers, directory: &directory{names: servers, address: g.ClientAddr, wait: s.wait, announced: map[string]string{}}}
		return s.install(ctx, g, c, command)
	}, func(running *places.Servers) error {
		c.Servers = running
		if needs.Stopped {
			return nil
		}
		return c.awaitAll(ctx)
	})
	return c, err
}

// install writes the configuration of all nodes. Sentinels and servers keep it up to date, and
// so still know after a restart which server led.
func (s *System) install(ctx context.Context, g *places.Group, c *cluster, command places.Command) error {
	for _, name := range c.watchers {
		c.sentinels = append(c.sentinels, g.ClientAddr(name))
	}
	reached, err := g.Addresses(0)
	if err != nil {
		return err
	}
	first := reached[c.names[0]]
	master := host(first) + " " + port(first)
	silence, seconds := s.silence.Milliseconds(), max(1, int(s.silence.Seconds()))
	for _, name := range g.Nodes() {
		n, at := g.Members[name], reached[name]
		c.announced[at] = name
		own := command
		own.Args = []string{n.Home + "/redis.conf"}
		settings := fmt.Sprintf("port %s\nbind %s\ndir %s\nprotected-mode no\n", port(n.Listen(0)), host(n.Listen(0)), n.Home)
		if slices.Contains(c.watchers, name) {
			own.Args = append(own.Args, "--sentinel")
			settings += fmt.Sprintf(`sentinel announce-ip %[1]s
sentinel announce-port %[2]s
sentinel monitor %[3]s %[4]s %[5]d
sentinel down-after-milliseconds %[3]s %[6]d
sentinel failover-timeout %[3]s %[7]d
sentinel parallel-syncs %[3]s 4
`, host(at), port(at), masterName, master, sentinels/2+1, silence, 4*silence)
		} else {
			settings += fmt.Sprintf(`replica-announce-ip %s
replica-announce-port %s
save ""
appendonly yes
repl-diskless-sync-delay 0
repl-ping-replica-period 1
repl-timeout %d
min-replicas-to-write %d
min-replicas-max-lag %d
`, host(at), port(at), 5*seconds, s.needed, seconds) + s.set.Lines(" ")
			if at != first {
				settings += "replicaof " + master + "\n"
			}
		}
		if err := n.Install(ctx, map[string]string{"redis.conf": settings}, own); err != nil {
			return err
		}
	}
	return nil
}

func host(address string) string { h, _, _ := net.SplitHostPort(address); return h }
func port(address string) string { _, p, _ := net.SplitHostPort(address); return p }

// awaitAll waits until all replicas follow the master, and all Sentinels know each other and
// the replicas. It makes Sentinels check more often than the default 10 s, if their version
// can.
func (c *cluster) awaitAll(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, launch.Timeout)
	defer cancel()
	err := systems.Await(ctx, c, "all replicas to follow the master, and Sentinels to know them", func() error {
		if err := c.allFollow(ctx, c.names[0]); err != nil {
			return err
		}
		for _, s := range c.sentinels {
			known, err := c.info(ctx, s, "sentinel", "master0")
			if want := fmt.Sprintf("slaves=%d,sentinels=%d", len(c.names)-1, len(c.sentinels)); err != nil || !strings.Contains(known, want) {
				return errors.Join(err, fmt.Errorf("a Sentinel knows %s, not %s", known, want))
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, s := range c.sentinels {
		_, _ = c.ask(ctx, s, "SENTINEL", "DEBUG", "info-period", "500", "publish-period", "250", "ask-period", "250")
	}
	return c.learnVersion(ctx, c.names[0])
}

// learnVersion asks a node for its version, unless one was asked before.
func (c *cluster) learnVersion(ctx context.Context, node string) (err error) {
	c.askVersion.Do(func() { err = c.noteVersion(ctx, c.Group.ClientAddr(node), c.Servers.Versions) })
	return err
}

// allFollow returns an error unless all servers but the master are connected to it.
func (d *directory) allFollow(ctx context.Context, master string) error {
	for _, name := range d.names {
		if name == master {
			continue
		}
		if up, err := d.info(ctx, d.address(name), "replication", "master_link_status"); err != nil || up != "up" {
			return errors.Join(err, fmt.Errorf("%s: the link to its master is %q", name, up))
		}
	}
	return nil
}

// noteVersion adds a server's version to versions. Valkey also names the Redis that it replaces.
func (d *directory) noteVersion(ctx context.Context, address string, versions map[string]string) (err error) {
	if versions["redis"], err = d.info(ctx, address, "server", "redis_version"); err != nil {
		return err
	}
	if version, err := d.info(ctx, address, "server", "valkey_version"); err == nil {
		versions["valkey"] = version
	}
	return nil
}

// Start restarts a killed server on its data and returns once it serves.
func (c *cluster) Start(ctx context.Context, node string) error {
	return restart.Procedure{Start: c.Servers.Start, Died: c.Died, Serves: c.serves}.Run(ctx, node)
}

func (c *cluster) serves(ctx context.Context, node string) error {
	if _, err := c.ask(ctx, c.Group.ClientAddr(node), "PING"); err != nil {
		return err
	}
	return c.learnVersion(ctx, node)
}

// Nodes lists the servers, Dependencies the Sentinels.
func (c *cluster) Nodes() []string        { return append([]string(nil), c.names...) }
func (c *cluster) Dependencies() []string { return c.watchers }

// Versions returns the versions of what the servers run from.
func (c *cluster) Versions() map[string]string { return c.Servers.Versions }

// foreign are servers that somebody else runs.
type foreign struct {
	systems.Foreign
	*directory
	versions map[string]string
}

func (s *System) connect(ctx context.Context) (systems.Running, error) {
	access, err := s.access.Credentials()
	if err != nil {
		return nil, err
	}
	f := &foreign{directory: &directory{wait: s.wait, access: access}}
	if err := f.find(ctx, s.foreign); err != nil {
		return nil, err
	}
	f.names, f.address = f.Foreign, f.ClientAddr
	if s.wait >= len(f.names) {
		return nil, fmt.Errorf("--wait %d: expected 0 to %d, the number of replicas", s.wait, len(f.names)-1)
	}
	return f, systems.OnAny(ctx, f.names, func(ctx context.Context, name string) error {
		f.versions = map[string]string{}
		return f.noteVersion(ctx, name, f.versions)
	})
}

// find finds the servers behind addresses, at least one of which has to answer. The others are
// servers too, unless a Sentinel names these.
func (f *foreign) find(ctx context.Context, addresses []string) error {
	var failed error
	named := false
	for _, address := range addresses {
		servers, err := f.servers(ctx, address)
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", address, err))
			continue
		}
		named = named || !slices.Equal(servers, []string{address})
		for _, name := range servers {
			f.Foreign = xslices.AppendNew(f.Foreign, name)
		}
	}
	if len(f.Foreign) == 0 {
		return failed
	}
	if !named {
		f.Foreign = addresses
	}
	return nil
}

// servers returns the servers behind an address of --addr: those that a Sentinel there watches, or
// the one server there.
func (f *foreign) servers(ctx context.Context, address string) ([]string, error) {
	watches := func(d *directory) (bool, error) {
		role, err := redis.Values(d.ask(ctx, address, "ROLE"))
		return err == nil && len(role) > 0 && fmt.Sprintf("%s", role[0]) == "sentinel", err
	}
	sentinel := f.directory
	is, err := watches(sentinel)
	if refused := redis.Error(""); errors.As(err, &refused) { // Sentinels have users of their own, or none
		sentinel = f.withoutLogin()
		is, _ = watches(sentinel)
	}
	if !is {
		return []string{address}, err
	}
	masters, err := sentinel.listInstances(ctx, address, "MASTERS")
	if err == nil && len(masters) != 1 {
		err = &systems.DeniedError{Err: fmt.Errorf("this Sentinel watches %d masters", len(masters)), Advice: "use the addresses of one of them and of its replicas in --addr"}
	}
	if err != nil {
		return nil, err
	}
	replicas, err := sentinel.listInstances(ctx, address, "REPLICAS", masters[0].fields["name"])
	servers := []string{masters[0].address}
	for _, r := range replicas {
		servers = append(servers, r.address)
	}
	return servers, err
}

// Versions returns the version that the first server reports.
func (f *foreign) Versions() map[string]string { return f.versions }

// Log returns what was written in the latest run.
func (d *directory) Log(string) (*histories.Log, error) { return d.log, d.logErr }

// Log returns the same for servers that this program launched.
func (c *cluster) Log(run string) (*histories.Log, error) { return c.directory.Log(run) }
