package restart

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// What a node does after a start.
const (
	serves  = "serves"
	refuses = "refuses" // it exits, which is worth a retry
	crashes = "crashes"
	hangs   = "hangs"
)

const startTime = 3 * time.Second

// scriptedCluster has nodes that do the next step of their script at each start, and repeat the last.
type scriptedCluster struct {
	scripts map[string][]string

	mu      sync.Mutex
	starts  map[string]int
	started map[string]time.Time
}

func (c *scriptedCluster) start(_ context.Context, node string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.starts[node]++
	c.started[node] = time.Now()
	return nil
}

func (c *scriptedCluster) state(node string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	script := c.scripts[node]
	if c.starts[node] == 0 {
		return hangs
	}
	step := script[min(c.starts[node], len(script))-1]
	if step == serves && time.Since(c.started[node]) < startTime {
		return hangs
	}
	return step
}

func (c *scriptedCluster) serves(_ context.Context, node string) error {
	if c.state(node) != serves {
		return errors.New("connection refused")
	}
	return nil
}

func (c *scriptedCluster) died() error {
	return systems.Each(map[string]string{"a": "a", "b": "b"}, func(node string) error {
		if state := c.state(node); state == refuses || state == crashes {
			return &local.DiedError{Node: node, Line: state}
		}
		return nil
	})
}

// outcomeOf returns what has ended a restart.
func outcomeOf(err error) string {
	if died, isExit := errors.AsType[*local.DiedError](err); isExit {
		return died.Node + " " + died.Line
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return hangs
	}
	if err != nil {
		return err.Error()
	}
	return serves
}

func TestTwoNodesRestartAtOnce(t *testing.T) {
	isRefusal := func(died *local.DiedError) bool { return died.Line == refuses }
	for name, test := range map[string]struct {
		a, b         []string
		isWorthRetry func(*local.DiedError) bool
		want         [2]string
		startsOfA    int
	}{
		"both serve":                     {[]string{serves}, []string{serves}, isRefusal, [2]string{serves, serves}, 1},
		"both exit at first":             {[]string{refuses, serves}, []string{refuses, refuses, serves}, isRefusal, [2]string{serves, serves}, 2},
		"only the other exits":           {[]string{serves}, []string{refuses, serves}, isRefusal, [2]string{serves, serves}, 1},
		"the other never stops exiting":  {[]string{serves}, []string{refuses}, isRefusal, [2]string{serves, "b refuses"}, 1},
		"a crash ends both":              {[]string{hangs}, []string{refuses, crashes, serves}, isRefusal, [2]string{"b crashes", "b crashes"}, 1},
		"without a rule, an exit counts": {[]string{refuses, serves}, []string{hangs}, nil, [2]string{"a refuses", "a refuses"}, 1},
		"a node that hangs is left":      {[]string{hangs}, []string{serves}, isRefusal, [2]string{hangs, serves}, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := &scriptedCluster{scripts: map[string][]string{"a": test.a, "b": test.b}, starts: map[string]int{}, started: map[string]time.Time{}}
			p := Procedure{Start: c.start, Died: c.died, Serves: c.serves, IsWorthRetry: test.isWorthRetry}
			got := background.Map([]string{"a", "b"}, func(node string) string { return outcomeOf(p.Run(t.Context(), node)) })
			if [2]string(got) != test.want || c.starts["a"] != test.startsOfA {
				t.Errorf("%s: got %q after the starts %v, want %q", name, got, c.starts, test.want)
			}
		})
	}
}
