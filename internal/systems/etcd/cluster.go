package etcd

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/restart"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
)

// cluster is a running cluster.
type cluster struct {
	systems.Hosts
	access   *systems.Credentials // nil for members that we started
	versions map[string]string
	tokens   sync.Map // of Claim, by node: each login costs a member a slow hash
	// What was written in the latest run on a cluster that we started.
	log    *histories.Log
	logErr error
	// What is needed to change such a cluster.
	servers    *places.Servers
	peers      map[string]string // the host:port at which the others reach each member
	upgrade    places.Command
	compact    bool // by the clients of the workload log
	askVersion sync.Once
}

// Each member listens for clients and for the other members.
const (
	clientPort = iota
	peerPort
)

// connect returns a cluster that somebody else runs, if one of its members answers.
func connect(ctx context.Context, addresses []string, access *systems.Credentials) (systems.Running, error) {
	c := &cluster{Hosts: systems.Foreign(addresses), access: access}
	return c, systems.AwaitAny(ctx, addresses, c.answers)
}

func (s *System) launch(ctx context.Context, p systems.Place, dir string, needs systems.Needs) (c *cluster, err error) {
	layout := places.Layout{
		Dir: dir, Names: launch.Names("e", s.members), Ports: []int{2379, 2380}, Log: runfolder.ServerLog,
		OneAddress: true, Needs: needs,
	}
	var peers map[string]string
	err = places.Launch(ctx, p, s.program, layout, func(g *places.Group, command places.Command) (err error) {
		if peers, err = g.Addresses(peerPort); err != nil {
			return err
		}
		return s.install(ctx, g, peers, command)
	}, func(servers *places.Servers) (err error) {
		c = &cluster{Hosts: servers, versions: servers.Versions, servers: servers, peers: peers, compact: s.compact}
		if s.upgradeTo != "" {
			if c.upgrade, err = servers.Command(ctx, s.upgradeProgram()); err != nil {
				return err
			}
		}
		if needs.Stopped {
			return nil
		}
		return c.awaitAll(ctx)
	})
	return c, err
}

func (s *System) install(ctx context.Context, g *places.Group, reached map[string]string, command places.Command) error {
	peers := xslices.ConvertAll(g.Nodes(), func(name string) string { return name + "=http://" + reached[name] })
	for _, name := range g.Nodes() {
		n := g.Members[name]
		own := command
		own.Args = []string{
			"--name=" + name, "--data-dir=" + n.Home + "/data",
			"--listen-client-urls=http://" + n.Listen(clientPort), "--advertise-client-urls=http://" + n.Inside(clientPort),
			"--listen-peer-urls=http://" + n.Listen(peerPort), "--initial-advertise-peer-urls=http://" + reached[name],
			"--initial-cluster=" + strings.Join(peers, ","),
			"--heartbeat-interval=" + strconv.FormatInt((s.election/10).Milliseconds(), 10),
			"--election-timeout=" + strconv.FormatInt(s.election.Milliseconds(), 10),
		}
		for key, value := range s.set.All() {
			own.Args = append(own.Args, "--"+key+"="+value)
		}
		if err := n.Install(ctx, nil, own); err != nil {
			return err
		}
	}
	return nil
}

// awaitAll waits until all members serve and agree on a leader.
func (c *cluster) awaitAll(ctx context.Context) error {
	return launch.Await(ctx, c.Hosts, "all members to serve", func(ctx context.Context) error {
		return launch.All(ctx, c.Nodes(), c.serves)
	})
}

// answerTimeout limits how long a member may take to show that it runs.
const answerTimeout = 2 * time.Second

// answers asks a member for its version.
func (c *cluster) answers(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	m := newMember(name, c.ClientAddr(name), c.access)
	defer m.close()
	if _, err := m.revision(ctx); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	c.askVersion.Do(func() {
		if c.versions == nil {
			c.versions = map[string]string{}
		}
		c.versions["etcd"] = m.version(ctx)
	})
	return nil
}

// serveTimeout limits a request that needs a leader. A busy member that takes longer for each would
// never count as restarted.
const serveTimeout = 5 * time.Second

// serves sends a member a request that needs a leader.
func (c *cluster) serves(ctx context.Context, name string) error {
	if err := c.answers(ctx, name); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, serveTimeout)
	defer cancel()
	m := newMember(name, c.ClientAddr(name), c.access)
	defer m.close()
	if err := m.call(ctx, "kv/range", rangeRequest{Key: []byte("stalemate-")}, &rangeResponse{}); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// Leader names the member that says that it leads, or the one of the highest term if
// several do: a leader that is cut off does not notice for a while that it was replaced.
func (c *cluster) Leader(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return new(roles.Claimants).AskAll(ctx, c.Nodes(), c.Claim)
}

// Start restarts a killed member on its data and returns once it serves.
func (c *cluster) Start(ctx context.Context, node string) error {
	return restart.Procedure{Start: c.Hosts.Start, Died: c.Died, Serves: c.serves}.Run(ctx, node)
}

// Versions returns the versions of what the cluster runs from.
func (c *cluster) Versions() map[string]string { return c.versions }

// Registers returns the keys of a run.
func (c *cluster) Registers(run, _ string) systems.Registers {
	r := c.registers(run)
	if c.access == nil {
		r.keep = func(log *histories.Log, err error) { c.log, c.logErr = log, err }
	}
	return r
}

func (c *cluster) registers(run string) *registers {
	r := &registers{names: c.Nodes(), address: c.ClientAddr, access: c.access, prefix: "stalemate-" + run + "/"}
	if c.access != nil {
		r.space = &quotaGuard{left: blindWrites}
	}
	return r
}

// DataOf implements systems.ClusterAbilities.DataOf.
func (c *cluster) DataOf(run string) string {
	return "the keys with the prefix " + c.registers(run).prefix
}

// RemoveData implements systems.ClusterAbilities.RemoveData.
func (c *cluster) RemoveData(ctx context.Context, run string) (bool, error) {
	return c.registers(run).remove(ctx)
}

// Log returns what the members reported at the end of the run.
func (c *cluster) Log(string) (*histories.Log, error) { return c.log, c.logErr }

// ServerGroup returns the members that Start has started, so that the nodes of another system can depend on them.
func (c *cluster) ServerGroup() *places.Group { return c.servers.Group }
