package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// strict is a fake that refuses what processes refuse, and whose nodes serve only with a quorum.
type strict struct {
	*fake
	startup time.Duration
	dying   time.Duration // how long a kill takes
	dies    error         // at every start
}

func (s *strict) Abilities() systems.ClusterAbilities {
	can := s.fake.Abilities()
	can.Upgrade = s.Upgrade
	return can
}

func (s *strict) is(what string) bool { return slices.Contains(s.state(), what) }

func (s *strict) running(node string) error {
	if s.is(node + " killed") {
		return errors.New(node + " is not running")
	}
	return nil
}

func (s *strict) Kill(ctx context.Context, node string) error {
	time.Sleep(s.dying)
	return errors.Join(s.running(node), s.fake.Kill(ctx, node))
}

func (s *strict) Pause(ctx context.Context, node string) error {
	return errors.Join(s.running(node), s.fake.Pause(ctx, node))
}

func (s *strict) Resume(ctx context.Context, node string) error {
	return errors.Join(s.running(node), s.fake.Resume(ctx, node))
}

func (s *strict) Start(ctx context.Context, node string) error {
	if s.running(node) == nil {
		return errors.New(node + " is already running")
	}
	if err := errors.Join(s.repair(node+" killed"), s.dies); err != nil {
		return err
	}
	for wait := s.startup; sleepUntil(ctx, time.Now().Add(wait)); wait = time.Second {
		if 2*strings.Count(fmt.Sprint(s.state()), "killed") < len(s.nodes) {
			return nil
		}
	}
	return ctx.Err()
}

func (s *strict) Died() error { return s.dies }

func (s *strict) Upgrade(ctx context.Context, node string) error { return s.Kill(ctx, node) }

// performance is a script that is played in virtual time.
type performance struct {
	Nemesis
	played Script
	missed []string
	events []histories.Event
	done   chan error
}

func parse(c systems.Cluster, text string) (Script, error) {
	shape := systems.ShapeOf(c)
	shape.Upgradable = true
	return ParseScript([]byte(text), "s", Settings{Shape: &shape, Signs: systems.Signs{systems.CatchUp: "^diff$"}})
}

func perform(t *testing.T, c *strict, seed uint64, logs, text string) *performance {
	t.Helper()
	script, err := parse(c, text)
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	p := &performance{done: make(chan error, 1)}
	p.Nemesis = Nemesis{
		Cluster: c, Script: script, Rand: rand.New(rand.NewPCG(seed, 2)), Elections: &Elections{},
		Log:    func(node string) string { return filepath.Join(logs, node) },
		Played: func(s Step) { p.played = append(p.played, s) },
		Missed: func(why string) { p.missed = append(p.missed, why) },
		Note: func(e histories.Event) {
			mu.Lock()
			defer mu.Unlock()
			p.events = append(p.events, e)
		},
	}
	p.elect(c.leader)
	go func() {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		p.done <- p.Run(ctx)
	}()
	return p
}

func (p *performance) elect(node string) {
	p.Elections.Observe(histories.Leads(node, histories.Version{}, 0))
}

func (p *performance) healed(t *testing.T, c *strict) {
	t.Helper()
	if err := <-p.done; err != nil || len(c.state()) > 0 {
		t.Fatalf("error %v, still broken %q, after\n%v", err, c.state(), p.Script)
	}
}

