package nemesis

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

// trigger is a kind of event that a cluster reports, and that a fault can wait for.
type trigger struct {
	name      string
	available func(systems.Shape) error
	// await returns where the nth event at any of the nodes took place. It may hold that node
	// until release, which may be nil, is called.
	await func(ctx context.Context, c systems.Cluster, nodes []string, key string, nth int) (node string, release func(), err error)
}

// The events that the nemesis notices itself, besides systems.Signs.
const (
	electionEvent = "election"
	logLineEvent  = "log"
)

// eventPollInterval is how often elections and logs are looked at while a fault waits for them.
const eventPollInterval = 2 * time.Millisecond

// eventCondition is the event that a step waits for.
type eventCondition struct {
	node, kind, key string
	nth             int
	timeout         time.Duration  // after which the step is left out; 0 for never
	logPattern      *regexp.Regexp // if it is a line in a log
	trigger         trigger        // if the cluster reports it
}

// awaitEvent is like trigger.awaitEvent for any cue.
func (p *injector) awaitEvent(ctx context.Context, on *eventCondition) (node string, release func(), err error) {
	nodes, err := resolveWatchedNodes(ctx, p.Cluster, on.node, p.knownLeader)
	if err != nil {
		return "", nil, err
	}
	switch {
	case on.logPattern != nil:
		node, err = awaitLogLine(ctx, nodes, p.Log, on.logPattern, on.nth)
	case on.kind == electionEvent:
		node, err = p.Elections.awaitElection(ctx, nodes, on.nth)
	default:
		return on.trigger.await(ctx, p.Cluster, nodes, on.key, on.nth)
	}
	return node, nil, err
}

// Elections tells a nemesis who leads.
type Elections struct {
	mu      sync.Mutex
	leaders []string
}

// Observe takes an event of the history that is being recorded.
func (e *Elections) Observe(event histories.Event) {
	if event.Process == histories.Cluster && event.Key.IsNil() && len(histories.Terms([]histories.Event{event})) > 0 {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.leaders = append(e.leaders, event.Node)
	}
}

// Leaders returns the leader of each term so far.
func (e *Elections) Leaders() []string {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clip(e.leaders)
}

func (e *Elections) lastLeader() string {
	if all := e.Leaders(); len(all) > 0 {
		return all[len(all)-1]
	}
	return ""
}

// awaitElection returns the winner of the nth election that one of the nodes wins from now on.
func (e *Elections) awaitElection(ctx context.Context, nodes []string, nth int) (string, error) {
	seen := max(1, len(e.Leaders())) // the first leader was elected before the run
	for sleepUntil(ctx, time.Now().Add(eventPollInterval)) {
		for all := e.Leaders(); seen < len(all); seen++ {
			if slices.Contains(nodes, all[seen]) {
				if nth--; nth == 0 {
					return all[seen], nil
				}
			}
		}
	}
	return "", ctx.Err()
}

// awaitLogLine returns the node that logs the nth matching line from now on.
func awaitLogLine(ctx context.Context, nodes []string, log func(node string) string, pattern *regexp.Regexp, nth int) (string, error) {
	if log == nil {
		return "", errors.New("the nodes' logs are not known")
	}
	logs := make([]*bufio.Reader, len(nodes))
	partialLines := make([]string, len(nodes))
	for i, node := range nodes {
		f, err := os.Open(log(node))
		if err != nil {
			return "", err
		}
		defer f.Close()
		if _, err := f.Seek(0, io.SeekEnd); err != nil {
			return "", err
		}
		logs[i] = bufio.NewReader(f)
	}
	for sleepUntil(ctx, time.Now().Add(eventPollInterval)) {
		for i, node := range nodes {
			for {
				text, err := logs[i].ReadString('\n')
				partialLines[i] += text
				if err != nil {
					break
				}
				if pattern.MatchString(partialLines[i][:len(partialLines[i])-1]) {
					if nth--; nth == 0 {
						return node, nil
					}
				}
				partialLines[i] = ""
			}
		}
	}
	return "", ctx.Err()
}
