package inprocess_test

import (
	"context"
	cryptorand "crypto/rand"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"maps"
	"math/rand"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// withHabit returns a correct store whose nodes do something more when they start.
func withHabit(t *testing.T, habit func(context.Context, *inprocess.Node)) inprocess.Cluster[*primary] {
	if flag.Lookup("stalemate.seeded").Value.String() == "false" {
		t.Skip("it needs the seeded runtime")
	}
	c := primaries("register", true)
	c.Settings = map[string]string{"rate": "5", "time": "20s", "keys": "1", "seed": "1"}
	atStart(habit)(t, &c)
	return c
}

func fileOfRun(dir, name string) string { return string(must(os.ReadFile(filepath.Join(dir, name)))) }

// expectLogged does a run that must pass, and whose nodes must log some texts.
func expectLogged[S any](t *testing.T, c inprocess.Cluster[S], faults string, texts ...string) {
	t.Helper()
	r := c.Run(t, faults)
	stalemate.Require(t, r, nil)
	for _, text := range texts {
		if logged := fileOfRun(r.Dir, "servers.tsv"); !strings.Contains(logged, text) {
			t.Errorf("expected %q in\n%s", text, logged)
		}
	}
}

var drawnAtInit = fmt.Sprint(rand.Int(), cryptorand.Text(), time.Now().UnixNano(), os.Getpid())

// gossip sends n1 all that differs between two runs of an ordinary program.
func gossip(n *inprocess.Node, verbose bool) {
	conn := must(net.Dial("udp", "n1:9"))
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM)
	var pool sync.Pool
	byPointer := map[*int]bool{}
	byInterface := map[fmt.Stringer]bool{}
	for i := range 30 {
		byPointer[new(i)] = true
		byInterface[new(time.Duration(i))] = true
		pool.Put(new(i))
	}
	for range time.Tick(time.Second) {
		if verbose {
			log.Print(map[string]int{"a": 1}, make([]byte, 1<<20)[:1])
			slog.New(slog.NewJSONHandler(os.Stdout, nil)).Info("tick", "peers", n.Peers)
			n.Log.Print("tick")
		}
		order := make(chan int, 8)
		for i := range cap(order) {
			go func() { order <- i }()
		}
		for range cap(order) {
			select {
			case i := <-order:
				fmt.Fprint(conn, i)
			case i := <-order:
				fmt.Fprint(conn, -i)
			}
		}
		sum := 0
		for p := range maps.Clone(byPointer) {
			sum = 31*sum + *p
		}
		for s := range byInterface {
			sum = 31*sum + len(s.String())
		}
		file := must(os.CreateTemp(n.Dir, ""))
		fmt.Fprint(conn, sum, &sum, drawnAtInit, rand.Int(), cryptorand.Text(), time.Now(), pool.Get() == nil, os.Getpid(), os.TempDir(), file.Name(), must(file.Stat()).ModTime())
	}
}

func TestASeedIsARun(t *testing.T) {
	needs.Declare(t, needs.Slow)
	play := func(seed string, verbose bool) (sent, logged string) {
		c := withHabit(t, func(_ context.Context, n *inprocess.Node) { go gossip(n, verbose) })
		c.Settings["seed"] = seed
		dir := c.Run(t, "kill-node,pause-node,isolate-node").Dir
		return fileOfRun(dir, "messages.txt") + fileOfRun(dir, "history.jsonl"), fileOfRun(dir, "servers.tsv")
	}
	sent, logged := play("1", false)
	if other, _ := play("2", false); other == sent {
		t.Error("two seeds gave the same run")
	}
	t.Setenv("GOGC", "20")
	if again, loggedAgain := play("1", false); again != sent || loggedAgain != logged {
		t.Error("more garbage collections changed the run")
	}
	if again, more := play("1", true); again != sent || more == logged {
		t.Error("log lines changed the run, or were not logged")
	}
}

func TestALoopOverAMapOfPointersFollowsTheLanguage(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := withHabit(t, func(context.Context, *inprocess.Node) {
		for size := range 100 {
			all := map[*int]int{}
			var keys []*int
			for i := range size {
				keys = append(keys, new(i))
				all[keys[i]] = i
			}
			due := maps.Clone(all)
			for key, value := range all {
				want, isDue := due[key]
				check(*key < 0 || (isDue && value == want), value)
				delete(due, key)
				switch other := keys[rand.Intn(size)]; {
				case rand.Intn(3) == 0:
					delete(all, other)
					delete(due, other)
				case due[other] > 0:
					all[other]++
					due[other]++
					all[new(-1)] = 0
				}
			}
			check(len(due) == 0, due)
		}
		log.Print("looped")
	})
	expectLogged(t, c, "", "looped")
}

