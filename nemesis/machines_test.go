package nemesis

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// rack is a cluster that lists what is done to its machines. Only n1 uses its disk.
type rack struct {
	*fake
	done []string
}

func (r *rack) Abilities() systems.ClusterAbilities {
	can := r.fake.Abilities()
	can.Machine = r.Machine
	return can
}

func (r *rack) record(what string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.done = append(r.done, what)
}

// did records an action that succeeds.
func (r *rack) did(what string) error {
	r.record(what)
	return nil
}

func (r *rack) Kill(context.Context, string) error  { return r.did("kill") }
func (r *rack) Start(context.Context, string) error { return r.did("start") }
func (r *rack) Machine(node string) systems.Machine { return racked{r, node} }

type racked struct {
	*rack
	node string
}

func (racked) MachineAbilities() systems.MachineAbilities {
	return systems.MachineAbilities{}
}

func (m racked) DiskUsed() bool                     { return m.node == "n1" }
func (m racked) Flush()                             { m.record("flush") }
func (m racked) DropUnsynced(context.Context) error { return m.did("drop") }
func (m racked) Wipe() error                        { return m.did("wipe") }

func (m racked) BreakDisk(systems.DiskFault) (func() int, func(), error) {
	return func() int { return strings.Count(m.node, "1") }, func() { m.record("heal") }, m.did("break")
}

func (m racked) SkewClock(offset time.Duration, rate float64) (func() error, error) {
	return func() error { return m.did("heal") }, m.did(fmt.Sprint(offset, "*", rate))
}

func (m racked) AwaitSync(ctx context.Context, _ string, _ int) (func(), error) {
	if m.node == "n2" {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return func() { m.record(m.node) }, nil
}

func TestWhatFaultsDoToMachines(t *testing.T) {
	for name, want := range map[string]string{
		"power-loss":   "break break kill kill drop drop heal heal | start start",
		"slow-disk":    "break break | heal heal",
		"stall-disk":   "break break | heal heal",
		"fail-disk":    "break break | heal heal kill start",
		"fill-disk":    "break break | heal heal kill start",
		"wipe-disk":    "kill kill | wipe wipe start start flush flush",
		"clock-ahead":  "1m0s*1 1m0s*1 | heal heal",
		"clock-behind": "-1m0s*1 -1m0s*1 | heal heal",
		"clock-slow":   "0s*0.25 0s*0.25 | heal heal",
		"clock-fast":   "0s*4 0s*4 | heal heal",
	} {
		r := &rack{fake: newFake(2)}
		a := hardwareActions()[slices.IndexFunc(hardwareActions(), func(a action) bool { return a.name == name })]
		d := a.disrupt(r, actionArgs{nodes: r.nodes, amount: a.amount})
		if begun, _, ended := d.Begin(t.Context()), r.did("|"), d.End(t.Context()); begun != nil || ended != nil {
			t.Fatal(name, begun, ended)
		}
		if got := strings.Join(r.done, " "); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
		if a.available(systems.ShapeOf(r.fake)) == nil || HardwareFor([]string{name}) == 0 {
			t.Errorf("%s needs no hardware", name)
		}
	}
}

func TestAFaultOnAnIdleDiskHasNoEffect(t *testing.T) {
	for _, strike := range []func(systems.Cluster, actionArgs) Disruption{powerLoss, slowDisk} {
		for node, idle := range map[string]bool{"n1": false, "n2": true} {
			r := &rack{fake: &fake{nodes: []string{node}}}
			d := strike(r, actionArgs{nodes: r.nodes, subject: node})
			if err := d.Begin(t.Context()); err != nil || (d.NoEffect() != "") != idle {
				t.Errorf("%s: %v, %q", d.What, err, d.NoEffect())
			}
		}
	}
}

func TestOnlyOneSyncStaysHeld(t *testing.T) {
	r := &rack{fake: newFake(3)}
	node, release, err := awaitSync(t.Context(), r, r.nodes, "*", 1)
	if err != nil {
		t.Fatal(err)
	}
	release()
	if len(r.done) != 2 || r.done[1] != node {
		t.Errorf("%s was held, and %v were released", node, r.done)
	}
}

func TestBadAmountsOfTime(t *testing.T) {
	for _, amount := range []string{"", "0", "-1s", "1x", "NaN", "Infx", "99999h"} {
		if _, err := parseFactor(amount); err == nil || checkDuration(amount) == nil {
			t.Errorf("%q is accepted", amount)
		}
	}
}
