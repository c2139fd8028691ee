package nemesis

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// A line of a fault script can wait for an event, as in "kill-node on * election #2". This file
// waits for the three kinds of events: elections, lines in a node's log, and operations on files,
// which its disk reports.

// The events that the nemesis observes itself. A system can also give names to log patterns, in
// systems.Signs.
const (
	electionEvent = "election"
	logLineEvent  = "log"
)

// eventPollInterval is how often elections and logs are checked while a fault waits for them.
const eventPollInterval = 2 * time.Millisecond

// eventCondition is the clause "on NODE EVENT [KEY] [after EVENT [KEY]] [#N] [within TIME]" of a script's line.
type eventCondition struct {
	node, kind, key string
	nth             int
	timeout         time.Duration  // the step is skipped after this long; 0 for never
	logPattern      *regexp.Regexp // set if the event is a line in a log
	previous        systems.FileOp // the operation that must come just before it, if it has a Kind
}

func isFileOpEvent(kind string) bool { return slices.Contains(fileOpKinds, systems.FileOpKind(kind)) }

// isPlainSync reports whether the event is one that every systems.Machine can await.
func (on *eventCondition) isPlainSync() bool {
	return on.kind == string(systems.FileSync) && on.previous.Kind == ""
}

// awaitEvent waits for an event of any kind. It returns the node at which that occurred. It may
// block the node until release is called, so that the fault hits at exactly that point. release may be nil.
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
	case on.isPlainSync():
		return awaitSync(ctx, p.Cluster, nodes, on.key, on.nth)
	default:
		return p.awaitFileOp(ctx, nodes, on)
	}
	return node, nil, err
}

// Elections collects the cluster's leaders from the history while it is being recorded, so that a
// nemesis knows who leads without querying the cluster. The zero value is ready for use.
type Elections struct {
	mu      sync.Mutex
	leaders []string
}

// Observe must be called with each event of the history. It ignores all but the start of a term of
// the cluster's leader.
func (e *Elections) Observe(event histories.Event) {
	// An event with a key is about the leader of that key, such as a Kafka partition.
	isAboutWholeCluster := event.Process == histories.Cluster && event.Key.IsNil()
	if isAboutWholeCluster && startsTerm(event) {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.leaders = append(e.leaders, event.Node)
	}
}

// startsTerm reports whether the event records that a node has become leader.
func startsTerm(event histories.Event) bool {
	return len(histories.Terms([]histories.Event{event})) > 0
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

// lastLeader returns the latest leader, or "". e may be nil.
func (e *Elections) lastLeader() string {
	if all := e.Leaders(); len(all) > 0 {
		return all[len(all)-1]
	}
	return ""
}

// awaitElection waits for the nth election from now on that one of the nodes wins, and returns the
// winner.
func (e *Elections) awaitElection(ctx context.Context, nodes []string, nth int) (string, error) {
	// next is the index of the next term to look at. The first leader was elected before the run.
	next := max(1, len(e.Leaders()))
	for sleepUntil(ctx, time.Now().Add(eventPollInterval)) {
		for leaders := e.Leaders(); next < len(leaders); next++ {
			if !slices.Contains(nodes, leaders[next]) {
				continue
			}
			nth--
			if nth == 0 {
				return leaders[next], nil
			}
		}
	}
	return "", ctx.Err()
}

// awaitLogLine follows the nodes' log files from their current end, and returns the node that logs
// the nth matching line. log returns the path of a node's log.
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
					break // the rest of the line has not been written yet
				}
				if pattern.MatchString(strings.TrimSuffix(partialLines[i], "\n")) {
					nth--
					if nth == 0 {
						return node, nil
					}
				}
				partialLines[i] = ""
			}
		}
	}
	return "", ctx.Err()
}
