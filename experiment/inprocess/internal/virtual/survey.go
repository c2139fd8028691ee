package virtual

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/driving/preflight"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Survey finds out what only the leader serves, and notes that in the store's facts. Then it does the
// preflight, unless that is skipped. It is meant for run.Job.Preflight.
func Survey(ctx context.Context, data load.Data, spec load.Spec, skipPreflight bool) error {
	k := data.(*keySpace)
	store := k.cluster.deployment.System
	k.creator = k.newClient(store.Nodes[0], "")
	k.awaitWrites(ctx)
	tries := []systems.Op{k.Writing(probeKey, histories.Int(1))}
	for _, path := range store.Paths {
		tries = append(tries, k.Reading(probeKey, path.Name))
	}
	for _, op := range tries {
		only, unclear := k.onlyOneServes(ctx, op)
		if only {
			store.Facts.LeaderOnly = append(store.Facts.LeaderOnly, op.Path)
		}
		if unclear == nil || skipPreflight {
			continue
		}
		if errors.Is(unclear, context.DeadlineExceeded) { // every client at a follower would spend its time waiting
			return &PreflightError{unclear}
		}
		store.Facts.VagueFollowers = true
	}
	store.Facts.Surveyed = true
	k.creator = k.newClient(k.creator.node, "")
	if skipPreflight {
		return nil
	}
	checks := &preflight.Checks[exchange]{
		Words: k.Words, FinalPath: store.Paths[0].Name, Timeout: arrivalTimeout, Settle: spec.Settle, ArrivalTimeout: arrivalTimeout,
		Writer: k.creator.invokeForPreflight, Readers: k.Nodes(), Explain: explainMistake,
		OpenReader: func(_ context.Context, node, path, _ string) (preflight.Sender[exchange], func(), error) {
			return k.newClient(node, path).invokeForPreflight, func() {}, nil
		},
	}
	return checks.Run(ctx, spec.Paths)
}

// arrivalTimeout is how long a write may take to reach a node. See preflight.Checks.
const arrivalTimeout = 5 * time.Second

// A survey asks all nodes so many times, with this pause. Followers have found their leader by then.
const (
	surveyRounds   = 10
	surveyInterval = 500 * time.Millisecond
)

// onlyOneServes reports whether several nodes never did an operation at the same time. The error says that
// the others leave the outcome of a write open.
func (k *keySpace) onlyOneServes(ctx context.Context, op systems.Op) (only bool, unclear error) {
	nodes := k.Nodes()
	for range surveyRounds {
		time.Sleep(surveyInterval)
		limited, cancel := context.WithTimeout(ctx, arrivalTimeout)
		outcomes := make([]systems.Outcome, len(nodes))
		var wait sync.WaitGroup
		for i, node := range nodes {
			wait.Go(func() { outcomes[i] = k.askNode(limited, node, op) })
		}
		wait.Wait()
		cancel()
		served := 0
		unclear = nil
		for _, o := range outcomes {
			if o.Type == histories.OK {
				served++
			} else if o.Type == histories.Info && !errors.Is(unclear, context.DeadlineExceeded) {
				unclear = fmt.Errorf("one node accepts writes, but a %s at %s has an unknown outcome: %w\n"+
					"Do should return ErrRefused at once if its node does not lead", op.F, o.Node, o.Err)
			}
		}
		if served > 1 {
			return false, nil
		}
		if served == 0 {
			unclear = nil // the preflight reports that
		}
	}
	return true, unclear
}

// PreflightError reports an operation that does not work before any fault.
type PreflightError struct{ Err error }

func (e *PreflightError) Unwrap() error { return e.Err }

func (e *PreflightError) Error() string {
	return "preflight: " + e.Err.Error() + "\nIf the test is right and the store is wrong, use the setting skip-preflight."
}

// exchange implements preflight.Exchange.
type exchange struct {
	op      systems.Op
	outcome systems.Outcome
}

func (c *client) invokeForPreflight(ctx context.Context, op systems.Op) exchange {
	return exchange{op, c.Invoke(ctx, op)}
}

func (e exchange) Result() systems.Outcome              { return e.outcome }
func (e exchange) AskedNode() string                    { return e.outcome.Node }
func (exchange) LooksLikeError() (doubtful, empty bool) { return false, false }

var remedies = map[preflight.Kind]string{
	preflight.Refused:       "Do the nodes reach each other, and does Do know this operation?",
	preflight.Misread:       "Check that Do stores Op.Value under Op.Key, and that a read returns it.",
	preflight.NotAdded:      "Check that Do adds to what the key holds.",
	preflight.NotSwapped:    "Check that a cas compares with Op.Expected, and stores Op.Value.",
	preflight.AlwaysSwapped: "Do should return ErrConflict if the key does not have Op.Expected.",
	preflight.NotAbsent:     `Do should return "" and no error for a key that does not exist.`,
}

func explainMistake(kind preflight.Kind, e exchange, problem error) *preflight.Mistake {
	answer := "the value " + keyops.AsJSON(e.outcome.Value)
	if e.outcome.Err != nil {
		answer = "the error " + e.outcome.Err.Error()
	} else if e.outcome.Value.IsNil() {
		answer = "no value and no error"
	}
	asked := strings.TrimSuffix(fmt.Sprintf("%s %s %s", e.op.F, e.op.Key, keyops.AsJSON(e.op.Value)), " null")
	err := fmt.Errorf("%w\n  asked     %s at %s\n  answered  %s\n%s", problem, asked, e.outcome.Node, answer, remedies[kind])
	return &preflight.Mistake{Err: &PreflightError{err}, Unserved: kind == preflight.Refused, Stale: kind == preflight.Misread}
}
