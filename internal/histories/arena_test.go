package histories

import (
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

func TestAnArenaReturnsWhatWasStored(t *testing.T) {
	values := []Value{
		Nil, Bool(true), Bool(false), Int(0), Int(-7), Int(math.MaxInt64), Int(math.MinInt64), Float(0), Float(1.5),
		String(""), Keyword(""), String("a"), Keyword("a"), String("\xff"), List(Int(1)), Map(), String(strings.Repeat("x", maxStoredText)),
	}
	random := rand.New(rand.NewPCG(1, 2))
	for n := range 2000 {
		length := random.IntN(1 + random.IntN(2*maxStoredText))
		values = append(values, String(strings.Repeat("y", length)+strconv.Itoa(n)), values[random.IntN(len(values))])
	}
	var arena Arena
	stored := make([]Stored, len(values))
	for i, v := range values {
		stored[i] = arena.Store(v)
	}
	for i, want := range values {
		if got := arena.Load(stored[i]); got != want {
			t.Fatalf("value %d is %.50v, want %.50v", i, got, want)
		}
	}
}
