package simulator

import (
	"context"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/experiment/internal/plan"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/toys"
)

// The search for a seed that hits a trouble's moment tries at most maxSeeds seeds. It tries fewer of a long run, so
// that their loads add up to about maxSearchedLoad. Neither limit depends on the machine, so the result does not either.
const (
	maxSeeds        = 20
	maxSearchedLoad = 10 * time.Minute
)

// confirmTrouble says whether the moment of a trouble came in a trial. If it did not, the text names a seed with which
// it does. The result is nil for a trouble that has no moment.
func confirmTrouble(ctx context.Context, p *plan.Plan, trouble *toys.Family, o *toys.Outcome) *runs.Trouble {
	result := trouble.Confirm(o)
	if result == nil || result.MomentCame {
		return result
	}
	tries := min(maxSeeds, max(1, int64(maxSearchedLoad/p.Load)))
	for seed := p.Seed + 1; seed <= p.Seed+tries; seed++ {
		other, err := p.WithSeed(seed)
		if err != nil {
			return result
		}
		played, err := playTrial(ctx, other, false)
		if err != nil { // the run itself is complete, and only lacks the advice
			return result
		}
		if trouble.Confirm(played.outcome).MomentCame {
			result.Text += fmt.Sprintf("; try --seed %d, which hits that moment", seed)
			return result
		}
	}
	result.Text += fmt.Sprintf("; no seed up to %d hits that moment either, so try a longer --time or more --clients", p.Seed+tries)
	return result
}