func TestTheClockMovesAndNoTimerIsEarly(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := withHabit(t, func(context.Context, *inprocess.Node) {
		for range 300 {
			began := time.Now()
			for range rand.Intn(1500) {
				next := time.Now()
				check(next.After(began), next)
				began = next
			}
			pause := time.Duration(rand.Intn(5000))
			time.Sleep(pause)
			check(time.Since(began) >= pause, pause)
		}
		var done atomic.Bool
		time.AfterFunc(time.Second, func() { done.Store(true) })
		for !done.Load() {
			runtime.Gosched()
		}
		log.Print("slept")
	})
	expectLogged(t, c, "", "slept")
}

func TestAKillEndsGoroutinesAndTimersAndFreesLocks(t *testing.T) {
	needs.Declare(t, needs.Slow)
	var running, locked sync.Map
	c := withHabit(t, func(ctx context.Context, n *inprocess.Node) {
		_, twice := running.LoadOrStore(n.Name, true)
		check(!twice, "the function of context.AfterFunc has not run")
		_, twice = locked.LoadOrStore(n.Dir, true) // as Pebble does
		check(!twice, n.Dir)
		file := must(os.OpenFile(filepath.Join(n.Dir, "lock"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600))
		must(0, syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB))
		must(0, syscall.FcntlFlock(file.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}))
		must(syscall.Mmap(int(file.Fd()), 0, 4096, syscall.PROT_READ, syscall.MAP_SHARED))
		must(net.Listen("tcp", ":7000"))
		must(file.WriteString("start "))
		log.Printf("[%s]", must(os.ReadFile(file.Name())))
		context.AfterFunc(ctx, func() {
			running.Delete(n.Name)
			_, _ = file.WriteString("closed ")
			_ = os.Remove(file.Name())
		})
		var tick func()
		tick = func() {
			running.Store(n.Name, true)
			time.AfterFunc(100*time.Millisecond, tick)
		}
		tick()
		go func() {
			<-ctx.Done()
			tick()
		}()
	})
	expectLogged(t, c, "kill-all", "[start start start ]")
}

func TestAPauseHoldsTimers(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := withHabit(t, func(context.Context, *inprocess.Node) {
		go func() {
			for {
				before := time.Now()
				time.Sleep(100 * time.Millisecond)
				if time.Since(before) > time.Second {
					fmt.Fprintln(os.Stderr, "overslept")
				}
			}
		}()
	})
	expectLogged(t, c, "pause-node", "overslept")
}

var (
	startLibrary sync.Once
	lazyWorker   = make(chan chan int)
)

func TestTheGoroutinesOfLibrariesServeAllNodes(t *testing.T) {
	needs.Declare(t, needs.Slow)
	serve := func(requests chan chan int) {
		for reply := range requests {
			time.Sleep(time.Second)
			reply <- 7
		}
	}
	earlyWorker := make(chan chan int)
	defer close(earlyWorker)
	go serve(earlyWorker)
	var starts atomic.Int64
	c := withHabit(t, func(context.Context, *inprocess.Node) {
		startLibrary.Do(func() { go serve(lazyWorker) })
		replies := make(chan int, 2)
		earlyWorker <- replies
		lazyWorker <- replies
		log.Printf("start %d got %d", starts.Add(1), <-replies+<-replies)
	})
	expectLogged(t, c, "kill-all", "start 6 got 14")
}

func TestAKillReturnsTheTokensOfASharedSemaphore(t *testing.T) {
	needs.Declare(t, needs.Slow)
	tokens := make(chan struct{}, 3)
	var starts atomic.Int64
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
		file := must(os.Create(filepath.Join(n.Dir, "busy")))
		check(len(tokens) < cap(tokens), "no token is left")
		log.Print("start ", starts.Add(1))
		go func() {
			for {
				tokens <- struct{}{}
				must(0, file.Sync())
				<-tokens
			}
		}()
	})
	c.Settings["sync-time"] = "50ms"
	expectLogged(t, c, "kill-all", "start 6")
}

func TestWhatNodesDoWrongIsAFindingWithItsCause(t *testing.T) {
	needs.Declare(t, needs.Slow)
	afterRestart := map[string]func(*testing.T){
		"a node exits: the cause": func(*testing.T) {
			fmt.Fprint(os.Stderr, "the cause")
			os.Exit(3)
		},
		"an invariant is broken: seeded_linux_amd64_test.go": func(t *testing.T) { t.Error("too many") },
		"inprocess_test.hang":                                hang,
	}
	for want, wrong := range afterRestart {
		t.Run(want[:6], func(t *testing.T) {
			keepReportsAside(t)
			c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
				if _, err := n.Files.Stat("log"); err == nil {
					wrong(t)
				}
			})
			c.Faults = "kill-all"
			if o := c.Search(t, time.Minute); len(o.Findings) == 0 || !o.Findings[0].Exact || !strings.Contains(o.Findings[0].Text, want) || !strings.Contains(o.Findings[0].Text, "report.html") {
				t.Errorf("expected %q in %+v", want, o)
			}
		})
	}
}

