package virtual

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// An earlyCrash hits a node's first start, in which it creates its files. No schedule can do that, since a schedule
// begins with the load.
type earlyCrash struct {
	Action, Node string
	// Sync counts from 1. The node crashes just before that sync, or earlyCrashTimeout after its start if it has fewer.
	Sync int
}

const earlyCrashTimeout = time.Second

// earlyActions has what each does to the disk.
var earlyActions = map[string]*systems.PowerCut{"kill": nil, "power-loss": {}, "folder-power-loss": {Names: true}}

// parseEarlyCrash reads a text such as "power-loss n2 3". The result is zero for "" and "none".
func (s *System) parseEarlyCrash(text string) (earlyCrash, error) {
	if text == "" || text == "none" {
		return earlyCrash{}, nil
	}
	if words := strings.Fields(text); len(words) == 3 {
		_, isAction := earlyActions[words[0]]
		if nth, err := strconv.Atoi(words[2]); err == nil && nth > 0 && isAction && slices.Contains(s.memberNames(), words[1]) {
			return earlyCrash{Action: words[0], Node: words[1], Sync: nth}, nil
		}
	}
	return earlyCrash{}, fmt.Errorf(`first-start %q: expected none, or kill, power-loss or folder-power-loss with a node and the number of a sync, as in "kill %s 3"`, text, s.Nodes[0])
}

// EarlyCrashes lists the crashes during a first start from which a hunt chooses, as texts such as "kill
// n1 3", given the actions that it may use.
func (s *System) EarlyCrashes(actions []string) (all []string) {
	targets := s.memberNames()
	if s.IsElection { // its store has faults of its own, which the test may have left out
		targets = s.Nodes
	}
	for _, action := range actions {
		if _, isPossible := earlyActions[action]; !isPossible || !s.Seeded {
			continue
		}
		for _, node := range targets {
			for _, nth := range []int{1, 1, 2, 2, 3, 3, 4, 4, 5, 6, 7, 8, 9, 10, 11, 12} {
				all = append(all, fmt.Sprint(action, " ", node, " ", nth))
			}
		}
	}
	return all
}

// startFirst starts a node for the first time, and again if an early crash hits it.
func (n *node) startFirst(ctx context.Context) error {
	place := n.cluster.deployment
	crash, err := place.System.parseEarlyCrash(place.EarlyCrash)
	if err != nil {
		return err
	}
	if crash.Node != n.name {
		return n.start(ctx)
	}
	started := make(chan error, 1)
	time.AfterFunc(time.Microsecond, func() { started <- n.start(ctx) }) // once its syncs are counted
	if err := errors.Join(n.crashEarly(ctx, crash), <-started); err != nil {
		return err
	}
	err = n.start(ctx)
	if died, ok := errors.AsType[*local.DiedError](err); ok { // the same start has succeeded in the survey, so this is a finding
		place.Supervisor.Exited(Exit{IncarnationID: IncarnationID{Node: n.name}, Status: 1, Line: died.Line, Text: died.Tail})
	}
	return err
}

func (n *node) crashEarly(ctx context.Context, crash earlyCrash) error {
	limited, cancel := context.WithTimeout(ctx, earlyCrashTimeout)
	defer cancel()
	moment := fmt.Sprintf("%v after its first start", earlyCrashTimeout)
	if release, err := n.disk.AwaitSync(limited, "*", crash.Sync); err == nil {
		defer release()
		moment = fmt.Sprintf("just before sync %d of its first start", crash.Sync)
	}
	story := fmt.Sprintf("before the load, %s hit %s %s, by the setting first-start=%q", crash.Action, n.name, moment, n.cluster.deployment.EarlyCrash)
	n.log.writeLine("stalemate: " + story)
	n.cluster.deployment.Supervisor.CrashedEarly(n.name, story)
	cut := earlyActions[crash.Action]
	if cut == nil {
		return n.kill()
	}
	n.powerLosses.Add(1)
	defer n.powerLosses.Add(-1)
	if err := n.kill(); err != nil {
		return err
	}
	_, err := n.disk.LosePower(ctx, *cut)
	return err
}