func TestScripts(t *testing.T) {
	for _, test := range []struct {
		rule, script string
		startup      time.Duration
		broken       []string // at 0.5 s, 1.5 s and so on
		missed       string
	}{
		{"roles", "at 0s for 3s kill-node follower-2\nat 1s for 1s pause-leader", 0, []string{"n2 killed", "n2 killed,n3 paused", "n2 killed", ""}, ""},
		{"all", "at 0s for 1s kill-all", 0, []string{"n1 killed,n2 killed,n3 killed", ""}, ""},
		{"a link that two faults cut", "at 0s for 1s isolate-node n1\nat 0s for 2s cut-one-way in n2", 0,
			[]string{"n1>n2 cut,n1>n3 cut,n2>n1 cut,n3>n1 cut,n3>n2 cut", "n1>n2 cut,n3>n2 cut", ""}, ""},
		{"a delay outlasts a cut", "at 0s for 2s slow-link 5ms n1\nat 0s for 1ms isolate-all", 0, []string{"n3>n1 delayed 5ms"}, ""},
		{"a slow restart delays the rest", "at 0s for 1s kill-node n1\nat 2s for 1s kill-node n2", 2 * time.Second, []string{"n1 killed", "", "", "n2 killed", ""}, ""},
		{"a restart without a quorum delays nothing", "at 0s for 1s kill-node n1\nat 0s for 2m kill-node n2 n3\nat 4s for 1s pause-node", 0,
			[]string{"n1 killed,n2 killed,n3 killed", "n2 killed,n3 killed", "n2 killed,n3 killed", "n2 killed,n3 killed", "n1 paused,n2 killed,n3 killed"}, ""},
		{"a dead node is not paused", "at 0s kill-node n1\nat 0s for 1s pause-node n1", 0, []string{"n1 killed"}, "s:2: pause-node: no node is left that it could hit"},
		{"a kill waits for a dead node", "at 0s for 2s kill-node follower-1\nat 1s for 1s kill-node follower-1", 0, []string{"n1 killed", "n1 killed", "n1 killed", ""}, ""},
		{"a kill waits for a dead leader", "at 0s for 2s kill-leader\nat 1s for 1s kill-leader", 0, []string{"n3 killed", "n3 killed", "n3 killed", ""}, ""},
		{"too late", "at 1h for 1s kill-node", 0, nil, "s:1: kill-node: the run ended before it"},
		{"no event", "at 0s for 1s kill-node on * election", 0, nil, "s:1: kill-node: its event did not occur"},
	} {
		t.Run(test.rule, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &strict{fake: newFake(3), startup: test.startup}
				p := perform(t, c, 1, "", test.script)
				time.Sleep(time.Second / 2)
				for i, want := range test.broken {
					if got := strings.Join(c.state(), ","); got != want {
						t.Errorf("at %d.5 s: %q, want %q", i, got, want)
					}
					time.Sleep(time.Second)
				}
				p.healed(t, c)
				if strings.Join(p.missed, "\n") != test.missed {
					t.Errorf("missed %q", p.missed)
				}
			})
		})
	}
}

func TestLookingForALeaderHardlyProlongsOtherFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &strict{fake: newFake(3)}
		c.leader = ""
		p := perform(t, c, 1, "", "at 0s for 2s kill-majority\nat 1s for 1s pause-leader")
		p.healed(t, c)
		if p.played[0].length > 3*time.Second || len(p.missed) != 1 {
			t.Errorf("played %v, missed %q", p.played, p.missed)
		}
	})
}

func TestOverlappingFaultsShareTheMiddleOfTheirWindow(t *testing.T) {
	f, rng := fault(t, "kill-node"), rand.New(rand.NewPCG(1, 2))
	windows := []Window{{f, 2 * time.Second, 4 * time.Second}}
	script, err := Overlapping(windows, []Fault{f}, 99, rng)
	if err != nil || len(script) != 100 {
		t.Fatal(len(script), err)
	}
	for _, s := range script {
		if end := s.at + s.length; s.at < 2*time.Second || s.at >= 3*time.Second || end <= 3*time.Second || end > 4*time.Second {
			t.Error(s)
		}
	}
	if _, err := Overlapping(windows, []Fault{f, fault(t, "remove-node")}, 1, rng); err == nil {
		t.Error("members may change during another fault")
	}
}

func TestSharesOfTheNodes(t *testing.T) {
	for name, want := range map[string][]int{"kill-minority": {1, 1, 2}, "kill-majority": {2, 3, 3}, "kill-all": {3, 4, 5}, "kill-follower": {1, 1, 1}} {
		for seed := range uint64(30) {
			c := newFake(3 + int(seed%3))
			d, err := fault(t, name).Plan(t.Context(), c, rand.New(rand.NewPCG(seed, 1)))
			if err != nil || len(d.Targets) != want[seed%3] || (name == "kill-follower" && d.Targets[0] == c.leader) {
				t.Errorf("%s of %v: %v, %v", name, c.nodes, d.Targets, err)
			}
		}
	}
}

