package zookeeper

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Options describes the ensemble to launch. The zero value of every field but Dir
// means its default.
type Options struct {
	// Servers is 1, 3 or 5; 3 by default. One server runs standalone.
	Servers int
	// TickTime is the unit of the servers' timeouts; 2 s by default.
	TickTime time.Duration
	// SyncLimit is the number of ticks for which a follower and its leader tolerate each
	// other's silence; 2 by default.
	SyncLimit int
	// InitLimit is the number of ticks in which a follower has to connect to a leader and
	// catch up with it; 10 by default.
	InitLimit int
	// Dir is the folder for configurations, data and logs, one folder per server.
	// Required.
	Dir string
	// Needs is what a run asks of the nodes.
	Needs systems.Needs
	// HeapMB is the largest Java heap of a server in MiB; 128 by default.
	HeapMB int
	// Home is the folder of a ZooKeeper chosen by the user; by default that of
	// ZOOKEEPER_HOME, then that of the distribution's package.
	Home string
	// Java is the java command; by default that of JAVA_HOME, then that in PATH.
	Java string
	// Set is added to zoo.cfg. A key that ZooKeeper does not know there becomes the Java property
	// zookeeper.KEY.
	Set systems.Overrides

	underTest bool // the servers do not just serve another system
}

// The defaults of Options.
const (
	DefaultServers   = 3
	DefaultTickTime  = 2 * time.Second
	DefaultSyncLimit = 2
	DefaultInitLimit = 10
	DefaultHeapMB    = 128
)

// withDefaults fills in the defaults and checks the rest.
func (o Options) withDefaults() (Options, error) {
	o.Servers = cmp.Or(o.Servers, DefaultServers)
	o.TickTime = cmp.Or(o.TickTime, DefaultTickTime)
	o.SyncLimit = cmp.Or(o.SyncLimit, DefaultSyncLimit)
	o.InitLimit = cmp.Or(o.InitLimit, DefaultInitLimit)
	o.HeapMB = cmp.Or(o.HeapMB, DefaultHeapMB)
	switch {
	case o.Dir == "":
		return o, errors.New("no folder for the ensemble's data: set Dir")
	case o.Servers != 1 && o.Servers != 3 && o.Servers != 5:
		return o, fmt.Errorf("%d servers: expected 1, 3 or 5", o.Servers)
	case o.TickTime < 100*time.Millisecond || o.TickTime > time.Minute:
		return o, fmt.Errorf("a tick time of %v: expected between 100ms and 1m", o.TickTime)
	case o.TickTime%time.Millisecond != 0:
		return o, fmt.Errorf("a tick time of %v: expected whole milliseconds", o.TickTime)
	case o.SyncLimit < 1:
		return o, fmt.Errorf("a sync limit of %d ticks: expected 1 or more", o.SyncLimit)
	case o.InitLimit < 1:
		return o, fmt.Errorf("an init limit of %d ticks: expected 1 or more", o.InitLimit)
	case o.HeapMB < 32:
		return o, fmt.Errorf("a heap of %d MiB: expected 32 or more", o.HeapMB)
	}
	return o, o.Set.Check(map[string]string{"ticktime": "tick-time", "synclimit": "sync-limit"},
		"datadir", "datalogdir", "clientport*", "server.*", "dynamicconfigfile")
}
