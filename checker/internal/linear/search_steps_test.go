package linear

import (
	"context"
	"math/rand/v2"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// What the search leaves out and in which order it tries the rest decides no answer, but
// how soon there is one. The number of steps is the same on every machine.
func TestTheSearchTakesFewSteps(t *testing.T) {
	for _, c := range []struct {
		crowd
		spoiled  int   // reads of random values, which make it violated
		maxSteps int64 // about a tenth more than it took
	}{
		{crowd{5, 1000, 5, 20}, 0, 8_800},
		{crowd{20, 1000, 5, 5}, 0, 11_600},
		{crowd{20, 1000, 30, 20}, 0, 11_500},
		{crowd{60, 1000, 30, 0}, 0, 486_000},
		{crowd{5, 5000, 30, 20}, 0, 359_000},
		{crowd{20, 5000, 100, 1}, 3, 9_400},
		{crowd{20, 2000, 300, 2}, 3, 5_300},
	} {
		r := rand.New(rand.NewPCG(1, 77))
		h, ops := c.history(r)
		c.spoil(r, h, c.spoiled)
		p, err := model.Compile(h, ops, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, 0)
		if err != nil {
			t.Fatal(err)
		}
		b := searchBudget{memory: DefaultMemory}
		want := Holds
		if c.spoiled > 0 {
			want = Violated
		}
		if r := windowedKey(context.Background(), &p, &b); r.answer != want || b.taken > c.maxSteps {
			t.Errorf("%+v: %s after %d steps, want %s after at most %d", c, r.answer, b.taken, want, c.maxSteps)
		}
	}
}
