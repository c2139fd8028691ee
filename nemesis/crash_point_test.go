package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// watchedDisks is a cluster whose nodes do the operations on files that a test tells them to.
type watchedDisks struct {
	*strict
	mu       sync.Mutex
	previous map[string]systems.FileOp
	watches  map[string][]func(op, previous systems.FileOp)
}

func (c *watchedDisks) Abilities() systems.ClusterAbilities {
	can := c.strict.Abilities()
	can.Machine = c.Machine
	return can
}

type watchedDisk struct {
	systems.Machine
	of   *watchedDisks
	node string
}

func (d watchedDisk) MachineAbilities() systems.MachineAbilities {
	return systems.MachineAbilities{AwaitFileOp: d.AwaitFileOp, ObserveFileOps: d.ObserveFileOps}
}

func (c *watchedDisks) Machine(node string) systems.Machine { return watchedDisk{of: c, node: node} }

func (d watchedDisk) AwaitFileOp(ctx context.Context, matches func(op, previous systems.FileOp) bool) (func(), error) {
	ctx, reached := context.WithCancelCause(ctx)
	defer reached(nil)
	errReached := fmt.Errorf("%s has reached it", d.node)
	d.of.mu.Lock()
	d.of.watches[d.node] = append(d.of.watches[d.node], func(op, previous systems.FileOp) {
		if ctx.Err() == nil && matches(op, previous) {
			reached(errReached)
		}
	})
	d.of.mu.Unlock()
	<-ctx.Done()
	if errors.Is(context.Cause(ctx), errReached) {
		return func() {}, nil
	}
	return nil, ctx.Err()
}

func (d watchedDisk) ObserveFileOps(observe systems.FileOpObserver) (end func()) {
	d.of.mu.Lock()
	defer d.of.mu.Unlock()
	d.of.watches[d.node] = append(d.of.watches[d.node], func(op, previous systems.FileOp) { observe(op, previous) })
	return func() {}
}

// do has a node do operations such as "rename a".
func (c *watchedDisks) do(node string, ops ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, text := range ops {
		kind, name, _ := strings.Cut(text, " ")
		op := systems.FileOp{Kind: systems.FileOpKind(kind), Name: name}
		for _, watch := range c.watches[node] {
			watch(op, c.previous[node])
		}
		c.previous[node] = op
	}
}

// playOnDisks plays a script on three nodes, of which n3 leads. It returns at 0.5 s.
func playOnDisks(t *testing.T, text string, reached func(CrashPoint)) (*watchedDisks, *performance) {
	t.Helper()
	c := &watchedDisks{strict: &strict{fake: newFake(3)}, previous: map[string]systems.FileOp{}, watches: map[string][]func(op, previous systems.FileOp){}}
	script, err := ParseScript([]byte(text), "s", Settings{})
	if err != nil {
		t.Fatal(err)
	}
	p := &performance{done: make(chan error, 1)}
	p.Nemesis = Nemesis{
		Cluster: c, Script: script, Rand: rand.New(rand.NewPCG(1, 2)), Elections: &Elections{},
		Played: func(s Step) { p.played = append(p.played, s) }, Note: func(histories.Event) {},
		Missed: func(why string) { p.missed = append(p.missed, why) },
	}
	if reached != nil {
		p.Reached = func(_ string, point CrashPoint) func() {
			reached(point)
			return nil
		}
	}
	p.elect("n3")
	go func() { p.done <- p.Run(t.Context()) }()
	time.Sleep(time.Second / 2)
	return c, p
}

func wantBroken(t *testing.T, c *watchedDisks, after time.Duration, want string) {
	t.Helper()
	time.Sleep(after)
	if got := strings.Join(c.state(), ","); got != want {
		t.Errorf("broken: %q, want %q", got, want)
	}
}

func TestAFaultWaitsForItsCrashPoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, p := playOnDisks(t, "at 0s for 5s kill-node on follower fsync log.* after rename epoch #2", nil)
		c.do("n3", "rename epoch", "fsync log.1", "rename epoch", "fsync log.1") // the leader
		c.do("n1", "rename epoch", "fsync log.1", "fsync log.1", "remove epoch", "fsync log.1", "rename epoch", "rename log.1")
		wantBroken(t, c, time.Second, "")
		p.elect("n1")
		c.do("n1", "rename epoch", "fsync log.2")
		c.do("n3", "rename epoch", "fsync log.2", "rename epoch", "fsync log.3") // now a follower
		wantBroken(t, c, time.Second, "n3 killed")
		p.healed(t, c.strict)
	})
}

