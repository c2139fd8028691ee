package simulator

import (
	"context"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// The search for a seed that hits a trouble's moment tries at most maxSeeds seeds. It tries fewer of a long run, so
// that their loads add up to about maxSearchedLoad. Neither limit depends on the machine, so the result does not either.
const (
	maxSeeds        = 20
	maxSearchedLoad = 10 * time.Minute
)

// SeedThatTriggersRace returns the first seed that triggers the race of the plan's trouble. It starts at the plan's seed, and
// returns that seed if there is none within the limits, or if the run aims at no race.
func SeedThatTriggersRace(ctx context.Context, p *plan.Plan) int64 {
	if _, hasRace := troubles.Named(p.Trouble); !hasRace || p.Workload != toys.Leadership {
		return p.Seed
	}
	if seed, found, _ := searchSeeds(ctx, p, p.Seed); found { // the run itself reports an error
		return seed
	}
	return p.Seed
}

// adviceToHitMoment returns what to append to the text of a trouble that a simulation has not tested. It names a seed that
// does. It is empty if the trouble was tested, or if the search fails, since the run itself is complete.
func adviceToHitMoment(ctx context.Context, p *plan.Plan, s Simulation) string {
	if isTested, err := runcheck.IsTroubleTested(ctx, s.Info, s.Events); err != nil || isTested {
		return ""
	}
	switch seed, found, err := searchSeeds(ctx, p, p.Seed+1); {
	case err != nil:
		return ""
	case found:
		return fmt.Sprintf("; try --seed %d, which hits that moment", seed)
	default:
		text := fmt.Sprintf("; no seed up to %d hits that moment either", seed)
		return runs.WithAdvice(text, s.Info.AdviseRaising(runs.FlagTime, runs.FlagClients))
	}
}

// searchSeeds simulates the plan with one seed after another, until its trouble hits its moment. It returns the last
// seed that it tried.
func searchSeeds(ctx context.Context, p *plan.Plan, first int64) (last int64, found bool, _ error) {
	last = p.Seed + min(maxSeeds, max(1, int64(maxSearchedLoad/p.Load)))
	for seed := first; seed <= last; seed++ {
		other, err := p.WithSeed(seed)
		if err != nil {
			return seed, false, err
		}
		played, err := playTrial(ctx, other, trialOptions{})
		if err != nil {
			return seed, false, err
		}
		info := other.RunInfo("", nil)
		info.Trouble = troubleNamed(p.Trouble).Confirm(played.outcome)
		isTested, err := runcheck.IsTroubleTested(ctx, info, withDeclarations(other, played.outcome.Events))
		if err != nil || isTested {
			return seed, isTested, err
		}
	}
	return last, false, nil
}
