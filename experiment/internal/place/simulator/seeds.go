package simulator

import (
	"context"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/experiment/internal/plan"
)

// The search for a seed that hits a trouble's moment tries at most maxSeeds seeds. It tries fewer of a long run, so
// that their loads add up to about maxSearchedLoad. Neither limit depends on the machine, so the result does not either.
const (
	maxSeeds        = 20
	maxSearchedLoad = 10 * time.Minute
)

// adviceToHitMoment returns what to append to the text of a trouble whose moment did not come. It
// names a seed with which it does. It is empty if the search fails, since the run itself is complete.
func adviceToHitMoment(ctx context.Context, p *plan.Plan) string {
	tries := min(maxSeeds, max(1, int64(maxSearchedLoad/p.Load)))
	for seed := p.Seed + 1; seed <= p.Seed+tries; seed++ {
		other, err := p.WithSeed(seed)
		if err != nil {
			return ""
		}
		played, err := playTrial(ctx, other, trialOptions{})
		if err != nil {
			return ""
		}
		if troubleNamed(p.Trouble).Confirm(played.outcome).MomentCame {
			return fmt.Sprintf("; try --seed %d, which hits that moment", seed)
		}
	}
	return fmt.Sprintf("; no seed up to %d hits that moment either, so try a longer --time or more --clients", p.Seed+tries)
}
