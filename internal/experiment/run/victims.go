package run

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const (
	// recoveryTimeout is how long the next fault waits for the victims of the last.
	recoveryTimeout      = 15 * time.Second
	recoveryPollInterval = 50 * time.Millisecond
	// maxUnreportedRecovery is a wait that is not worth a word.
	maxUnreportedRecovery = 2 * time.Second
)

// victimTracker keeps a fault from beginning before the victims of the last fault are back. A member of MySQL
// rejoins some seconds after its partition has healed. If another is cut off meanwhile, no majority is
// left, and nothing is tested.
type victimTracker struct {
	*activeRun
	// lost are the nodes that did not come back, and are not waited for again.
	lost     []string
	warnings []verdicts.Note
}

// awaitRecovery implements nemesis.Nemesis.AwaitVictims.
func (v *victimTracker) awaitRecovery(ctx context.Context, fault histories.Fault) (goOn bool) {
	limit := recoveryTimeout
	election := v.clients.Election
	if election != nil { // a lease may have to run out
		limit = max(limit, v.Settle)
	}
	healed := time.Now()
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for _, node := range fault.Targets {
		if slices.Contains(v.lost, node) {
			continue
		}
		why := v.whyAway(limited, node, healed)
		for why != "" && sleep.For(limited, recoveryPollInterval) {
			why = v.whyAway(limited, node, healed)
		}
		if waited := time.Since(healed); why != "" && waited > maxUnreportedRecovery {
			v.lost = append(v.lost, node)
			v.warnNotRecovered(node, fault.Name, why, waited, ctx.Err() != nil)
		}
	}
	return election == nil || election.HasLeader()
}

func (v *victimTracker) whyAway(ctx context.Context, node string, healed time.Time) string {
	if why := v.whyAwayByRole(node, healed); why != "" {
		return why
	}
	if isReady := v.cluster.Can.IsReady; isReady != nil && !isReady(ctx, node) {
		return "it was not ready"
	}
	return ""
}

func (v *victimTracker) warnNotRecovered(node, fault, why string, waited time.Duration, runEnded bool) {
	effect := runs.WithAdvice("Later faults may have met a weakened cluster", v.run.Info.AdviseRaising(runs.FlagFaultRest))
	if runEnded {
		effect = runs.WithAdvice("The run ended before another fault could begin", v.run.Info.AdviseRaising(runs.FlagTime))
	}
	text := fmt.Sprintf("%s was not back %v after the end of %s: %s. %s", node, waited.Round(time.Second), fault, why, effect)
	v.warnings = append(v.warnings, verdicts.Note{Code: verdicts.CodeNotBack, Text: text})
}
