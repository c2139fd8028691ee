package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Nemesis carries out windows or a script on a cluster.
type Nemesis struct {
	Cluster systems.Cluster
	// Windows are in order of time. They must not overlap.
	Windows []Window
	// Healthy is how long the cluster is left alone between two faults, even if healing
	// took so long that the next one is already due.
	Healthy time.Duration
	// RestartWithin is how long a node may take to serve again after a fault has ended it; 0 means
	// DefaultRestartWithin.
	RestartWithin time.Duration
	// Rand chooses targets.
	Rand *rand.Rand
	// Note records an event.
	Note func(histories.Event)
	// Watch, if not nil, is called with what is in force; "" if nothing is.
	Watch func(what string)
	// Succession, if not nil, prolongs the windows that are aimed at the leader.
	Succession *Succession
	// ExpectsNoFailover is set if no other node can be expected to take a leader's place. The history then does not say
	// that a fault was meant to depose its target.
	ExpectsNoFailover bool
	// AwaitVictims, if not nil, is called when the fault of a window has healed. It returns when the targets are back,
	// and reports whether more faults may follow.
	AwaitVictims func(context.Context, histories.Fault) (goOn bool)
	// BeforeFault, if not nil, is called just before a fault begins, unless an event has triggered it. inForce is called
	// when it has begun, and healed is closed when it is over.
	BeforeFault func(ctx context.Context, f histories.Fault, healed <-chan struct{}) (inForce func())
	// Injecting, if not nil, is called just before each fault begins. It must not block.
	Injecting func(Fault)
	// KeyLeaders, if not nil, returns the leader of each key that has one of its own.
	KeyLeaders func() map[string]string

	// Script, if not nil, is carried out instead of Windows, without Healthy and Succession. Note
	// is then called from several goroutines.
	Script Script
	// Elections and Log, which returns the path of a node's log, are where events are noticed.
	// Either may be nil.
	Elections *Elections
	Log       func(node string) string
	// Writes, if not nil, lets a script await writes and failovers.
	Writes Writes
	// Await, if not nil, is called when a script begins to await a state. done is called when it goes on, and is
	// told whether that is because the time limit has passed.
	Await func(state State, limit time.Duration) (done func(expired bool))
	// WriteAtEveryNode, if not nil, is called when no write has succeeded within the time limit of Recovered. It reports
	// whether some node accepts one after all, which the clients may just not have tried.
	WriteAtEveryNode func(context.Context) bool
	// Overdue, if not nil, is asked whether to await Recovered for another time limit.
	Overdue func() (again bool)
	// Enough, if not nil, is asked whenever the script has reached Recovered and no fault is in force. If
	// it returns true, or that is the last line, the script ends there and awaits no more events.
	Enough func() bool
	// Played, if not nil, is called when a fault ends, with the step that repeats it. Missed, if
	// not nil, is told about each line of a script that was not carried out.
	Played func(Step)
	Missed func(why string)
	// Skipped, if not nil, is told the same as values.
	Skipped func(Step, error)
	// Reached, if not nil, is told of each crash point that a node passes during a script. It is called from
	// several goroutines, and is like a systems.FileOpObserver.
	Reached func(node string, point CrashPoint) (whileStopped func())
	// ShutdownTimedOut, if not nil, is told about each node that a fault had to kill, since it did not exit after SIGTERM.
	ShutdownTimedOut func(fault string, timeout *systems.ShutdownTimeoutError)
	// AwaitingSync, if not nil, is called when a rolling restart begins to wait for nodes to catch up, and done when it goes on.
	AwaitingSync func(nodes []string, limit time.Duration) (done func())
	// Rolled, if not nil, is called at the end of each rolling restart, unless a node failed to stop or to start.
	Rolled func(RollingRestartResult)
}

// Run carries out the faults, counted from now, and returns once everything is healed.
// When ctx is done, it heals at once. The error lists the faults that could not be
// started or undone; the others are still carried out, unless one was left broken.
func (n *Nemesis) Run(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	p := &injector{Nemesis: n, start: time.Now(), stop: stop, beginLock: make(chan struct{}, 1), lastWaiting: map[string]chan struct{}{}}
	if n.Script != nil {
		p.runScript(ctx)
	} else {
		p.playWindows(ctx)
	}
	return errors.Join(p.errs...)
}

func (p *injector) playWindows(ctx context.Context) {
	var (
		free    time.Time // when the next fault may begin
		pace    *Pace
		windows = slices.Values(p.Windows)
	)
	if p.Succession != nil && p.Succession.Pace != nil {
		pace, windows = p.Succession.Pace, p.pacedWindows(ctx)
	}
	for w := range windows {
		if !sleepUntil(ctx, p.start.Add(w.Start)) || !sleepUntil(ctx, free) {
			return
		}
		if pace == nil && p.Succession.measuresOverlaps() && time.Since(p.start) > p.Succession.End {
			return
		}
		name := w.Fault.name
		f, err := p.planStep(ctx, w.toStep(), "")
		switch {
		case errors.Is(err, errRunEnded):
			return
		case err != nil:
			p.Note(Disruption{What: "no target found"}.recorded(w.Fault).Event("start-"+name, err))
			p.recordError(name, err)
		default:
			prolonged := (f.Deposes || f.replaced != nil) && p.Succession != nil && len(f.Targets) > 0
			if prolonged && !p.Succession.hasTimeForFailover(name, p.start) {
				continue
			}
			if prolonged && pace != nil {
				pace.alignWithWrite(ctx, w.Fault, p.Rand)
			}
			if p.injectFault(ctx, f); !f.failedToBegin && !f.rolls {
				end := f.begunAt.Add(w.End - w.Start)
				if prolonged {
					end = p.Succession.awaitFailover(ctx, p.start, f, end)
				}
				sleepUntil(ctx, end)
				p.Succession.holdFault(ctx, name)
			}
			p.endFault(ctx, f)()
			p.awaitOverlaps(ctx)
			if p.AwaitVictims != nil && !p.AwaitVictims(ctx, f.record) {
				return
			}
		}
		if pace == nil {
			free = time.Now().Add(p.Healthy)
		}
	}
}

// awaitOverlaps keeps the next fault from cutting short an overlap that goes on after a heal, as when a paused
// leader wakes and does not resign.
func (p *injector) awaitOverlaps(ctx context.Context) {
	if p.Script == nil && p.Succession.measuresOverlaps() {
		p.Succession.AwaitOverlaps(ctx)
	}
}

// recorded returns a disruption of a fault as a history records it.
func (d Disruption) recorded(f Fault) histories.Fault {
	traits := f.Traits()
	if d.wipes {
		traits |= histories.Wipes
	}
	return histories.Fault{Name: f.name, Targets: d.Targets, What: d.What, Deposes: d.Deposes, Traits: traits, Declared: true, CutFrom: d.cutFrom, ShutsDown: f.Action() == Terminate}
}

// sleepUntil waits for t and reports whether it came before ctx was done.
func sleepUntil(ctx context.Context, t time.Time) bool {
	timer := time.NewTimer(time.Until(t))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
