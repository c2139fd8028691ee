package processes

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/nodeclock"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/toys/kraft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/tcp"
)

// Truth returns all changes of leadership that a cluster has committed, in order, and the
// trace of its nodes. Times are those of clock.Now. began is when the clients began; it
// relates that clock to the wall clock if the cluster's folder does not.
//
// It also returns an error if a node learned of a change that was never committed.
func (r Remains) Truth(began clock.Moment) ([]protocol.Change, []tcp.Entry, error) {
	offsets, err := nodeclock.Read(r.Dir, began)
	if err != nil {
		return nil, nil, err
	}
	trace, err := r.readTrace(offsets)
	if err != nil {
		return nil, nil, err
	}
	var changes []protocol.Change
	if r.Settings.System == "kraft" {
		changes, err = r.kraftTruth(trace)
	} else {
		changes, err = r.pushTruth(trace, offsets)
	}
	clockError := offsets.MaxMonotonicError()
	for i := range changes {
		changes[i].ClockError = clockError
	}
	return changes, trace, err
}

// pushTruth returns all changes of leadership that the store of push has committed.
func (r Remains) pushTruth(trace []tcp.Entry, offsets nodeclock.Offsets) ([]protocol.Change, error) {
	dirs, err := zookeeper.DataDirs(storeIn(r.Dir))
	if err != nil {
		return nil, err
	}
	logged, err := zookeeper.Writes(dirs, push.IsStatePath)
	if err != nil {
		return nil, err
	}
	changes, err := datePush(logged, trace, func(t time.Time) time.Duration { return offsets.FromWall(t).Latest })
	return push.Moves(changes), err
}

// kraftTruth returns all changes of leadership that a stopped cluster of kraft has
// committed, in the order of the log. It reads them from the disks of the controllers. The
// time of a change is when the first node knew that it was committed, according to the
// trace.
//
// It also returns an error if a node has applied a change that is not in the log.
func (r Remains) kraftTruth(trace []tcp.Entry) ([]protocol.Change, error) {
	disks := map[node.ID]node.Disk{}
	for _, id := range r.Settings.ControllerIDs() {
		d, err := tcp.ReadDisk(diskIn(r.nodeDir(id)))
		if err != nil {
			return nil, fmt.Errorf("disk of %s: %w", id, err)
		}
		disks[id] = d
	}
	log, err := kraft.CommittedOnDisks(disks)
	if err != nil {
		return nil, err
	}
	changes, err := kraft.Truth(log)
	if err != nil {
		return nil, err
	}
	changes, err = date(changes, trace)
	if gone := r.withoutDisks(); err != nil && gone != nil { // they were read as empty logs
		return nil, fmt.Errorf("the disks of %s are gone, so it is not known what was committed", strings.Join(gone, ", "))
	}
	return changes, err
}

// withoutDisks returns the controllers whose disks were removed, as a hunt does to save room.
func (r Remains) withoutDisks() (names []string) {
	for _, id := range r.Settings.ControllerIDs() {
		if _, err := os.Stat(diskIn(r.nodeDir(id))); errors.Is(err, fs.ErrNotExist) {
			names = append(names, string(id))
		}
	}
	return names
}

// term is a leader epoch of a partition.
type term struct {
	key   string
	epoch int32
}

// date sets the times of changes: when the first node knew that they were committed.
//
// It leaves out the changes of which no node knew that. If a cluster is killed, its last record may be on
// a majority of the disks while the leader still waits for their answers. Until then, the leader is right
// to return the older value, so any time for that change would make such a read look stale.
func date(changes []protocol.Change, trace []tcp.Entry) ([]protocol.Change, error) {
	const unseen = time.Duration(math.MaxInt64)
	index := map[term]int{}
	for i := range changes {
		changes[i].At = unseen
		index[term{changes[i].Partition.String(), changes[i].Epoch}] = i
	}
	for _, e := range trace {
		if e.What == "active" {
			// A new active controller knows that everything before this offset is
			// committed, including changes of its predecessor.
			for i := len(changes) - 1; i >= 0; i-- {
				if changes[i].Order < e.Version {
					changes[i].At = min(changes[i].At, e.Time)
					break
				}
			}
			continue
		}
		if e.What != "committed" && e.What != "applied" {
			continue
		}
		i, ok := index[term{e.Key, e.Epoch}]
		if !ok || changes[i].Leader != e.Leader {
			return nil, fmt.Errorf("%s has %s leader %d of %s in epoch %d (offset %d), which is not in the log that a majority holds",
				e.Node, e.What, e.Leader, e.Key, e.Epoch, e.Version)
		}
		changes[i].At = min(changes[i].At, e.Time)
	}
	// A node that knows that a record is committed also knows it of all records before.
	earliest := unseen
	for i := len(changes) - 1; i >= 0; i-- {
		c := &changes[i]
		earliest = min(earliest, c.At)
		c.At = earliest
	}
	return slices.DeleteFunc(changes, func(c protocol.Change) bool { return c.At == unseen }), nil
}
