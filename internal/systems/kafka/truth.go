package kafka

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/machine/nodeclock"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

// Stop kills every node, including servers of ZooKeeper, so that what they wrote can
// be read: the kernel has all of it.
func (c *Cluster) Stop(ctx context.Context) error {
	err := systems.Each(c.Members, func(n *places.Node) error {
		if n.Asleep() == places.ErrStopped {
			return nil
		}
		return n.Kill(ctx)
	})
	if c.store != nil {
		err = errors.Join(err, c.store.Close())
	}
	return err
}

// Truth reads what a stopped cluster has committed, in the cluster's order.
func (c *Cluster) Truth(ctx context.Context) ([]protocol.Change, error) {
	left := Remains{c.options, c.installation, clock.ThisMoment()}
	if c.upgrade != nil { // only the newer tool knows all records
		left.Installation = c.upgrade.installation
		left.Options.Image = c.upgrade.image
	}
	return left.truth(ctx, c.place)
}

// Remains is what a cluster leaves in Options.Dir, however it ended, and a Kafka to
// read it with. Read it only when no node is running any more.
type Remains struct {
	Options      Options
	Installation Installation
	// Began is when the cluster's clients began, for runs that have recorded no other
	// moment.
	Began clock.Moment
}

// Truth reads what the cluster has committed, in the cluster's order, on this
// machine.
func (r Remains) Truth(ctx context.Context) ([]protocol.Change, error) {
	return r.truth(ctx, places.Here())
}

// truth leaves out the other topics, such as the idle ones, whose epochs begin again when they are created again.
func (r Remains) truth(ctx context.Context, place *places.Place) (changes []protocol.Change, err error) {
	offsets, err := nodeclock.Read(r.Options.Dir, r.Began)
	if err != nil {
		return nil, err
	}
	if r.Options.Mode == ZooKeeper {
		changes, err = storeTruth(r.Options, offsets)
	} else {
		changes, err = r.logTruth(ctx, offsets, place)
	}
	return slices.DeleteFunc(changes, func(c protocol.Change) bool { return c.Partition.Topic != Topic }), err
}

// logTruth returns the changes in the metadata log that a majority of the controllers
// have on disk.
func (r Remains) logTruth(ctx context.Context, offsets nodeclock.Offsets, place *places.Place) ([]protocol.Change, error) {
	log, err := committedMetadataLog(r.Options)
	if err != nil {
		return nil, err
	}
	facts, err := r.dump(ctx, log, place)
	if err != nil {
		return nil, err
	}
	var out []protocol.Change
	last := map[string]int32{}
	for _, f := range facts {
		if epoch, known := last[f.Partition]; known && epoch == f.State.LeaderEpoch {
			continue // only the in-sync replicas changed
		}
		last[f.Partition] = f.State.LeaderEpoch
		ms, err := strconv.ParseInt(f.Time, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("metadata log, offset %d: the record's time is %q: expected milliseconds", f.Offset, f.Time)
		}
		p, err := protocol.ParsePartition(f.Partition)
		if err != nil {
			return nil, err
		}
		out = append(out, change(p, f.State.Leader, f.State.LeaderEpoch, f.Offset, offsets.FromWall(time.UnixMilli(ms))))
	}
	return out, nil
}

// change returns a change that the cluster committed. Its time is that of the record
// or the transaction, in whole milliseconds: the moment when a node wrote it, before
// all nodes had it, and only as accurate as that node's clock. The change gets the
// latest time that the clock's offset allows, since an earlier one could make a fresh
// read look stale.
func change(p protocol.Partition, leader, epoch int32, order int64, at nodeclock.Range) protocol.Change {
	return protocol.Change{Partition: p, Leader: leader, Epoch: epoch, Order: order, At: at.Latest, Wall: true}
}

// dumpTools are the classes of kafka-dump-log in Kafka 4.3 and in 4.0. An image does not tell its
// version, so both are tried.
var dumpTools = []string{"org.apache.kafka.tools.DumpLogSegments", "kafka.tools.DumpLogSegments"}

// dump decodes a metadata log with Kafka's own tool.
func (r Remains) dump(ctx context.Context, log []byte, place *places.Place) ([]kafkalogs.Fact, error) {
	parent := "" // the run's folder may be read-only
	if place.Contained() {
		parent = r.Options.Dir // which the engine is known to see
	}
	dir, err := os.MkdirTemp(parent, "stalemate-metadata-log-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	const segment = "00000000000000000000.log"
	if err := errors.Join(os.Chmod(dir, 0o755), os.WriteFile(filepath.Join(dir, segment), log, 0o644)); err != nil {
		return nil, err
	}
	var out []byte
	for _, class := range dumpTools {
		var failure error
		out, failure = place.Run(ctx, r.Installation.toolCommand(r.Options.Image, class, "--cluster-metadata-decoder", "--files", segment), dir)
		if err = errors.Join(err, failure); failure == nil {
			err = nil
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("metadata log: kafka-dump-log: %w", err)
	}
	var facts []kafkalogs.Fact
	_, err = kafkalogs.Read(bytes.NewReader(out), "metadata log", func(f *kafkalogs.Fact) {
		if f.Offset >= 0 {
			facts = append(facts, *f)
		}
	})
	return facts, err
}

// storeIn returns the folder of the ZooKeeper ensemble of a cluster in dir.
func storeIn(dir string) string { return filepath.Join(dir, "zookeeper") }

// storeTruth returns the changes of partition states in the transaction logs of
// ZooKeeper's servers.
func storeTruth(o Options, offsets nodeclock.Offsets) ([]protocol.Change, error) {
	const topics = "/brokers/topics/"
	dirs, err := zookeeper.DataDirs(storeIn(o.Dir))
	if err != nil {
		return nil, err
	}
	writes, err := zookeeper.Writes(dirs, func(path string) bool {
		return strings.HasPrefix(path, topics) && strings.HasSuffix(path, "/state")
	})
	if err != nil {
		return nil, err
	}
	var out []protocol.Change
	last := map[protocol.Partition]int32{}
	for _, w := range writes {
		if w.Deleted || w.Uncertain {
			continue
		}
		// topic/partitions/number/state
		parts := strings.Split(strings.TrimPrefix(w.Path, topics), "/")
		var s struct {
			Leader      *int32 `json:"leader"`
			LeaderEpoch *int32 `json:"leader_epoch"`
		}
		if len(parts) != 4 || json.Unmarshal(w.Data, &s) != nil || s.Leader == nil || s.LeaderEpoch == nil {
			return nil, fmt.Errorf("zxid %#x: %s holds %q: expected a partition's state", w.Zxid, w.Path, w.Data)
		}
		p, err := protocol.ParsePartition(parts[0] + "-" + parts[2])
		if err != nil {
			return nil, fmt.Errorf("zxid %#x: %w", w.Zxid, err)
		}
		if epoch, known := last[p]; known && epoch == *s.LeaderEpoch {
			continue // only the in-sync replicas changed
		}
		last[p] = *s.LeaderEpoch
		out = append(out, change(p, *s.Leader, *s.LeaderEpoch, w.Zxid, offsets.FromWall(w.Time)))
	}
	return out, nil
}
