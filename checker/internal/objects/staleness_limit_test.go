package objects_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// Changes come a second apart, so the age of the last read is the time since its value was last replaced.
func TestALimitOnStalenessIsExactWithDeletes(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 113))
		story := "0s delete k nil"
		replacedAt := map[string]int{"nil": 1}
		const changes = 6
		for second := 1; second <= changes; second++ {
			value := []string{"nil", "1", "2", "3"}[random.IntN(4)]
			story += strings.Replace(fmt.Sprintf("; %ds write k %s", second, value), "write k nil", "delete k nil", 1)
			replacedAt[value] = second + 1
		}
		value := slices.Sorted(maps.Keys(replacedAt))[random.IntN(len(replacedAt))]
		story += fmt.Sprintf("; %ds read k %s", changes+1, value)
		limit := time.Duration(2*random.IntN(4)+1) * time.Second / 2
		want := checker.Holds
		if time.Duration(changes+1-replacedAt[value])*time.Second > limit {
			want = checker.Violated
		}
		v, err := checker.Check(t.Context(), script.History(t, story), checker.Options{Promise: checker.None, MaxStaleness: limit})
		if err != nil {
			t.Fatal(err)
		}
		if v.Kept != want {
			t.Fatalf("%s, within %v: got %s, want %s", story, limit, v.Kept, want)
		}
	}
}
