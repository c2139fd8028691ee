package experiment

import (
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/machine/version"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/etcd"
	"github.com/stalemate-io/stalemate/systems/kafka"
	"github.com/stalemate-io/stalemate/systems/nats"
	"github.com/stalemate-io/stalemate/systems/postgres"
	"github.com/stalemate-io/stalemate/systems/redis"
	"github.com/stalemate-io/stalemate/systems/zookeeper"
	"github.com/stalemate-io/stalemate/toys"
)

// Systems returns every system under test, each with its default settings.
func Systems() []systems.System {
	return []systems.System{
		zookeeper.NewSystem(),
		postgres.NewSystem(),
		etcd.NewSystem(),
		redis.NewSystem(),
		nats.NewSystem(),
		toys.NewPush(),
		toys.NewKraft(),
		kafka.NewZooKeeper(),
		kafka.NewKRaft(),
		kafka.NewExisting(),
	}
}

// Named returns the system with a name, or nil if there is none.
func Named(name string) systems.System { return runcheck.Named(name) }

// Version is the version that the go command recorded: that of the tag or commit
// from which the binary was built.
func Version() string { return version.String() }
