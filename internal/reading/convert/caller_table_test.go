package convert

import (
	"math/rand/v2"
	"testing"
)

func TestACallerTableIsAMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 4))
	var table callerTable[int]
	want := map[caller]int{}
	for i := range 5000 {
		who := caller(random.IntN(3 * maxListedCallers))
		if random.IntN(2) == 0 {
			table.set(who, i)
			want[who] = i
			continue
		}
		v, has := want[who]
		delete(want, who)
		had := table.has(who)
		if got, ok := table.take(who); got != v || ok != has || had != has || table.len() != len(want) {
			t.Fatalf("step %d: got %d, %v; want %d, %v", i, got, ok, v, has)
		}
	}
}
