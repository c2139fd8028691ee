package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// System is an ensemble of ZooKeeper servers as a system under test.
type System struct {
	Options
	// Image is the image for servers in containers, as in LaunchIn.
	Image string
	// Addresses are the addresses of an ensemble that somebody else runs, and Access how clients
	// reach them. As in ZooKeeper's connection strings, the last address may end with the path
	// below which clients work.
	Addresses []string
	Access    systems.Access

	release   string // as in resolveReleaseHome; it takes precedence over Home
	upgradeTo string // a release or an image

	timeouts timeouts // of servers in containers of the user, once they have told them
}

var _ systems.System = (*System)(nil)

// NewSystem returns a System with the defaults of Options.
func NewSystem() *System {
	return &System{
		Options: Options{Servers: DefaultServers, TickTime: DefaultTickTime, SyncLimit: DefaultSyncLimit},
		Access:  systems.Access{PasswordIn: "ZOOKEEPER_PASSWORD"},
	}
}

// Describe returns the system's description. Faults last longer than the servers
// tolerate each other's silence. A paused leader acts within a tick of waking up, so
// the ensemble is left alone for that long.
func (s *System) Describe() systems.Description {
	return systems.Description{
		Name:  "zookeeper",
		About: "Run a real ZooKeeper ensemble and look for stale reads",
		Long: `Run a real ZooKeeper ensemble and look for stale reads.

By default, three servers run as processes on this machine.
"stalemate doctor --get java,zookeeper" downloads both, and does not need root.`,
		Example: `  # Test whether a sync before each read is enough when the leader is paused.
  stalemate run zookeeper --read sync --faults pause-leader --time 30s

  # Compare all read paths under two kinds of faults, with a short tick time.
  stalemate run zookeeper --read all --faults isolate-leader,slow-link --tick-time 1s

  # Test ZooKeeper's own guarantee, across keys and reconnections.
  stalemate run zookeeper --require sequential --faults kill-leader,pause-leader

  # Test ephemeral nodes, watches and leader election.
  stalemate run zookeeper --workload coordination --faults kill,isolate-leader

  # Run each server in a container, on a separate network for this run.
  stalemate run zookeeper --on docker --faults kill,pause,isolate-leader

  # Partition the leader of the ensemble in your Compose file.
  stalemate run zookeeper --compose docker-compose.yml

  # Test an existing ensemble, without faults.
  stalemate run zookeeper --on connect --addr zk1:2181,zk2:2181,zk3:2181

  # The same with TLS and a user, below the path /test.
  stalemate run zookeeper --on connect --addr zk1:2281/test --tls-ca ca.pem --user alice

  # Repeat a run with the same operations, keys, fault times and targets.
  stalemate run zookeeper --faults kill-leader --seed 42`,
		Places:    []systems.Place{systems.Processes, systems.Containers, systems.Connected},
		Workloads: []systems.Workload{{Name: "register", Model: "versioned-register", Paths: Paths()}, coordinationWorkload()},
		Choices: []systems.Choice{
			systems.OneOf("workload", "", "", "coordination"),
			systems.OneOf("size", "3", "5"),
			systems.OneOf("tick-time", "250ms", "500ms"),
			systems.OneOf("sync-limit", "2"),
			systems.OneOf("rate", "100", "200"),
			systems.OneOf("keys", "10", "30", "100"),
			systems.OneOf("op-timeout", "2s"),
			systems.OneOf("set", "", "snapCount=100"),
			systems.OneOf("set", "", "", "", "commitLogCount=20", "forceSnapshotSync=true"),
		},
		Failover:   deposedLeader,
		Guarantees: append(lexicon.OfConsensus(), lexicon.HeldRequest), // a leader closes its connections when it gives up
		Usual: systems.Usual{
			Clients: 1, Load: 30 * time.Second, Settle: 30 * time.Second, Faults: systems.DefaultFaults, AnySeed: true,
			FaultFor: time.Duration(s.SyncLimit)*s.TickTime + time.Second, Healthy: s.TickTime + 500*time.Millisecond,
			Session: s.timeouts.syncTimeout(), Takeover: s.timeouts.takeoverTime(),
		},
	}
}

