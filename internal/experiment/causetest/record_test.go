package causetest

import (
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// never is the time of something that did not happen.
const never = time.Duration(math.MaxInt64)

// record is what really happened in a run. simulatedRecord and realRecord say where each part comes from.
type record struct {
	changes   []change
	elections []election
	faults    []histories.FaultSpan
	pushes    map[uint64]*pushed
	// caches has the epochs that each broker of push has held for each partition, or -1 while it had none.
	caches map[copyOf][]sample
	// logEnds has the offsets up to which each node of kraft has applied the log.
	logEnds map[string][]sample
	// slack is by how much two records of one event may differ in time.
	slack time.Duration
}

// change is a committed change of a partition's leader.
type change struct {
	key    string
	epoch  int64
	leader string
	order  int64
	at     time.Duration
	writer string // empty if unknown
}

type election struct {
	node string
	at   time.Duration
}

// pushed is a request from a controller to a broker, with all attempts to send it.
type pushed struct {
	from, to string
	term     int // the controller epoch of the sender
	// epochs has what the request tells the broker's metadata cache, by partition.
	epochs map[string]int64
	queued time.Duration
	// sent has the time of each attempt, and lost those of the attempts that were dropped.
	sent, lost []time.Duration
	arrived    []time.Duration
}

type copyOf struct{ node, key string }

type sample struct {
	at    time.Duration
	value int64
}

func newRecord() *record {
	return &record{pushes: map[uint64]*pushed{}, caches: map[copyOf][]sample{}, logEnds: map[string][]sample{}}
}

// withSample appends a value, unless it is the last one.
func withSample(samples []sample, at time.Duration, value int64) []sample {
	if len(samples) > 0 && samples[len(samples)-1].value == value {
		return samples
	}
	return append(samples, sample{at, value})
}

// valueAt returns the last value before a time, or -1.
func valueAt(samples []sample, at time.Duration) int64 {
	value := int64(-1)
	for _, s := range samples {
		if s.at < at {
			value = s.value
		}
	}
	return value
}

func first(times []time.Duration) time.Duration {
	if len(times) == 0 {
		return never
	}
	return slices.Min(times)
}

func (r *record) change(key string, epoch int64) (change, bool) {
	i := slices.IndexFunc(r.changes, func(c change) bool { return c.key == key && c.epoch == epoch })
	if i < 0 {
		return change{}, false
	}
	return r.changes[i], true
}

// pushesOf returns the pushes to a broker that contain an epoch, in the order in which they were queued.
func (r *record) pushesOf(broker, key string, epoch int64) []*pushed {
	var ids []uint64
	for id, p := range r.pushes {
		if has, ok := p.epochs[key]; ok && has == epoch && p.to == broker {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	var found []*pushed
	for _, id := range ids {
		found = append(found, r.pushes[id])
	}
	slices.SortStableFunc(found, func(a, b *pushed) int { return int(a.queued - b.queued) })
	return found
}

// heldBefore returns the greatest epoch of a partition that a broker of push had held before a time, or -1.
func (r *record) heldBefore(broker, key string, at time.Duration) int64 {
	newest := int64(-1)
	for _, s := range r.caches[copyOf{broker, key}] {
		if s.at < at {
			newest = max(newest, s.value)
		}
	}
	return newest
}

// lastElection returns the index of a controller's last election up to a time, or -1.
func (r *record) lastElection(node string, at time.Duration) int {
	last := -1
	for i, e := range r.elections {
		if e.node == node && e.at <= at {
			last = i
		}
	}
	return last
}

// replacedAt returns when another controller was elected in place of one that led at a time.
func (r *record) replacedAt(node string, led time.Duration) time.Duration {
	own := r.lastElection(node, led)
	if own < 0 {
		return never
	}
	for _, e := range r.elections[own:] {
		if e.node != node {
			return e.at
		}
	}
	return never
}

// killedAt returns when the fault began that killed the process which a node ran at a time.
func (r *record) killedAt(node string, alive time.Duration) time.Duration {
	for _, f := range r.faults {
		killsNode := f.Traits.Any(histories.Kills) && slices.Contains(f.Targets, node)
		if killsNode && time.Duration(f.From+f.Beginning) >= alive {
			return time.Duration(f.From)
		}
	}
	return never
}
