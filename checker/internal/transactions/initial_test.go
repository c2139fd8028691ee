package transactions_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestTransactionsThatBeginWithZeroAreJudgedAsThoseThatBeginEmpty(t *testing.T) {
	for seed := range uint64(400) {
		random := rand.New(rand.NewPCG(seed, 113))
		values := [][]string{{"FIRST"}, {"FIRST"}}
		story := ""
		for n := range 5 {
			read := random.IntN(2)
			key := random.IntN(2)
			story += fmt.Sprintf("%d: txn [[:r %d %s] [:w %d %d]] lasts=15ms\n", n%3, read, values[read][random.IntN(len(values[read]))], key, n+1)
			values[key] = append(values[key], fmt.Sprint(n+1))
		}
		o := []checker.Options{{}, {Promise: checker.Causal}, {Model: checker.Registers}}[seed%3]
		judge := func(first histories.Value) string {
			o.Default = first
			v, err := checker.Check(t.Context(), script.History(t, strings.ReplaceAll(story, "FIRST", first.EDN())), o)
			if err != nil {
				return err.Error()
			}
			return fmt.Sprint(v.Class, v.Levels, v.AnomalyCounts, v.StaleReads)
		}
		empty := judge(histories.Nil)
		if zero := judge(histories.Int(0)); zero != empty && !strings.Contains(empty, checker.ErrNothingChecked.Error()) {
			t.Fatalf("%s\nfrom nil: %s\nfrom 0:   %s", story, empty, zero)
		}
	}
}