// Settings lists what can be set.
func (s *System) Settings() []systems.Setting {
	ours := []systems.Place{systems.Processes, systems.Containers}
	image := ImageSetting(&s.Image)
	image.Name = "image" // these servers are the nodes under test
	image.Usual = true
	return append([]systems.Setting{
		{Name: "zookeeper", Group: systems.GroupCluster, To: &s.release, Usage: "`release` to run: its folder, or a version such as 3.9.4 for Maven to download (default: ZOOKEEPER_HOME, else the one that doctor shows)", Places: ours[:1], Instead: "image"},
		image,
		{Name: "addr", Group: systems.GroupConnection, Usual: true, To: &s.Addresses, Usage: "client addresses of the servers, host:port,…[/path]", Places: []systems.Place{systems.Connected}},
		{Name: "size", Group: systems.GroupCluster, Usual: true, To: &s.Servers, Usage: "number of servers: 1, 3 or 5", Places: ours},
		{Name: "tick-time", Group: systems.GroupCluster, To: &s.TickTime, Usage: "ZooKeeper's tickTime, the unit of its timeouts", Places: ours},
		{Name: "sync-limit", Group: systems.GroupCluster, To: &s.SyncLimit, Usage: "ZooKeeper's syncLimit: how many ticks a follower waits for a silent leader", Places: ours},
		systems.UpgradeSetting(&s.upgradeTo, "a version or folder as in --zookeeper"),
		s.Set.Setting("a key of zoo.cfg, such as snapCount=100"),
	}, s.Access.Settings()...)
}

// ImageSetting returns the setting for the image of ZooKeeper servers in containers,
// for every system that has such servers.
func ImageSetting(to *string) systems.Setting {
	return systems.Setting{
		Name: "zookeeper-image", Group: systems.GroupCluster, To: to, Places: []systems.Place{systems.Containers},
		Usage: "container image of ZooKeeper, with --on docker (default: " + LocalImage + " if the engine has it, else " + OfficialImage + ")",
	}
}

// Bear sets a tick so short that the servers tolerate each other's silence for two
// thirds of silence, and react at its end.
func (s *System) Bear(silence time.Duration) { s.TickTime, s.SyncLimit = silence/3, 2 }

// Check returns what is wrong with the settings.
func (s *System) Check(p systems.Place) error {
	if p != systems.Connected {
		o := s.Options
		o.Dir = "."
		_, err := o.withDefaults()
		return err
	}
	addresses, path := s.addresses()
	if path != "" && !strings.HasPrefix(path, "/") || strings.HasSuffix(path, "/") {
		return fmt.Errorf("--addr …%s: expected a path such as /test after the last address", path)
	}
	return errors.Join(addresses.Check(), s.Access.Check())
}

// addresses splits the path from the last address.
func (s *System) addresses() (all systems.Foreign, path string) {
	all = slices.Clone(s.Addresses)
	if last := len(all) - 1; last >= 0 {
		if i := strings.Index(all[last], "/"); i >= 0 {
			all[last], path = all[last][:i], all[last][i:]
		}
	}
	return all, path
}

// Find looks for Java and ZooKeeper's jars, or for a Docker engine.
func (s *System) Find(ctx context.Context, p systems.Place, _ systems.Hardware) error {
	switch p {
	case systems.Processes:
		_, err := s.findRelease(ctx, s.release)
		if err == nil && s.upgradeTo != "" {
			_, err = s.findRelease(ctx, s.upgradeTo)
		}
		return err
	case systems.Containers:
		return docker.Find(ctx)
	}
	return nil
}

// Shape returns the shape of the ensemble.
func (s *System) Shape(p systems.Place) systems.Shape {
	shape := systems.Shape{Nodes: s.Servers, Links: places.LinkFaults(p, false), Reconfigurable: s.isReconfigurable(), Upgradable: s.upgradeTo != ""}
	if shape.Reconfigurable && p == systems.Processes {
		shape.Links, shape.WhyUnbreakable = systems.Unbreakable, "with reconfigEnabled, servers tell each other their addresses and bypass the proxies; use --on docker"
	}
	return shape
}

// Start launches an ensemble, or connects to one.
func (s *System) Start(ctx context.Context, p systems.Place, dir string, needs systems.Needs) (systems.Running, error) {
	o := s.Options
	o.Dir, o.underTest = dir, true
	o.Needs = needs
	switch p {
	case systems.Connected:
		r, err := s.connect(ctx)
		if err != nil {
			return nil, err
		}
		return r, nil
	case systems.Containers:
		c, err := LaunchContained(ctx, o, s.Image)
		if err != nil {
			return nil, err
		}
		return s.newRunning(ctx, c.Ensemble, map[string]string{"docker": c.Engine(), "image": c.Image()})
	}
	if s.release != "" {
		var err error
		if o.Home, err = resolveReleaseHome(ctx, s.release, s.Java); err != nil {
			return nil, err
		}
	}
	e, err := Launch(ctx, o)
	if err != nil {
		return nil, err
	}
	return s.newRunning(ctx, e, nil)
}

