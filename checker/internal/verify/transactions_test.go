package verify_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestForgedCertificatesOfTransactionsAreRefused(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, story        string
		commits, snapshots []int32
		want               error
	}{
		{"lag", "txn [[:w x 1]]; txn [[:w x 2]]; txn [[:r x 1]]", []int32{0, 1}, []int32{0, 0, 1}, nil},
		{"write skew", "0s..1s txn [[:r x nil] [:w y 1]]; 0s..1s txn [[:r y nil] [:w x 1]]", []int32{0, 1}, []int32{0, 0}, nil},
		{"own appends", "txn [[:append x 1]]; txn [[:append x 2] [:append x 3] [:r x [1 2 3]]]", []int32{0, 1}, []int32{0, 1}, nil},
		{"a timeout without effect", "txn [[:w x 1]] info; txn [[:r x nil]]", nil, []int32{0, 0}, nil},
		{"an aborted read", "txn [[:w x 1]] fail; txn [[:r x 1]]", []int32{0}, []int32{0, 1}, verify.ErrNotCommitted},
		{"no such transaction", "txn [[:w x 1]]", []int32{0, 1}, []int32{0}, verify.ErrNotCommitted},
		{"a lost commit", "txn [[:w x 1]]; txn [[:r x nil]]", nil, []int32{0, 0}, verify.ErrWriterMisplaced},
		{"two commits of one", "0s..1s txn [[:w x 1]]; txn [[:w x 2]]", []int32{0, 1, 0}, []int32{0, 0}, verify.ErrWriterMisplaced},
		{"an intermediate read", "txn [[:w x 1] [:w x 2]]; txn [[:r x 1]]", []int32{0}, []int32{0, 1}, verify.ErrNoSuchState},
		{"a part of a commit", "txn [[:append x 1] [:append x 2]]; txn [[:r x [1]]]", []int32{0}, []int32{0, 1}, verify.ErrNotItsSnapshot},
		{"a gap in a list", "txn [[:append x 1]]; txn [[:append x 2]]; txn [[:r x [2]]]", []int32{0, 1}, []int32{0, 0, 2}, verify.ErrNoSuchState},
		{"a wrong first element", "txn [[:append x 1]]; txn [[:append x 2]]; txn [[:r x [7 2]]]", []int32{0, 1}, []int32{0, 0, 2}, verify.ErrNoSuchState},
		{"a fractured read", "txn [[:w x 1] [:w y 1]]; txn [[:r x 1] [:r y nil]]", []int32{0}, []int32{0, 1}, verify.ErrNotItsSnapshot},
		{"a missed own write", "txn [[:w x 1] [:r x nil]]", []int32{0}, []int32{0}, verify.ErrMissesOwnWrite},
		{"a missed own append", "txn [[:append x 1] [:r x []]]", []int32{0}, []int32{0}, verify.ErrMissesOwnWrite},
		{"a read of its future", "txn [[:r x 1] [:w x 1]]", []int32{0}, []int32{1}, verify.ErrReadsAfterOwnWrite},
		{"circular reads", "0s..1s txn [[:r x 1] [:w y 1]]; txn [[:r y 1] [:w x 1]]", []int32{0, 1}, []int32{2, 1}, verify.ErrSnapshotAfterCommit},
		{"a snapshot beyond the end", "txn [[:w x 1]]; txn [[:r x 1]]", []int32{0}, []int32{0, 2}, verify.ErrSnapshotAfterCommit},
		{"versions of steps", "0s..1s txn [[:w x 1 5]]; txn [[:w x 2 4]]", []int32{0, 1}, []int32{0, 0}, verify.ErrVersionOutOfOrder},
		{"versions of transactions", "0s..1s txn [[:w x 1]] version=5; txn [[:w x 2]] version=4", []int32{0, 1}, []int32{0, 0}, verify.ErrVersionOutOfOrder},
		{"two versions of a value", "txn [[:w x 1 5]]; txn [[:r x 1 6]]", []int32{0}, []int32{0, 1}, verify.ErrVersionOutOfOrder},
		{"a list in a register", "txn [[:w x 1]]; txn [[:r x [1]]]", []int32{0}, []int32{0, 1}, verify.ErrStepOfOtherModel},
		{"real time", "txn [[:w x 1]]; txn [[:w y 1]]", []int32{1, 0}, []int32{0, 0}, verify.ErrAgainstRealTime},
		{"a node that goes back", "txn [[:w x 1]]; txn [[:w y 1]]; b txn [[:r y 1]]; b txn [[:r x nil]]", []int32{0, 1}, []int32{0, 0, 2, 0}, verify.ErrReadGoesBack},
		{"a stale final read", "txn [[:w x 1]]; final-reads; txn [[:r x nil]]", []int32{0}, []int32{0, 0}, verify.ErrFinalReadIsStale},
	} {
		model := verify.Transactions{AreLists: strings.Contains(c.story, "append")}
		if _, err := model.OrderedLag(script.History(t, c.story), c.commits, c.snapshots); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, err, c.want)
		}
	}
}