func TestAKilledLeaderIsAFollowerUntilItIsElectedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var roles []string
		c, p := playOnDisks(t, "at 0s for 10ms kill-leader\nat 1s for 1s pause-node n1", func(r CrashPoint) { roles = append(roles, r.Role) })
		c.do("n3", "fsync a")
		p.elect("n3")
		c.do("n3", "fsync a")
		p.healed(t, c.strict)
		if fmt.Sprint(roles) != "[follower leader]" {
			t.Errorf("got %v", roles)
		}
	})
}

func TestAScriptWaitsForAnEventOrSkipsTheRestOfItsMove(t *testing.T) {
	const text = `at 0s for 1s pause-node n2
at 0s for 20s kill-node on n1 rename a within 10s
at 10ms await event
at 20ms for 1m kill-node n3
at 61s await recovery
at 61s for 1s pause-node n3`
	synctest.Test(t, func(t *testing.T) {
		c, p := playOnDisks(t, text, nil)
		wantBroken(t, c, 5*time.Second, "n2 paused")
		c.do("n1", "rename a")
		wantBroken(t, c, 2*time.Second, "n1 killed,n3 killed")
		p.healed(t, c.strict)
		if p.missed != nil {
			t.Errorf("missed %q", p.missed)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		c, p := playOnDisks(t, text, nil)
		wantBroken(t, c, 10*time.Second, "n3 paused")
		p.healed(t, c.strict)
		if got := p.played.String(); strings.Contains(got, "kill") {
			t.Errorf("played\n%s", got)
		}
		// Otherwise a replay that misses its point would look like a fixed bug.
		if len(p.missed) != 1 || !strings.Contains(p.missed[0], ":3: await event") {
			t.Errorf("missed %q", p.missed)
		}
	})
}

func TestAFaultDoesNotEndWhileAnEventsFaultBegins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, p := playOnDisks(t, "at 0s for 9s kill-node on n1 remove\nat 0s for 1s pause-node n2", nil)
		c.dying = 3 * time.Second
		c.do("n1", "remove a")
		wantBroken(t, c, 2*time.Second, "n2 paused")
		wantBroken(t, c, 2*time.Second, "n1 killed")
		p.healed(t, c.strict)
	})
}

// Whatever a file is called, the point that is reported must parse, and stop a node at the same operation.
func TestAReportedPointCanBeAwaited(t *testing.T) {
	for name, want := range map[string]string{
		"log.10000003e": "log.*", "0000000000000001-00000000000000af.wal": "*-*.wal", "n1.data": "*.data", "seg12": "seg*", "face.db": "face.db",
		"redis.conf.7NOAzV": "redis.conf.*", "meta.xQnrKN": "meta.*", "tmpa_9x0kqz": "tmp*", "config.Backup": "config.Backup",
		"#a [b]\\*": "?a??b???", "after": "after", "within": "within", "größe\n": "größe?",
	} {
		var points []string
		ops := []string{"rename " + name, "truncate " + name}
		synctest.Test(t, func(t *testing.T) {
			c, p := playOnDisks(t, "at 0s for 1s pause-node n2", func(r CrashPoint) { points = append(points, r.String()) })
			c.do("n1", ops...)
			p.healed(t, c.strict)
		})
		point := fmt.Sprintf("follower truncate %s after rename %[1]s", want)
		if !slices.Contains(points, point) {
			t.Errorf("%q: got %q", name, points)
		}
		synctest.Test(t, func(t *testing.T) {
			c, p := playOnDisks(t, "at 0s for 2s kill-node on "+point+" #1 within 1m", nil)
			c.do("n1", ops...)
			wantBroken(t, c, time.Second, "n1 killed")
			p.healed(t, c.strict)
			if got, ok := p.played[0].CrashPoint(); !ok || got.String() != point {
				t.Errorf("%q: played %v", name, p.played)
			}
		})
	}
}
