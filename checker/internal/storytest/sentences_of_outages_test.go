package storytest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// A cluster of three refuses all writes from 2 s to 12 s. Two faults follow each other meanwhile, and each may be left out
// of the record. Under each of them, clients try some of the nodes.
func TestSentencesAboutAnOutageAgreeWithWhatHappened(t *testing.T) {
	nodes := []string{"a", "b", "c"}
	for seed := range scale.Count(t, 600) {
		r := rand.New(rand.NewPCG(uint64(seed), 9))
		steps := []string{"default lasts=1ms", "0s members a b c", "1s a write 1"}
		var tried []string
		mostRecordedDown := 0
		fewestRecordedDown := len(nodes)
		for _, from := range []int{2000, 7000} {
			down := nodes[:1+r.IntN(2)]
			if isRecorded := r.IntN(3) > 0; isRecorded {
				targets := strings.Join(down, " ")
				steps = append(steps, fmt.Sprintf("%dms start-kill %s; %dms stop-kill %s", from-100, targets, from+4800, targets))
				mostRecordedDown = max(mostRecordedDown, len(down))
				fewestRecordedDown = min(fewestRecordedDown, len(down))
			}
			known := nodes[:1+r.IntN(len(nodes))]
			for at := from; at < from+5000; at += 500 {
				node := known[r.IntN(len(known))]
				tried = append(tried, node)
				steps = append(steps, fmt.Sprintf("%dms %s write %d fail", at, node, at))
			}
		}
		screen, _ := screenOf(t, script.History(t, append(steps, "12s c write 2; 13s b read 2")...), checker.Options{})
		triedOnlyA := slices.Max(tried) == "a"
		checkClaims(t, seed, screen, []claim{
			{"From 2.0 s to 11.5 s no write succeeded", true, true},
			{"with no fault recorded", mostRecordedDown == 0, mostRecordedDown == 0},
			{"no majority was connected", mostRecordedDown > 1, mostRecordedDown > 1},
			{"although it hit only a minority", fewestRecordedDown == 1, false},
			{"went to a.", triedOnlyA, triedOnlyA && mostRecordedDown == 1},
			{"went to a and b", slices.Max(tried) == "b", false},
			{" a majority was connected", false, false},
			{"A majority was connected", false, false},
		})
	}
}
