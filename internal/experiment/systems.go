package experiment

import (
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/machine/version"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/etcd"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/systems/nats"
	"github.com/stalemate-io/stalemate/internal/systems/postgres"
	"github.com/stalemate-io/stalemate/internal/systems/redis"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/toys"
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
