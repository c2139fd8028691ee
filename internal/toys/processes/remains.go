package processes

import (
	"cmp"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/nodeclock"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/tcp"
)

// Remains reads the folder of a cluster that no longer runs, even if it was killed.
type Remains struct {
	Settings Settings
	Dir      string
}

// Remains returns the reader of the cluster's folder.
func (c *Cluster) Remains() Remains { return Remains{c.options.Settings, c.options.Dir} }

func (r Remains) nodeDir(id node.ID) string { return filepath.Join(r.Dir, string(id)) }

// Trace returns what happened inside the nodes, in order of time. Times are translated into this
// machine's clock.Now. If the nodes have another clock, each is the latest that its offset allows.
func (r Remains) Trace() ([]tcp.Entry, error) {
	offsets, err := nodeclock.Read(r.Dir, clock.Moment{})
	if err != nil {
		return nil, err
	}
	return r.readTrace(offsets)
}

func (r Remains) readTrace(offsets nodeclock.Offsets) ([]tcp.Entry, error) {
	var all []tcp.Entry
	for _, id := range r.Settings.IDs() {
		entries, err := (&tcp.Tail{Path: traceIn(r.nodeDir(id))}).Read()
		if err != nil {
			return nil, fmt.Errorf("trace of %s: %w", id, err)
		}
		all = append(all, entries...)
	}
	slices.SortStableFunc(all, func(a, b tcp.Entry) int { return cmp.Compare(a.Time, b.Time) })
	// The error of the offset varies, but no entry happened later than the next one.
	next := time.Duration(math.MaxInt64)
	for i := len(all) - 1; i >= 0; i-- {
		all[i].Time = min(offsets.FromMonotonic(all[i].Time).Latest, next)
		next = all[i].Time
	}
	return all, nil
}

// Trace returns what happened inside the nodes, in order of time.
func (c *Cluster) Trace() ([]tcp.Entry, error) { return c.Remains().Trace() }

// TraceFile returns the path of a node's trace, or "" if there is no such node.
func (c *Cluster) TraceFile(name string) string {
	if p, ok := c.Members[name]; ok {
		return traceIn(p.Dir)
	}
	return ""
}
