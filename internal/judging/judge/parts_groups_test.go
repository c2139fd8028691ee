package judge

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

func TestEachFileJoinsTheFirstGroupWithoutItsClients(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		parts := []Part{{Clients: Clients{"a": true, "b": true}}}
		for range random.IntN(30) {
			parts = append(parts, Part{Clients: Clients{strconv.Itoa(random.IntN(5)): true, strconv.Itoa(random.IntN(5)): true}})
		}
		var want [][]int
		var clients []Clients
		for i, p := range parts {
			group := slices.IndexFunc(clients, func(c Clients) bool { return !c.overlaps(p.Clients) })
			if group < 0 {
				group = len(want)
				want = append(want, nil)
				clients = append(clients, Clients{})
			}
			want[group] = append(want[group], i)
			maps.Copy(clients[group], p.Clients)
		}
		got := xslices.ConvertAll(Groups(parts), func(g Group) []int { return g.Files })
		if !slices.EqualFunc(got, want, slices.Equal) {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
}
