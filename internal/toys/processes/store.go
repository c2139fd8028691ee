package processes

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// storeIn returns the folder of the ensemble of a cluster in dir.
func storeIn(dir string) string { return filepath.Join(dir, "store") }

// startStore starts the ensemble of push.
func (c *Cluster) startStore(ctx context.Context) (err error) {
	o := &c.options
	if c.clocks, err = clock.Keep(o.Dir); err != nil {
		return err
	}
	options := zookeeper.Options{Dir: storeIn(o.Dir), TickTime: tickFor(o.SessionTimeout), SyncLimit: storeSyncLimit, Needs: o.Needs}
	c.store, err = zookeeper.LaunchIn(ctx, c.place, options, o.Image)
	return err
}

// storeSyncLimit is high, so that the store's servers tolerate a busy machine. The system
// that uses them is tested, not the servers.
const storeSyncLimit = 20

// tickFor returns the tick time of the servers. It is short, because servers look for
// expired sessions only once per tick.
func tickFor(session time.Duration) time.Duration {
	return max(100*time.Millisecond, (session / 12).Truncate(time.Millisecond))
}

// Active returns the controller that was elected last, according to the traces. It never
// returns a deposed controller that has not noticed.
func (c *Cluster) Active() (node.ID, error) {
	trace, err := c.Trace()
	if err != nil {
		return "", err
	}
	active, epoch := node.ID(""), int32(-1)
	for i := range trace {
		if e := &trace[i]; isElection(e) && e.Epoch >= epoch {
			active, epoch = e.Node, e.Epoch
		}
	}
	if active == "" {
		return "", errors.New("no controller was elected yet")
	}
	return active, nil
}
