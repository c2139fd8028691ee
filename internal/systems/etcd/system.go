package etcd

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/packages"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// System is a cluster of etcd members with its settings.
type System struct {
	members  int
	election time.Duration
	program  places.Program
	foreign  []string // addresses of a cluster that somebody else runs
	access   systems.Access
	set      systems.Overrides
	compact  bool

	upgradeTo string // a program or an image

	takeover time.Duration // of members in containers of the user, once they have told it
}

var _ systems.System = (*System)(nil)

// NewSystem returns a cluster with etcd's own timeouts.
func NewSystem() *System {
	return &System{
		members: 3, election: time.Second, access: systems.Access{PasswordIn: "ETCDCTL_PASSWORD"},
		program: places.Program{Software: Software, Setting: "image", Images: [2]string{LocalImage, OfficialImage}},
	}
}

// Software is what members run from when they are processes.
var Software = packages.Software{
	Name: "etcd", Title: "etcd",
	Packages:  map[string]string{"apt-get": "etcd-server", "dnf": "etcd", "apk": "etcd", "brew": "etcd"},
	Otherwise: "put etcd into PATH; github.com/etcd-io/etcd/releases has it",
	Program:   "etcd",
	Version:   regexp.MustCompile(`(?m)^etcd Version: (\S+)`),
}

// OfficialImage is what members in containers run from, unless make images has built
// LocalImage.
const (
	OfficialImage = "gcr.io/etcd-development/etcd:v3.5.21"
	LocalImage    = "stalemate-etcd"
)

// Describe returns the system's description.
func (s *System) Describe() systems.Description {
	return systems.Description{
		Name:  "etcd",
		About: "Run a real etcd cluster and compare its read paths",
		Long: `Run a real etcd cluster and compare its read paths.

By default, three members run as processes on this machine.
"stalemate doctor --get etcd" downloads etcd, and does not need root.`,
		Example: `  # Test what a member answers while it is partitioned from the others.
  stalemate run etcd --read linearizable,serializable

  # Compare all read paths under three kinds of faults.
  stalemate run etcd --read all --faults isolate-leader,pause-leader,kill-leader

  # Test whether watches report every write and delete once and in order.
  stalemate run etcd --workload log --compact --faults isolate-leader,pause-leader,kill-leader

  # Pause the leader among containers that run already.
  stalemate run etcd --containers e1,e2,e3 --faults pause-leader

  # Test an existing cluster, without faults.
  stalemate run etcd --on connect --addr etcd1:2379,etcd2:2379,etcd3:2379

  # The same with TLS and a user. ETCDCTL_PASSWORD contains the password.
  stalemate run etcd --on connect --addr etcd1:2379 --tls-ca ca.pem --user alice`,
		Places: []systems.Place{systems.Processes, systems.Containers, systems.Connected},
		Workloads: []systems.Workload{
			{Name: "register", Model: "cas-register", Paths: slices.Clone(paths)},
			{Name: "log", Model: "log", NeedsOwnClients: true, Paths: slices.Clone(events), Choices: []systems.Choice{systems.OneOf("compact", "", "true", "true")}},
		},
		Choices: []systems.Choice{
			systems.OneOf("workload", "", "log"),
			systems.OneOf("size", "1", "3", "3", "3", "5"),
			systems.OneOf("election-timeout", "300ms", "500ms"),
			systems.OneOf("rate", "400", "2000"),
			systems.OneOf("clients", "1", "4"),
			systems.OneOf("keys", "3", "20", "100"),
			systems.OneOf("op-timeout", "2s"),
			systems.OneOf("set", "", "snapshot-count=20", "snapshot-count=200"),
		},
		Failover:   deposedLeader,
		Guarantees: lexicon.OfConsensus(),
		Usual: systems.Usual{
			Clients: 1, Load: 30 * time.Second, Settle: 30 * time.Second, Faults: systems.DefaultFaults, AnySeed: true,
			FaultFor: 2*s.election + time.Second, Healthy: s.election + 500*time.Millisecond, Takeover: s.takeover,
		},
	}
}

// Settings lists what can be set.
func (s *System) Settings() []systems.Setting {
	ours := []systems.Place{systems.Processes, systems.Containers}
	return append([]systems.Setting{
		{Name: "size", Group: systems.GroupCluster, Usual: true, To: &s.members, Usage: "number of members: 1, 3 or 5", Places: ours},
		{Name: "election-timeout", Group: systems.GroupCluster, To: &s.election, Usage: "time without a heartbeat after which members elect a new leader", Places: ours},
		launch.ProgramSetting(&s.program),
		launch.ImageSetting(&s.program, "members"),
		{Name: "addr", Group: systems.GroupConnection, Usual: true, To: &s.foreign, Usage: "client addresses of the members, host:port,…", Places: []systems.Place{systems.Connected}},
		{Name: "compact", Group: systems.GroupLoad, To: &s.compact, Usage: "compact the revisions that watching clients have seen, with --workload log", Places: ours, Beside: "workload log"},
		systems.UpgradeSetting(&s.upgradeTo, "another etcd program"),
		s.set.Setting("a flag of etcd, such as snapshot-count=100"),
	}, s.access.Settings()...)
}

// Bear sets the members' election timeout.
func (s *System) Bear(silence time.Duration) { s.election = silence }

// Check returns what is wrong with the settings.
func (s *System) Check(p systems.Place) error {
	switch {
	case p == systems.Connected:
		return errors.Join(systems.Foreign(s.foreign).Check(), s.access.Check())
	case s.members != 1 && s.members != 3 && s.members != 5:
		return fmt.Errorf("--size %d: expected 1, 3 or 5", s.members)
	case s.election < 100*time.Millisecond || s.election > 50*time.Second:
		return fmt.Errorf("--election-timeout %v: expected between 100ms and 50s", s.election)
	}
	return s.set.Check(map[string]string{"election-timeout": "election-timeout"},
		"name", "data-dir", "wal-dir", "config-file", "listen-*-urls", "*advertise-*", "initial-cluster", "initial-cluster-state")
}

// Find looks for etcd, or for a Docker engine.
func (s *System) Find(ctx context.Context, p systems.Place, _ systems.Hardware) error {
	if s.upgradeTo != "" {
		if err := places.Find(ctx, p, s.upgradeProgram()); err != nil {
			return fmt.Errorf("--upgrade-to: %w", err)
		}
	}
	return places.Find(ctx, p, s.program)
}

// Shape returns the shape of the cluster.
func (s *System) Shape(p systems.Place) systems.Shape {
	return systems.Shape{Nodes: s.members, Links: places.LinkFaults(p, true), Reconfigurable: p != systems.Connected, Upgradable: s.upgradeTo != ""}
}

// Start starts the members, or connects to existing ones.
func (s *System) Start(ctx context.Context, p systems.Place, dir string, needs systems.Needs) (systems.Running, error) {
	if p == systems.Connected {
		access, err := s.access.Credentials()
		if err != nil {
			return nil, err
		}
		return connect(ctx, s.foreign, access)
	}
	c, err := s.launch(ctx, p, dir, needs)
	if err != nil {
		return nil, err
	}
	return c, nil
}
