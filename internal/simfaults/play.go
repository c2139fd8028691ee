package simfaults

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/overlap"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/nemesis"
)

const (
	// leaderPollInterval is how often a fault looks for a leader, or for its successor.
	leaderPollInterval = 10 * time.Millisecond
	// afterTakeover is how long a fault goes on after the leader was replaced, so that the old one has
	// something to miss.
	afterTakeover = time.Second
)

// Player plays windows on one cluster, one after the other.
type Player struct {
	// Windows count from From. No fault is in force after Until, unless Overlaps is set.
	Windows     []nemesis.Window
	From, Until time.Duration
	// Healthy is how long the cluster is left alone between two faults.
	Healthy time.Duration
	// DeposeWithin is how long a fault that is aimed at the leader may wait until that is replaced.
	// With 0, it ends with its window.
	DeposeWithin time.Duration
	// Moves is true if clients move the leaders of partitions. A leader then counts as replaced
	// when its successor has acknowledged a move.
	Moves bool
	// Rand chooses targets.
	Rand *rand.Rand
	// Overlaps, if it is set, keeps each fault in force until its overlaps are measured.
	Overlaps overlap.Goal

	// Overtime is how much longer the clients have to work for that purpose.
	Overtime time.Duration
	// Played are the faults that began, under the names that package nemesis has for them.
	Played []sim.Fault
	// Err says why faults could not be played.
	Err error

	cluster *toys.Cluster
	needed  map[string]time.Duration // by the last fault of each name that deposed a leader
	// delays has the first wait for overlaps of each kind of fault. These waits postpone Until, so that one long wait
	// does not take the turn of the other kinds.
	delays map[string]time.Duration
}

// Start makes the faults happen when the cluster runs.
func (p *Player) Start(k *toys.Cluster) {
	p.cluster = k
	p.needed = map[string]time.Duration{}
	p.delays = map[string]time.Duration{}
	p.playWindows(p.Windows, 0)
}

// playWindows plays the first of the windows, but not before a time, and then the others.
func (p *Player) playWindows(windows []nemesis.Window, earliest time.Duration) {
	if len(windows) > 0 {
		p.cluster.At(max(p.From+windows[0].Start, earliest), func() { p.beginWindows(windows) })
	}
}

func (p *Player) beginWindows(windows []nemesis.Window) {
	k := p.cluster
	w := windows[0]
	length := w.End - w.Start
	if k.Now()+max(length, p.needed[w.Fault.Name()]) > p.Until+p.totalDelay() {
		p.playWindows(windows[1:], 0)
		return
	}
	whole, heal, err := injectFault(k, w.Fault, w.Fault.Plan, p.Rand)
	if errors.Is(err, nemesis.ErrNoLeader) {
		p.playWindows(windows, k.Now()+leaderPollInterval)
		return
	}
	if err != nil {
		p.Err = errors.Join(p.Err, fmt.Errorf("%s: %w", w.Fault.Name(), err))
		return
	}
	f := &inForce{Player: p, whole: whole, heal: heal, begun: k.Now(), planned: k.Now() + length, later: windows[1:]}
	if whole.Deposes {
		f.awaitSuccessor()
	} else {
		k.At(f.planned, f.endWhenMeasured)
	}
}

// inForce is a fault that has begun.
type inForce struct {
	*Player
	whole          histories.Fault
	begun, planned time.Duration // when its window begins and ends
	heal           func()
	later          []nemesis.Window

	writer *spareClient // once there is a successor
}

// awaitSuccessor keeps a fault at the leader in force until that was replaced, or time is up.
func (f *inForce) awaitSuccessor() {
	k := f.cluster
	limit := f.begun + f.DeposeWithin
	if !f.Overlaps.IsSet() {
		limit = min(limit, f.Until)
	}
	limit = max(limit, f.planned)
	f.noteOvertime()
	switch {
	case f.isReplaced():
		if f.DeposeWithin > 0 {
			f.needed[f.whole.Name] = k.Now() - f.begun
		}
		k.At(min(max(f.planned, k.Now()+afterTakeover), limit), f.endWhenMeasured)
	case k.Now() >= limit:
		f.endWhenMeasured()
	default:
		k.At(min(k.Now()+leaderPollInterval, limit), f.awaitSuccessor)
	}
}

// isReplaced reports whether the leader that was hit is replaced. It sends a spare client to the
// successor as soon as there is one.
func (f *inForce) isReplaced() bool {
	successor := f.cluster.Active()
	if successor == "" || successor == node.ID(f.whole.Targets[0]) {
		return false
	}
	if !f.Moves {
		return true
	}
	if f.writer == nil {
		f.writer = &spareClient{cluster: f.cluster}
		f.Err = errors.Join(f.Err, f.writer.joinCluster(node.ID(fmt.Sprintf("spare%d", len(f.Played)+1))))
	}
	return f.writer.acknowledged
}

func (f *inForce) endFault() {
	now := f.cluster.Now()
	f.heal()
	if f.writer != nil {
		f.writer.stopped = true
	}
	f.Played = append(f.Played, sim.Fault{At: f.begun, For: now - f.begun, Kind: f.whole.Name, Nodes: toIDs(f.whole.Targets...)})
	f.playWindows(f.later, now+f.Healthy)
}