func TestAReplayOfTransactionsNamesTheRecordedOperations(t *testing.T) {
	t.Parallel()
	h := script.History(t, "txn [[:append x 1] [:append y 1]]; txn [[:append y 2]]; txn [[:r x [1]] [:r y [1]]]")
	replay, err := verify.Transactions{AreLists: true}.ReplayKeys(h, [][]int32{{0}, {0, 1}})
	if err != nil {
		t.Fatal(err)
	}
	if stale := slices.Collect(replay.StaleReads); len(stale) != 1 || stale[0].Read != 2 || stale[0].Missed != 1 {
		t.Errorf("the stale reads are %v, want 2 which missed 1", stale)
	}
}

// randomTransactions returns a story of four transactions on the keys 0 and 1, whose reads return any states.
func randomTransactions(r *rand.Rand, areLists bool) (story []string) {
	var written [2][]int
	for n := range 4 {
		var steps []string
		for m := range 1 + r.IntN(2) {
			key := r.IntN(2)
			value := 10*n + m + 1
			seen := slices.Clone(written[key][:r.IntN(len(written[key])+1)])
			switch {
			case r.IntN(5) > n && areLists:
				written[key] = slices.Insert(written[key], max(0, len(written[key])-r.IntN(4)/3), value)
				steps = append(steps, fmt.Sprintf("[:append %d %d]", key, value))
			case r.IntN(5) > n && !areLists:
				written[key] = append(written[key], value)
				steps = append(steps, fmt.Sprintf("[:w %d %d]", key, value))
			case len(seen) == 0:
				steps = append(steps, fmt.Sprintf("[:r %d nil]", key))
			case areLists:
				steps = append(steps, fmt.Sprintf("[:r %d %v]", key, seen))
			default:
				steps = append(steps, fmt.Sprintf("[:r %d %d]", key, seen[len(seen)-1]))
			}
		}
		outcome := []string{"info", "fail", "ok"}[min(2, r.IntN(12))]
		story = append(story, fmt.Sprintf("%dms..%dms n%d txn [%s] %s", 10*n, 10*n+1+n+10*r.IntN(3), r.IntN(2), strings.Join(steps, " "), outcome))
	}
	return story
}

// eachSequence visits every sequence of different numbers below n.
func eachSequence(n int32, sequence []int32, visit func([]int32)) {
	visit(sequence)
	for i := range n {
		if !slices.Contains(sequence, i) {
			eachSequence(n, append(sequence, i), visit)
		}
	}
}

// hasCertificateOfLag offers the verifier every order of commits, with every choice of snapshots.
func hasCertificateOfLag(h *histories.History, model verify.Transactions) (exists bool) {
	eachSequence(int32(len(h.Operations)), nil, func(commits []int32) {
		sizes := int32(len(commits)) + 1
		for choice := int32(0); choice < sizes*sizes*sizes*sizes && !exists; choice++ {
			snapshots := []int32{choice % sizes, choice / sizes % sizes, choice / sizes / sizes % sizes, choice / sizes / sizes / sizes}
			_, err := model.OrderedLag(h, commits, snapshots)
			exists = err == nil
			if errors.Is(err, verify.ErrWriterMisplaced) || errors.Is(err, verify.ErrNoSuchState) || errors.Is(err, verify.ErrNotCommitted) {
				return // no snapshots can help
			}
		}
	})
	return exists
}

// hasOrdersWithin offers the verifier every order of the writers of both keys.
func hasOrdersWithin(h *histories.History, model verify.Transactions, limit time.Duration) (exists bool) {
	eachSequence(int32(len(h.Operations)), nil, func(first []int32) {
		eachSequence(int32(len(h.Operations)), nil, func(second []int32) {
			exists = exists || model.StalenessWithin(h, [][]int32{first, second}, limit) == nil
		})
	})
	return exists
}

func TestNoCertificateOfTransactionsContradictsTheChecks(t *testing.T) {
	t.Parallel()
	counts := map[string]int{}
	for seed := range uint64(scale.Count(t, 5000)) {
		model := verify.Transactions{AreLists: seed%2 == 0}
		story := randomTransactions(rand.New(rand.NewPCG(seed, 2)), model.AreLists)
		h := script.History(t, story...)
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			continue
		}
		lag := v.Levels[checker.OrderedLag]
		counts[string(lag)]++
		if lag != checker.Undecided && hasCertificateOfLag(h, model) != (lag == checker.Holds) {
			t.Fatalf("ordered lag is %s, and the verifier disagrees:\n%s", lag, strings.Join(story, "\n"))
		}
		if atLeast := v.Bounds().AtLeast; atLeast > 0 {
			counts["stale"]++
			if hasOrdersWithin(h, model, atLeast-time.Microsecond) {
				t.Fatalf("the verifier accepts a staleness below %s:\n%s", atLeast, strings.Join(story, "\n"))
			}
		}
	}
	if min(counts["holds"], counts["violated"], counts["stale"]) < scale.Floor(t, 500) {
		t.Errorf("too few of some kind: %v", counts)
	}
}
