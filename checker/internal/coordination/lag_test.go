package coordination

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// laggingDeeds plays a correct service with two folders of two nodes each, whose reads sometimes
// show an earlier state. Zxids are true. lagged reports whether a read lacked a change.
func laggingDeeds(r *rand.Rand) (deeds []deed, lines []string, lagged bool) {
	type state struct {
		world
		zxids [2]int // of the last change of each folder
	}
	past, epochs, free := []state{{}}, []int{0}, r.Perm(3)
	var created []int
	var pending []deed
	move := func(to world) {
		next := state{to, past[len(past)-1].zxids}
		for n, owner := range past[len(past)-1].owner {
			if owner != to.owner[n] {
				next.zxids[n/2] = len(past)
			}
		}
		past = append(past, next)
	}
	for step := range 14 + r.IntN(12) {
		now := past[len(past)-1]
		d := deed{session: 1 + r.IntN(3), epoch: epochs[r.IntN(len(epochs))], unknown: r.IntN(3) > 0}
		if leader := now.owner[0]; leader > 0 && r.IntN(3) > 0 {
			d.session = leader
		}
		switch n := r.IntN(16); {
		case n < 2 && step > 8:
			move(now.end(d.session))
			continue
		case n == 2 && len(pending) > 0:
			n := r.IntN(len(pending))
			if w, ok := now.after(pending[n]); ok {
				move(w)
				pending = slices.Delete(pending, n, n+1)
			}
			continue
		case n < 4:
			d.f, d.epoch = Elect, 100*(len(deeds)+1)
		case n < 7 && len(created) < 3:
			d.f, d.node, d.ephemeral = Create, 1+free[len(created)], r.IntN(3) > 0
		case n == 7 && len(created) > 0:
			d.f, d.node = Delete, created[r.IntN(len(created))]
		default:
			folder, shown := r.IntN(2), now
			if !lagged && step > 8 && r.IntN(2) == 0 {
				shown = past[max(len(past)-2-r.IntN(3), 0)]
			}
			d = deed{f: Read, listed: shown.listed()}
			for n := range d.listed {
				d.elsewhere[n] = n/2 != folder
				d.listed[n] = d.listed[n] && !d.elsewhere[n]
			}
			lagged = lagged || shown.zxids[folder] != now.zxids[folder]
			deeds, lines = append(deeds, d), append(lines, d.line(fmt.Sprint("k", folder), shown.zxids[folder]))
			continue
		}
		switch w, ok := now.after(d); {
		case ok && (!d.unknown || r.IntN(2) == 0):
			move(w)
		case d.unknown:
			pending = append(pending, d)
		default:
			continue
		}
		deeds, lines = append(deeds, d), append(lines, d.line(fmt.Sprint("k", d.node/2), len(past)-1))
		if d.f == Create {
			created = append(created, d.node)
		} else if d.f == Elect && !d.unknown {
			epochs = append(epochs, d.epoch)
		}
	}
	return deeds, lines, lagged
}

// Reads that lag are at most stale. They pass as current only if some order has them so, and they
// always do if they are.
func TestReadsThatLagAgreeWithEveryOrder(t *testing.T) {
	histories := scale.Count(t, 400)
	current := 0
	seeds := []uint64{2465} // in which only the replay notices the lag
	for seed := range uint64(histories) {
		seeds = append(seeds, seed)
	}
	for _, seed := range seeds {
		deeds, lines, lagged := laggingDeeds(rand.New(rand.NewPCG(seed, 2)))
		r, err := checkLines(t, append([]string{read("k0", 0, "")}, lines...)...)
		if err != nil {
			t.Fatal(err)
		}
		passes := len(r.Stale) == 0 && r.MaybeStale < 0
		switch {
		case r.Unexplained >= 0 || len(r.Anomalies) > len(r.Stale) || (!passes && !lagged):
			t.Errorf("seed %d: found %+v in\n%s", seed, r, strings.Join(lines, "\n"))
		case passes && lagged && !explained(deeds):
			t.Errorf("seed %d: no order has all reads current in\n%s", seed, strings.Join(lines, "\n"))
		case passes:
			current++
		}
	}
	if current < histories/4 || current > 9*histories/10 {
		t.Errorf("%d of %d histories passed", current, histories)
	}
}
