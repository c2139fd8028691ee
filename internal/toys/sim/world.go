package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Config describes a world. Together with the added machines and the scheduled faults, it
// determines everything that happens.
type Config struct {
	// Seed determines everything that is random.
	Seed uint64
	// Delay is how long a message takes from one node to another. The zero Delay means that
	// of a usual local network, 400 µs with a tail.
	Delay Delay
	// Sync is how long a disk takes to make writes durable. The zero Delay means 1 ms with
	// a tail.
	Sync Delay
	// Unordered allows messages on a connection to overtake each other, unlike with TCP.
	Unordered bool
	// Store configures the coordination service; nil if the system has none.
	Store *StoreConfig
	// Trace records every node.Trace and what happens to every message.
	Trace bool
	// Record, if set, is called with every event of the history, and the world does not
	// store them. It must not keep the event.
	Record func(*histories.Event)
}

// World is a simulated cluster. It is not safe for concurrent use.
type World struct {
	config Config
	now    time.Duration
	agenda agenda
	hosts  []*host
	byID   map[node.ID]*host
	store  *Store

	messages   uint64 // how many were sent
	events     uint64 // how many steps were taken
	intercepts []*interceptor
	listeners  []func(node.ID, node.Trace)
	turns      []func(node.ID, node.Machine)
	trace      []Entry
	recorder   recorder

	roles  map[string]func() []node.ID
	active []*active // faults in force, oldest first
	healed bool
}

// New returns an empty world at time 0.
func New(config Config) *World {
	config.Delay = cmp.Or(config.Delay, LogNormal(400*time.Microsecond, 0.5))
	config.Sync = cmp.Or(config.Sync, LogNormal(time.Millisecond, 0.5))
	w := &World{config: config, byID: map[node.ID]*host{}, roles: map[string]func() []node.ID{}}
	if config.Store != nil {
		w.store = newStore(w, *config.Store)
	}
	return w
}

// Add adds a node and boots it at the current time. It returns an error if the ID is taken.
func (w *World) Add(id node.ID, boot node.New) error {
	h, err := w.addHost(id)
	if err != nil {
		return err
	}
	h.boot = boot
	w.at(w.now, h.start)
	return nil
}

// AddClient adds a client of the cluster. Faults that affect all links of a node do not
// affect those to clients.
func (w *World) AddClient(id node.ID, boot node.New) error {
	if err := w.Add(id, boot); err != nil {
		return err
	}
	w.byID[id].client = true
	return nil
}

func (w *World) addHost(id node.ID) (*host, error) {
	if w.byID[id] != nil {
		return nil, fmt.Errorf("there is a node %q already; give every node a name of its own", id)
	}
	h := &host{world: w, id: id, index: len(w.hosts)}
	h.disk = &disk{host: h, seen: newContent(), safe: newContent()}
	h.clock.local = time.Duration(w.stream("clock "+string(id), 0).Uint64N(uint64(time.Hour)))
	w.hosts = append(w.hosts, h)
	w.byID[id] = h
	return h, nil
}

// Now returns the time since the world's start.
func (w *World) Now() time.Duration { return w.now }

// Seed returns the seed of the world.
func (w *World) Seed() uint64 { return w.config.Seed }

// Events returns how many steps were taken so far.
func (w *World) Events() uint64 { return w.events }

// Nodes lists the nodes in the order in which they were added, without clients and the
// servers of the store.
func (w *World) Nodes() []node.ID {
	var ids []node.ID
	for _, h := range w.hosts {
		if !h.client && h.server == nil {
			ids = append(ids, h.id)
		}
	}
	return ids
}

// Machine returns the machine that runs on a node, or nil if the node is down.
func (w *World) Machine(id node.ID) node.Machine {
	if h := w.byID[id]; h != nil && h.up {
		return h.machine
	}
	return nil
}

// Run simulates everything up to and including a time.
func (w *World) Run(until time.Duration) {
	for w.step(until) {
	}
	w.now = max(w.now, until)
}

// Step simulates the next event. It returns false if there is none.
func (w *World) Step() bool { return w.step(1<<63 - 1) }

func (w *World) step(until time.Duration) bool {
	e, ok := w.agenda.next(until)
	if !ok {
		return false
	}
	w.now = e.at
	w.events++
	it := e.item
	it.state = idle
	switch it.kind {
	case worldEvent:
		it.run()
		w.agenda.recycle(it)
	case request:
		w.arrive(it)
	case answer:
		w.arriveAnswer(it)
	case storeLetter:
		w.arriveAtStore(it)
	case storeReply:
		w.arriveFromStore(it)
	default:
		it.host.accept(it)
	}
	return true
}

// At calls a function at a given time, or now if that time is past.
func (w *World) At(t time.Duration, f func()) { w.at(max(t, w.now), f) }

func (w *World) at(t time.Duration, f func()) {
	it := w.agenda.take()
	it.kind, it.run = worldEvent, f
	w.agenda.add(t, it)
}

// stream returns the world's source of random numbers for one purpose.
func (w *World) stream(purpose string, number uint64) *rand.Rand {
	return stream(w.config.Seed, purpose, number)
}
