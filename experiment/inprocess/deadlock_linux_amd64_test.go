package inprocess_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func lockForEver() {
	var mu sync.Mutex
	for {
		mu.Lock()
	}
}

func deadlockBeforeTheKill() { lockForEver() }
func deadlockAfterTheKill()  { lockForEver() }

func sendWithLock(mu *sync.RWMutex) {
	mu.RLock()
	make(chan int) <- 1
}

// blockWriters leaves one mutex with a goroutine that waits, and one with a goroutine that has returned.
func blockWriters() {
	var held, forgotten sync.RWMutex
	go sendWithLock(&held)
	go func() { forgotten.Lock() }()
	time.Sleep(time.Millisecond)
	go func() { held.Lock() }()
	go func() { forgotten.RLock() }()
}

func TestNoRecoveryShowsTheDeadlocksOfRunningNodes(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Setenv(testreports.Variable, t.TempDir())
	c := primaries("register", true)
	c.Faults = "kill-all"
	start := c.Start
	c.Start = func(ctx context.Context, n *inprocess.Node) (*primary, error) {
		p, err := start(ctx, n)
		switch {
		case err != nil || n.Name != "n1":
		case len(p.data) == 0:
			go deadlockBeforeTheKill()
		default:
			p.lock <- struct{}{}
			go deadlockAfterTheKill()
			blockWriters()
		}
		return p, err
	}
	found := c.Search(t, time.Minute)
	if len(found.Findings) != 1 {
		t.Fatalf("expected one finding, found %+v", found)
	}
	f := found.Findings[0]
	if !f.Exact || !strings.Contains(f.Text, "deadlockAfterTheKill") || strings.Contains(f.Text, "deadlockBeforeTheKill") {
		t.Errorf("expected an exact finding with only the stack of the node that runs")
	}
	if !strings.Contains(f.Text, "last error at n1: context deadline exceeded") {
		t.Errorf("expected the last error from before the end of the run")
	}
	if strings.Count(f.Text, "The holder has") != 3 || !strings.Contains(f.Text, "sendWithLock") || !strings.Contains(f.Text, "returned without unlocking") {
		t.Errorf("expected the three holders")
	}
	t.Log(f.Text)
}

var sharedRegistry sync.Mutex

// register waits for another goroutine while it holds a mutex of the package, as the registry of Prometheus does.
func register(_ context.Context, n *inprocess.Node) {
	sharedRegistry.Lock()
	defer sharedRegistry.Unlock()
	n.Log.Print("registering")
	for range 1000 {
		described := make(chan struct{})
		go close(described)
		<-described
	}
}

func TestAKillAtTheMomentOfAStartLeavesNoSharedMutexLocked(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Setenv(testreports.Variable, t.TempDir())
	setFlag(t, "stalemate.time", "1s")
	c := primaries("register", true)
	atStart(register)(t, &c)
	c.Replay(t, "testdata/kill-in-start.txt")
}
