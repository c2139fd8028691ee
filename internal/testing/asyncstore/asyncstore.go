// Package asyncstore generates small histories of a replicated store with three nodes. Replication is asynchronous, so
// a failover may lose writes, and the generator knows which. It shares no code with the checks.
//
// A [Run] is what the store did. It can be rendered with more or less [Evidence], all of which is true. Each rendering
// is a [Story].
package asyncstore

import (
	"math/rand/v2"
	"time"
)

// Features says how a store and its clients behave.
type Features struct {
	// Kind is "write" for registers, "add" for sets and "count" for counters.
	Kind        string
	Keys, Paths []string
	// Writers is the number of clients that write at the same time.
	Writers int
	// Latency is the longest time that a request or a response takes.
	Latency time.Duration
	// Timeouts hides the outcome of some writes. WholeMilliseconds rounds all times down.
	Timeouts, WholeMilliseconds bool
	// These apply only to registers. A store with deletes or appends has no versions and no log.
	CompareAndSets, Deletes, Appends, RepeatedValues bool
	// Owners gives each key its own leader.
	Owners bool
	// SafeFailovers makes a new leader catch up first, and keeps the old one from committing writes.
	SafeFailovers bool
	// HasStuckNode keeps all writes from the node c.
	HasStuckNode bool
	// LogsLostWrites leaves lost writes in the system's own log, where they are marked as uncertain.
	LogsLostWrites bool
}

func (f Features) hasVersions() bool { return f.Kind == "write" && !f.Deletes && !f.Appends }

// Run is what a store and its clients did.
type Run struct {
	Features
	// Recorded is a random choice of evidence.
	Recorded Evidence
	steps    []*step
	// kept has the writes that the leaders had in the end.
	kept []*step
}

// Generate returns a story with one writer, in which every write is acknowledged and has a new value.
func Generate(seed uint64) *Story {
	d := newDice(seed)
	f := d.plainFeatures()
	f.WholeMilliseconds = true
	run := simulate(d, f)
	return run.Render(Evidence{Versions: d.chance(30), Leaders: d.chance(60), Faults: d.chance(80), FurtherReads: true, FinalReads: d.chance(50)})
}

// Simulate returns a run whose features are all chosen by the seed.
func Simulate(seed uint64) *Run {
	d := newDice(seed)
	f := d.plainFeatures()
	f.Writers = oneOf(d, 1, 2, 5)
	f.Latency = oneOf(d, 300*time.Microsecond, 10*time.Millisecond)
	f.Timeouts = d.chance(40)
	f.WholeMilliseconds = d.chance(50)
	f.Owners = len(f.Keys) > 1 && d.chance(40)
	f.SafeFailovers = d.chance(35)
	f.LogsLostWrites = d.chance(30)
	if f.Kind == "write" {
		f.Deletes = d.chance(20)
		f.Appends = d.chance(20)
		// With appends, a compare-and-set that timed out can need a search of minutes.
		f.CompareAndSets = (!f.Appends || !f.Timeouts) && d.chance(40)
		f.RepeatedValues = !f.Appends && d.chance(15)
	}
	run := simulate(d, f)
	run.Recorded = d.evidence()
	return run
}

// SimulateLastWriteLost returns a run in which five clients write one register, and a failover loses only the last
// write. The new leader takes a write of another key, and lacks the lost one for a minute.
func SimulateLastWriteLost(seed uint64) *Run {
	s := newStore(newDice(seed), Features{Kind: "write", Keys: []string{"x", "y"}, Paths: []string{""}, Writers: 5, Latency: 10 * time.Millisecond})
	g := s.groups["x"]
	for range 10 + s.IntN(100) {
		s.replicate(g, 100)
		s.write(g.leader, "x")
	}
	s.failOver()
	s.write(g.leader, "y")
	for range 3 {
		s.now += 20 * time.Second
		s.read(g.leader, "x", "")
	}
	s.Recorded = Evidence{Versions: true, Leaders: true, Faults: true}
	return s.finish()
}

// SimulateFastStore returns a run without faults, in which each client makes several requests within one millisecond.
func SimulateFastStore(seed uint64) *Run {
	s := newStore(newDice(seed), Features{Kind: "write", Keys: []string{"x", "y"}, Paths: []string{""}, Writers: 2, Latency: 200 * time.Microsecond})
	for range 3 + s.IntN(10) {
		s.writeConcurrently()
		s.readAnywhere()
	}
	s.readFinally()
	return s.finish()
}

// SimulateQuietOwner returns a run without faults, in which the owner of x is silent for some seconds. The owner of y
// then takes a write, and lags on x.
func SimulateQuietOwner(seed uint64) *Run {
	d := newDice(seed)
	s := newStore(d, Features{Kind: "write", Keys: []string{"x", "y"}, Paths: []string{""}, Writers: 1, Latency: time.Millisecond, Owners: true})
	for range 1 + s.IntN(3) {
		s.replicate(s.groups["x"], 70)
		s.write("a", "x")
	}
	s.now += d.upTo(10 * time.Second)
	s.write("b", "y")
	s.now += d.upTo(time.Second)
	s.read("b", "y", s.Paths[0])
	s.read("b", "x", s.Paths[0])
	s.read("a", "x", s.Paths[0]).isRecorded = withFurtherReads
	s.write("a", "x")
	s.readFinally()
	s.Recorded = d.evidence()
	return s.finish()
}

type dice struct{ *rand.Rand }

func newDice(seed uint64) dice { return dice{rand.New(rand.NewPCG(seed, 7))} }

func oneOf[T any](d dice, choices ...T) T { return choices[d.IntN(len(choices))] }

func (d dice) chance(percent int) bool { return d.IntN(100) < percent }

// upTo returns a positive number of whole microseconds.
func (d dice) upTo(limit time.Duration) time.Duration {
	return time.Duration(1+d.Int64N(limit.Microseconds())) * time.Microsecond
}

func (d dice) plainFeatures() Features {
	return Features{
		Kind:         oneOf(d, "write", "write", "write", "add", "count"),
		Keys:         oneOf(d, []string{"x"}, []string{"x", "y"}),
		Paths:        oneOf(d, []string{""}, []string{""}, []string{"p", "q"}),
		Writers:      1,
		Latency:      300 * time.Microsecond,
		HasStuckNode: d.chance(33),
	}
}

func (d dice) evidence() Evidence {
	return Evidence{
		Versions: d.chance(40), Log: d.chance(15), Leaders: d.chance(50), Roles: d.chance(30),
		Faults: d.chance(80), FurtherReads: d.chance(50), FinalReads: d.chance(40),
	}
}