func TestFurtherFaultsAreChosenOnlyByName(t *testing.T) {
	own := Settings{Own: []Fault{New("remove-pod", nil, nil), New("pause-all", nil, nil)}}
	for word, want := range map[string]string{"kill": "[kill-leader kill-node]", "replace": "[replace-leader replace-node]", "remove": "[remove-pod]", "pause-all": "[pause-all]"} {
		if faults, err := Parse(word, own); err != nil || fmt.Sprint(faultNames(faults)) != want {
			t.Errorf("%s: %v, %v", word, faultNames(faults), err)
		}
	}
}

func TestFaultsWaitForEvents(t *testing.T) {
	logs := t.TempDir()
	log := func(node, text string) {
		f, err := os.OpenFile(filepath.Join(logs, node), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		_, failed := f.WriteString(text)
		if err := errors.Join(err, failed, f.Close()); err != nil {
			t.Error(err)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		c := &strict{fake: newFake(3)}
		for _, node := range c.nodes {
			log(node, "diff\n") // too early
		}
		p := perform(t, c, 1, logs, "at 0s for 9s kill-leader on * election #2\nat 0s for 9s pause-node on * catch-up")
		for i, step := range []struct {
			do   func()
			want string
		}{
			{func() {}, "[]"},
			{func() { p.elect("n2"); log("n2", "other\ndi") }, "[]"},
			{func() { p.elect("n1") }, "[n1 killed]"},
			{func() { log("n2", "ff\n") }, "[n1 killed n2 paused]"},
		} {
			step.do()
			time.Sleep(time.Second)
			if fmt.Sprint(c.state()) != step.want {
				t.Errorf("step %d: %v, want %s", i, c.state(), step.want)
			}
		}
		p.healed(t, c)
	})
}

// Whatever overlaps, nothing stays broken, the history has each fault once, and what was played
// hits the same nodes with another seed.
func TestRandomScriptsHealAndRepeat(t *testing.T) {
	shape := systems.ShapeOf(newFake(5))
	faults := xslices.Filter(Catalog(Settings{}), func(f Fault) bool { return f.Available(shape) == nil })
	for seed := range uint64(scale.Count(t, 300)) {
		rng, text := rand.New(rand.NewPCG(seed, 0)), ""
		for i := range 6 { // no two moments are close
			text += fmt.Sprintf("at %ds for %ds %s\n", 10*i, 10*rng.IntN(4)+5, faults[rng.IntN(len(faults))].name)
		}
		var did [2][]string
		for round := range did {
			synctest.Test(t, func(t *testing.T) {
				c := &strict{fake: newFake(5)}
				p := perform(t, c, seed+uint64(round), "", text)
				p.healed(t, c)
				for _, span := range histories.FaultSpans(p.events) {
					if span.Stop != histories.Open {
						did[round] = append(did[round], span.What)
					}
				}
				if len(did[round]) != len(p.played) || len(p.played)+len(p.missed) != len(p.Script) {
					t.Fatalf("seed %d: recorded %q, missed %q of\n%s", seed, did[round], p.missed, text)
				}
				text = p.played.String()
			})
		}
		if !slices.Equal(did[0], did[1]) {
			t.Fatalf("seed %d: first %q, then %q", seed, did[0], did[1])
		}
	}
}

// However long faults take to begin and nodes to restart, what was played has the same events at
// the same times when it is played again, and is stored as the same text.
func TestAStoredScheduleDoesNotDrift(t *testing.T) {
	for seed := range uint64(50) {
		rng, text := rand.New(rand.NewPCG(seed, 0)), ""
		for i := range 6 {
			text += fmt.Sprintf("at %dms for %dms %s\n", 1000*i, 1+i+100*rng.IntN(25), []string{"kill-node", "kill-node", "isolate-node"}[rng.IntN(3)])
		}
		dying, startup := time.Duration(1+rng.IntN(20))*100*time.Millisecond, time.Duration(rng.IntN(3))*770*time.Millisecond
		var stored, spans [2]string
		for round := range stored {
			synctest.Test(t, func(t *testing.T) {
				c, start := &strict{fake: newFake(7), dying: dying, startup: startup}, time.Now()
				var mu sync.Mutex
				var events []string
				script, err := parse(c, text)
				if err != nil {
					t.Fatal(err)
				}
				var played Script
				n := Nemesis{
					Cluster: c, Script: script, Rand: rand.New(rand.NewPCG(seed, uint64(round))), Played: func(s Step) { played = append(played, s) },
					Note: func(e histories.Event) {
						mu.Lock()
						defer mu.Unlock()
						events = append(events, fmt.Sprintln(time.Since(start), e.F, e.Value))
					},
				}
				if round == 0 && seed%2 == 0 { // one after another, as --faults has them
					n.Script, n.Healthy = nil, time.Second
					for _, s := range script {
						n.Windows = append(n.Windows, Window{s.fault, s.at, s.at + s.length})
					}
				}
				if err := n.Run(t.Context()); err != nil {
					t.Fatal(err)
				}
				slices.Sort(events)
				stored[round], spans[round] = played.String(), strings.Join(events, "")
				text = stored[round]
			})
		}
		if stored[0] != stored[1] || spans[0] != spans[1] {
			t.Fatalf("seed %d: first\n%s%sthen\n%s%s", seed, stored[0], spans[0], stored[1], spans[1])
		}
	}
}

func TestANodeThatDoesNotRestartEndsTheScript(t *testing.T) {
	for _, first := range []string{"kill-node n1", "rolling-upgrade"} {
		for _, c := range []*strict{{fake: newFake(3), dies: errors.New("panic")}, {fake: newFake(3), startup: time.Hour}} {
			synctest.Test(t, func(t *testing.T) {
				p := perform(t, c, 1, "", "at 0s for 1s "+first+"\nat 2s for 1s kill-node n2")
				down, ok := errors.AsType[*RestartError](<-p.done)
				if !ok || len(p.played) != 1 || down.Fault != strings.Fields(first)[0] || fmt.Sprint(down.Nodes) != "[n1]" || down.Exited != (c.dies != nil) || c.broke != 1 {
					t.Errorf("%#v after %d faults", down, c.broke)
				}
			})
		}
	}
}

func TestWrongScriptsAreRefusedWithTheirLine(t *testing.T) {
	for line, want := range map[string]string{
		"kill-node":                                     `found "kill-node"`,
		"at 3 kill-node":                                `after "at", found "3"`,
		"at 3s for 0s kill-node":                        `after "for"`,
		"at 3s kill":                                    `no fault "kill"`,
		"at 3s kill-node for 2s":                        `"for" before the fault`,
		"at 3s kill-leader n1":                          "expected no nodes",
		"at 3s kill-node n1 n1":                         "twice",
		"at 3s kill-node n9":                            `no node "n9"`,
		"at 3s kill-node follower-3":                    "at least 4 nodes",
		"at 3s kill-minority n1 n2":                     "at most 1",
		"at 3s bridge n1":                               "at least 2",
		"at 3s slow-link 5":                             "such as 200ms",
		"at 3s remove-node":                             "only in etcd",
		"at 3s kill-node on election":                   "on NODE EVENT",
		"at 3s kill-node on * election #0":              "on NODE EVENT",
		"at 3s kill-node on * election 2":               "expected #N",
		"at 3s kill-node on * lunch":                    "expected election, log",
		"at 3s kill-node on * rename [":                 "expected a pattern",
		"at 3s kill-node on * rename a after lunch":     `no operation "lunch"`,
		"at 3s kill-node on * rename a after start b":   "on NODE EVENT",
		"at 3s kill-node on * election after start":     `"after" can follow only`,
		"at 3s kill-node on * log (":                    "missing closing )",
		"at 3s kill-node\nat 1s for 5s rolling-upgrade": "while rolling-upgrade is in force",
	} {
		c := newFake(3)
		script, err := parse(c, "\ufeff# a comment\r\n"+line+" # another")
		if err == nil {
			err = script.CheckNodes(c.nodes)
		}
		if err == nil || !strings.HasPrefix(err.Error(), "s:2: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", line, err, want)
		}
	}
}
