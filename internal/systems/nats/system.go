package nats

import (
	"context"
	"errors"
	"fmt"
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

// System is NATS with its settings.
type System struct {
	servers int
	direct  string // on or off
	program places.Program
	foreign []string // addresses of servers that somebody else runs
	access  systems.Access
	set     systems.Overrides
	creds   string // a file
}

var _ systems.System = (*System)(nil)

// NewSystem returns three servers, and a bucket with NATS's default settings.
func NewSystem() *System {
	return &System{
		servers: 3, direct: "on", access: systems.Access{UserIn: "NATS_USER", PasswordIn: "NATS_PASSWORD"},
		program: places.Program{Software: Software, Setting: "image", Images: [2]string{LocalImage, OfficialImage}},
	}
}

// Software is what servers run from when they are processes.
var Software = packages.Software{
	Name: "nats", Title: "NATS",
	Packages:  map[string]string{"apt-get": "nats-server", "apk": "nats-server", "brew": "nats-server"},
	Otherwise: "put nats-server into PATH; github.com/nats-io/nats-server/releases has it",
	Program:   "nats-server",
	Version:   regexp.MustCompile(`nats-server: v(\S+)`),
}

// OfficialImage is what containers run from, unless make images has built LocalImage.
const (
	OfficialImage = "nats:2"
	LocalImage    = "stalemate-nats"
)

// The read paths.
const (
	pathGet    = "get"
	pathLeader = "leader"
	pathWatch  = "watch"
)

// paths describes the promise of each way to read.
var paths = []systems.Path{
	{Name: pathGet, Promise: "monotonic-reads", Text: "the default: any copy answers", Advice: adviceForGet, AdviceNeeds: map[string]string{"direct-reads": "on"}},
	{Name: pathLeader, Promise: "linearizable", Text: "the leader of the bucket's stream answers (assumed)", Advice: known.NATS.StaleLeaderFix},
	{Name: pathWatch, Promise: "ordered-lag", Text: "a cache in the client, updated by a watch", Cached: true},
}

const (
	adviceForGet = "Each read may go to a different replica, which may be further behind. Turn off direct reads in the " +
		"settings of the bucket's stream (--direct-reads off), or remember the highest revision and refuse " +
		"older ones."
)

// Describe returns the system's description.
func (s *System) Describe() systems.Description {
	return systems.Description{
		Name:  "nats",
		About: "Run NATS with a replicated bucket and compare its read paths",
		Long: `Run NATS with a replicated bucket and compare its read paths.

By default, three servers with JetStream run as processes on this machine.
"stalemate doctor --get nats" downloads NATS, and does not need root.

A leader election takes 4 to 9 s, and cannot be configured. So faults last
longer than in other systems.`,
		Example: `  # Test whether reads go backwards without faults.
  stalemate run nats --faults none

  # Test what a leader answers while it is partitioned from the others.
  stalemate run nats

  # Test existing servers, without faults. Log in with NATS_USER and NATS_PASSWORD.
  stalemate run nats --on connect --addr nats1:4222,nats2:4222,nats3:4222

  # The same with TLS and a credentials file.
  stalemate run nats --on connect --addr nats1:4222 --tls-ca ca.pem --creds alice.creds`,
		Places:    []systems.Place{systems.Processes, systems.Containers, systems.Connected},
		Workloads: []systems.Workload{{Name: "register", Model: "cas-register", Paths: paths, LeaderOnly: histories.LeaderOnly{Paths: []string{pathLeader}}}},
		Choices: []systems.Choice{
			systems.OneOf("size", "3", "5"),
			systems.OneOf("keys", "3", "20", "100"),
		},
		Failover: deposedLeader,
		// A fresh answer through an old leader may be its successor's, and does not show that it has given up.
		Guarantees: []string{lexicon.ReturnsFollowing, lexicon.Isolation, lexicon.RightfulWrites},
		Usual: systems.Usual{
			Clients: 1, Timeout: 2 * time.Second, Load: 45 * time.Second, Settle: time.Minute, Faults: systems.DefaultFaults, AnySeed: true,
			FaultFor: 14 * time.Second, Healthy: 10 * time.Second,
		},
	}
}

// Settings lists what can be set.
func (s *System) Settings() []systems.Setting {
	ours := []systems.Place{systems.Processes, systems.Containers}
	return append([]systems.Setting{
		{Name: "size", Group: systems.GroupCluster, Usual: true, To: &s.servers, Usage: "number of servers, each with a replica: 1, 3 or 5", Places: ours},
		{Name: "direct-reads", Group: systems.GroupLoad, To: &s.direct, Of: []string{"on", "off"}, Usage: "who answers default reads: any replica (on) or only the leader (off)"},
		launch.ProgramSetting(&s.program),
		launch.ImageSetting(&s.program, "servers"),
		{Name: "addr", Group: systems.GroupConnection, Usual: true, To: &s.foreign, Usage: "client addresses of the servers, host:port,…", Places: []systems.Place{systems.Connected}},
		{Name: "creds", Group: systems.GroupConnection, To: &s.creds, Usage: "credentials `file` of the user, with a JWT and its key (default: the file in NATS_CREDS)", Places: []systems.Place{systems.Connected}},
		s.set.Setting("an option of the server's configuration, such as jetstream.sync_interval=always"),
	}, s.access.Settings()...)
}

// Bear does nothing: the servers' timeouts cannot be set.
func (s *System) Bear(time.Duration) {}

// Check returns what is wrong with the settings.
func (s *System) Check(p systems.Place) error {
	switch {
	case p == systems.Connected:
		return errors.Join(systems.Foreign(s.foreign).Check(), s.access.Check())
	case s.servers != 1 && s.servers != 3 && s.servers != 5:
		return fmt.Errorf("--size %d: expected 1, 3 or 5", s.servers)
	}
	return s.set.Check(nil, "server_name", "listen", "host", "port", "jetstream", "jetstream.store_dir", "cluster", "cluster.listen", "cluster.advertise", "cluster.routes")
}

// Find looks for nats-server, or for a Docker engine.
func (s *System) Find(ctx context.Context, p systems.Place, _ systems.Hardware) error {
	return places.Find(ctx, p, s.program)
}

// Shape returns the shape of the cluster.
func (s *System) Shape(p systems.Place) systems.Shape {
	if p == systems.Connected {
		return systems.Shape{Nodes: len(s.foreign), Foreign: true}
	}
	return systems.Shape{Nodes: s.servers, Links: places.LinkFaults(p, true)}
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
