package redis

import (
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/packages"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// System is Redis with its settings.
type System struct {
	servers  int // the master and its replicas
	wait     int // number of replicas that must have a write before it is acknowledged
	needed   int // number of replicas that a master needs to accept writes
	silence  time.Duration
	program  places.Program
	foreign  []string // addresses of servers that somebody else runs
	access   systems.Access
	set      systems.Overrides
	timeouts failoverTimeouts // of Sentinels in containers of the user, once they have told them
}

var _ systems.System = (*System)(nil)

// NewSystem returns a master with two replicas and Redis' default settings for data
// loss.
func NewSystem() *System {
	return &System{
		servers: 3, silence: time.Second, access: systems.Access{PasswordIn: "REDISCLI_AUTH"},
		program: places.Program{Software: Software, Setting: "image", Images: [2]string{LocalImage, OfficialImage}},
	}
}

// Software is what servers and Sentinels run from when they are processes.
var Software = packages.Software{
	Name: "redis", Title: "Redis",
	Packages:  map[string]string{"apt-get": "redis-server", "dnf": "redis", "apk": "redis", "brew": "redis"},
	Otherwise: "put redis-server into PATH; redis.io has it",
	Program:   "redis-server",
	Version:   regexp.MustCompile(`(?i)server v=(\S+)`),
}

// OfficialImage is what containers run from, unless make images has built LocalImage.
const (
	OfficialImage = "redis:7"
	LocalImage    = "stalemate-redis"
)

// The read paths.
const (
	pathMaster  = "master"
	pathReplica = "replica"
	pathAny     = "any"
)

// paths says what each way to read has to keep. Redis promises little: its documentation calls
// a cluster with Sentinels eventually consistent. These promises are what users of each way
// expect.
var paths = []systems.Path{
	{Name: pathMaster, Promise: "linearizable", Text: "the master, even a replaced one (assumed)", Advice: known.Redis.StaleLeaderFix},
	{Name: pathReplica, Promise: "ordered-lag", Text: "one replica (assumed)", Advice: adviceForReplica},
	{Name: pathAny, Promise: "ordered-lag", Text: "all servers in turn (assumed)", Advice: adviceForReplica},
}

const (
	adviceForReplica = "Redis does not guarantee that replicas only lag, although many users expect that. " +
		"A replica shows the writes of its master, even if they are lost later. Read related data from one " +
		"server."
)

// Describe returns the system's description.
func (s *System) Describe() systems.Description {
	return systems.Description{
		Name:  "redis",
		About: "Run Redis with replicas and Sentinels and look for lost writes",
		Long: `Run Redis with replicas and Sentinels and look for lost writes.

By default, a master, two replicas and three Sentinels run as processes on this
machine. "stalemate doctor --get redis" downloads Redis, and does not need root.

The Sentinels promote a replica when they cannot reach the master. Clients that
still reach the old master keep using it until it is demoted.`,
		Example: `  # Test which writes are lost when the master is partitioned from the others.
  stalemate run redis

  # The same, but clients wait for a replica after each write.
  stalemate run redis --wait 1

  # Test existing servers, without faults. REDISCLI_AUTH contains the password.
  stalemate run redis --on connect --addr redis1:6379,redis2:6379

  # The same with TLS and a user.
  stalemate run redis --on connect --addr redis1:6379 --tls-ca ca.pem --user alice`,
		Places:     []systems.Place{systems.Processes, systems.Containers, systems.Connected},
		Workloads:  []systems.Workload{{Name: "register", Model: "versioned-register", Paths: paths, LeaderOnly: histories.LeaderOnly{Writes: true}}},
		Choices:    []systems.Choice{systems.OneOf("keys", "3", "20", "100")},
		Failover:   deposedLeader,
		Guarantees: lexicon.OfReplication(),
		Usual: systems.Usual{
			Clients: 1, Timeout: time.Second, Load: 30 * time.Second, Settle: 30 * time.Second, Faults: systems.DefaultFaults, AnySeed: true,
			FaultFor: 5 * s.silence, Healthy: 5 * s.silence,
			Session: s.timeouts.silence, Takeover: s.timeouts.takeover,
		},
	}
}

// Settings lists what can be set.
func (s *System) Settings() []systems.Setting {
	ours := []systems.Place{systems.Processes, systems.Containers}
	return append([]systems.Setting{
		{Name: "size", Group: systems.GroupCluster, Usual: true, To: &s.servers, Usage: "number of servers, including the master: 2 to 5", Places: ours},
		{Name: "wait", Group: systems.GroupLoad, To: &s.wait, Usage: "number of replicas that must have a write before its client considers it done (WAIT); 0 for none"},
		{Name: "min-replicas-to-write", Group: systems.GroupCluster, To: &s.needed, Usage: "number of replicas that must be connected for the master to accept writes; 0 for none", Places: ours},
		launch.ProgramSetting(&s.program),
		launch.ImageSetting(&s.program, "servers"),
		{Name: "addr", Group: systems.GroupConnection, Usual: true, To: &s.foreign, Usage: "addresses of the master and its replicas, or of their Sentinels, host:port,…", Places: []systems.Place{systems.Connected}},
		s.set.Setting("a directive of redis.conf, such as appendfsync=always"),
	}, s.access.Settings()...)
}

// Bear sets after how much silence Sentinels consider the master dead.
func (s *System) Bear(silence time.Duration) { s.silence = silence }

// Check returns what is wrong with the settings.
func (s *System) Check(p systems.Place) error {
	replicas := s.servers - 1
	if p == systems.Connected {
		if err := errors.Join(systems.Foreign(s.foreign).Check(), s.access.Check()); err != nil {
			return err
		}
		replicas = math.MaxInt // connect finds them
	}
	switch {
	case p != systems.Connected && (replicas < 1 || replicas > 4):
		return fmt.Errorf("--size %d: expected 2 to 5, a master with 1 to 4 replicas", s.servers)
	case s.wait < 0 || s.wait > replicas:
		return fmt.Errorf("--wait %d: expected 0 to %d, the number of replicas", s.wait, replicas)
	case s.needed < 0 || s.needed > replicas:
		return fmt.Errorf("--min-replicas-to-write %d: expected 0 to %d, the number of replicas", s.needed, replicas)
	}
	return s.set.Check(map[string]string{"min-replicas-to-write": "min-replicas-to-write"},
		"port", "bind", "dir", "logfile", "daemonize", "replicaof", "slaveof", "replica-announce-*")
}

// Find looks for redis-server, or for a Docker engine.
func (s *System) Find(ctx context.Context, p systems.Place, _ systems.Hardware) error {
	return places.Find(ctx, p, s.program)
}

// Shape returns the shape of the cluster: the servers depend on the Sentinels.
func (s *System) Shape(p systems.Place) systems.Shape {
	if p == systems.Connected {
		return systems.Shape{Nodes: len(s.foreign), Foreign: true}
	}
	return systems.Shape{Nodes: s.servers, Servers: sentinels, Links: places.LinkFaults(p, true)}
}

// Start starts the servers, or connects to existing ones.
func (s *System) Start(ctx context.Context, p systems.Place, dir string, needs systems.Needs) (systems.Running, error) {
	if p == systems.Connected {
		return s.connect(ctx)
	}
	c, err := s.launch(ctx, p, dir, needs)
	if err != nil {
		return nil, err
	}
	return c, nil
}
