package cycle

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

const never = 100

// drawGraph returns the edges of a small graph, and the length of the shortest way between
// any two nodes, or never.
func drawGraph(t *rapid.T) ([][2]int32, [][]int) {
	nodes := rapid.IntRange(1, 7).Draw(t, "nodes")
	edges := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) [2]int32 {
		end := rapid.Int32Range(0, int32(nodes-1))
		return [2]int32{end.Draw(t, "from"), end.Draw(t, "to")}
	}), 0, 12).Draw(t, "edges")

	away := make([][]int, nodes)
	for i := range away {
		away[i] = slices.Repeat([]int{never}, nodes)
	}
	for _, e := range edges {
		away[e[0]][e[1]] = 1
	}
	for k := range nodes {
		for i := range nodes {
			for j := range nodes {
				away[i][j] = min(away[i][j], away[i][k]+away[k][j])
			}
		}
	}
	return edges, away
}

// TestShortest compares the cycle with the lengths of all ways from a node back to it.
func TestShortest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		edges, away := drawGraph(t)
		nodes := len(away)
		starts := rapid.SliceOfNDistinct(rapid.Int32Range(0, int32(nodes-1)), 0, nodes, rapid.ID).Draw(t, "starts")
		want := never
		for _, s := range starts {
			want = min(want, away[s][s])
		}

		got := Shortest(nodes, starts, func(n int32) [][2]int32 {
			return slices.DeleteFunc(slices.Clone(edges), func(e [2]int32) bool { return e[0] != n })
		}, func(e [2]int32) int32 { return e[1] })
		if want == never {
			if got != nil {
				t.Fatalf("found %v where there is no cycle", got)
			}
			return
		}
		if len(got) != want || !slices.Contains(starts, got[0][0]) {
			t.Fatalf("found %v, want a cycle of %d edges through one of %v", got, want, starts)
		}
		for i, e := range got {
			if next := got[(i+1)%len(got)]; e[1] != next[0] || !slices.Contains(edges, e) {
				t.Fatalf("%v is no cycle of this graph", got)
			}
		}
	})
}

func TestComponentsAreTheNodesThatLeadToEachOther(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		edges, away := drawGraph(t)
		next := func(n int32, at uint32) (int32, uint32) {
			for ; int(at) < len(edges); at++ {
				if edges[at][0] == n {
					return edges[at][1], at + 1
				}
			}
			return End, at
		}
		c := FindComponents(len(away), nil, next)
		again := FindComponents(len(away), c, next)
		for i := range int32(len(away)) {
			for j := range i {
				together := away[i][j] < never && away[j][i] < never
				both := func(part []int32) bool { return slices.Contains(part, i) && slices.Contains(part, j) }
				if together != (c.Of[i] == c.Of[j]) || together != slices.ContainsFunc(c.Cycles, both) || together != slices.ContainsFunc(again.Cycles, both) {
					t.Fatalf("%d and %d lead to each other: %v; found %v, and within that %v", i, j, together, c, again)
				}
			}
		}
		for _, e := range edges {
			if c.Of[e[0]] > c.Of[e[1]] {
				t.Fatalf("%v leads to an earlier part: %v", e, c.Of)
			}
		}
	})
}

func TestOfEqualCyclesTheFirstIsKept(t *testing.T) {
	// 0 and 1 lead to each other, and so do 2 and 3. An edge is the node that it leads to.
	got := Shortest(4, []int32{0, 2}, func(n int32) []int32 { return []int32{n ^ 1} }, func(e int32) int32 { return e })
	if want := []int32{1, 0}; !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
}