func hang(*testing.T) { select {} }

func TestPlaysThatDifferAreToldAndCounted(t *testing.T) {
	needs.Declare(t, needs.Slow)
	keepReportsAside(t)
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
		n.Log.Print("real process ", syscall.Getpid())
		_, err := n.Files.Stat("log")
		check(err != nil, "a restart")
	})
	c.Faults = "kill-all"
	o := c.Search(t, time.Minute)
	for _, want := range []string{"servers.tsv:1", "real process", "and failed in"} {
		if len(o.Findings) == 0 || o.Findings[0].Exact || !strings.Contains(o.Findings[0].Text, want) {
			t.Fatalf("expected %q in %+v", want, o)
		}
	}
}

func TestTheSeededRuntimeAllowsWhatSynctestDoesNot(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for name, m := range mistakes {
		if m.unseeded {
			t.Run(name, func(t *testing.T) {
				c := withHabit(t, func(context.Context, *inprocess.Node) {})
				m.change(t, &c)
				expectLogged(t, c, "kill-all")
			})
		}
	}
}

func TestThePlayCommandRepeatsTheRunOfItsFinding(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	reports := t.TempDir()
	runOf := func(folder, argument string) string {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestOfAUser$", argument)
		cmd.Env = append(cmd.Environ(), "STORE=broken", "STALEMATE_REPORTS="+reports)
		out, _ := cmd.CombinedOutput()
		dirs := must(filepath.Glob(filepath.Join(reports, folder, "hunt/runs/*")))
		if len(dirs) != 1 {
			t.Fatalf("%v: %s", dirs, out)
		}
		return fileOfRun(dirs[0], "history.jsonl") + fileOfRun(dirs[0], "servers.tsv")
	}
	found := runOf("TestOfAUser", "-stalemate.seed=1")
	schedules := must(filepath.Glob(filepath.Join(reports, "TestOfAUser/hunt/findings/*/schedule.txt")))
	if runOf("TestOfAUser.play", "-stalemate.schedule="+schedules[0]) != found {
		t.Error("the play is another run")
	}
}

func TestAProgramThatItsSourceDoesNotGiveIsNotReplaced(t *testing.T) {
	needs.Declare(t, needs.Long)
	t.Parallel()
	other := filepath.Join(t.TempDir(), "other.test")
	cmd := exec.CommandContext(t.Context(), "sh", "-c", `cp "$0" "$1" && echo >>"$1" && "$1" -test.v -test.run=^TestANodeMayEnd`, os.Args[0], other)
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "gives another program") {
		t.Errorf("%v: %s", err, out)
	}
}

var sharedCounter = sync.OnceValue(func() chan int {
	numbers := make(chan int)
	go func() {
		for i := 1; ; i++ {
			numbers <- i
		}
	}()
	return numbers
})

func TestOnlyAOnceValueFromBeforeTheRunServesAllNodes(t *testing.T) {
	needs.Declare(t, needs.Slow)
	var outlived atomic.Bool
	c := withHabit(t, func(ctx context.Context, _ *inprocess.Node) {
		sync.OnceFunc(func() {
			go func() {
				<-ctx.Done()
				outlived.Store(true)
			}()
		})()
		log.Print("number ", <-sharedCounter(), " ", outlived.Load())
	})
	expectLogged(t, c, "kill-all", "number 6 false")
}

func TestASavedFindingStaysAndCanBeShrunkLater(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	reports := t.TempDir()
	test := func(store string, flags ...string) string {
		cmd := exec.CommandContext(t.Context(), os.Args[0], append(flags, "-test.run=^TestOfAUser$")...)
		cmd.Env = append(cmd.Environ(), "STORE="+store, "STALEMATE_REPORTS="+reports)
		out, _ := cmd.CombinedOutput()
		return string(out)
	}
	first := test("broken", "-stalemate.shrink=false")
	flags := regexp.MustCompile(`shrink    go test .* (-stalemate.schedule=\S+) (-stalemate.shrink-for=\S+)`).FindStringSubmatch(first)
	if flags == nil {
		t.Fatal(first)
	}
	test("mended", "-stalemate.time=100ms")
	shrunk := test("broken", flags[1:]...)
	if kept := must(filepath.Glob(reports + "/*/hunt/findings/*/schedule.txt")); len(kept) != 2 || !strings.Contains(shrunk, "keeps 1 of") || !strings.Contains(shrunk, kept[1]) {
		t.Errorf("%v: %s", kept, shrunk)
	}
}