func (s *System) credentials() (*systems.Credentials, error) {
	access, err := s.Access.Credentials()
	if err == nil && access.User != "" && access.Password == "" {
		return nil, fmt.Errorf("--user %s needs a password: set %s or --password-file", access.User, s.Access.PasswordIn)
	}
	return access, err
}

func (s *System) connect(ctx context.Context) (*running, error) {
	addresses, path := s.addresses()
	access, err := s.credentials()
	if err != nil {
		return nil, err
	}
	r, err := Connect(ctx, addresses, access)
	if err != nil {
		return nil, err
	}
	quietLeader := r.leaveOutQuietLeader(ctx)
	chosen, err := awaitLogin(ctx, access, r.Nodes())
	if err != nil {
		return nil, cmp.Or(r.refusalOfReadOnly(ctx), err)
	}
	return &running{ensemble: r, access: chosen, path: path, quietLeader: quietLeader}, nil
}

// ensemble has the methods that all ensembles share, whoever runs them.
type ensemble interface {
	systems.Hosts
	Leader(ctx context.Context) (string, error)
	Claim(ctx context.Context, node string) (epoch int64, leads bool, err error)
	Version() string
}

// running is an ensemble with what is only known of servers that we started: where
// their data are, and what else they run from.
type running struct {
	ensemble
	dataDirs func() []string
	from     map[string]string
	// The ensemble, and a copy that has the commands of the version to upgrade to.
	ours, upgraded *Ensemble
	// For servers that somebody else runs.
	access login
	path   string
	// quietLeader is the address of a leader that serves no clients, and so is no node.
	quietLeader string
}

// Warnings names a leader that was left out.
func (r *running) Warnings() []string {
	if r.quietLeader == "" {
		return nil
	}
	return []string{fourletter.DescribeQuietLeader(r.quietLeader)}
}

func (r *running) Versions() map[string]string {
	versions := map[string]string{}
	if v := r.Version(); v != "" {
		versions["zookeeper"] = v
	}
	maps.Copy(versions, r.from)
	return versions
}

func (r *running) Registers(run, _ string) systems.Registers { return r.registers(run) }

func (r *running) registers(run string) *Registers {
	var servers []Server
	for _, node := range r.Nodes() {
		servers = append(servers, Server{Name: node, Address: r.ClientAddr(node)})
	}
	registers := NewRegisters(servers, run, DefaultSession)
	if r.access.Credentials != nil {
		registers.use(r.access, r.path)
	}
	return registers
}

func (r *running) Log(run string) (*histories.Log, error) {
	if r.dataDirs == nil {
		return nil, nil
	}
	return Log(r.dataDirs(), NewRegisters(nil, run, 0).Root())
}

// The read paths.
const (
	PathGet   = "get"
	PathSync  = "sync"
	PathWrite = "write"
	PathCheck = "check"
	PathWatch = "watch"
)

// paths describes each way to read and its promise. A sync is not a quorum operation
// (ZOOKEEPER-1675, ZOOKEEPER-3522), so its promise is what users expect of it and not
// what the documentation guarantees.
//
// A watch-fed cache moves forward through the order of one register. It promises no
// order across several: each is read again when its own watch fires, so two caches
// may see two changes in opposite orders.
var paths = []systems.Path{
	{Name: PathGet, Promise: "ordered-lag", Text: "the server answers from its own memory"},
	{Name: PathSync, Promise: "linearizable", KnownStale: true, Text: "a sync, then a get (assumed)", Advice: known.ZooKeeper.StaleLeaderFix},
	{Name: PathWrite, Promise: "linearizable", Writes: true, Text: "a write to another znode, then a get"},
	{Name: PathCheck, Promise: "linearizable", Writes: true, Text: "a multi with a version check, then a get (assumed)"},
	{Name: PathWatch, Promise: "ordered-lag", Across: "monotonic-reads", Text: "a cache in the client, updated by watches", Cached: true},
}

// Paths returns the ways to read from ZooKeeper, each with its promise.
func Paths() []systems.Path { return append([]systems.Path(nil), paths...) }
