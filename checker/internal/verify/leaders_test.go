package verify_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

const (
	aIsReplaced    = "0s a leads; 1s a write 1; 4s b leads; 5s b write 2; "
	aIsKilled      = "2s start-kill a; 6s stop-kill a; "
	inTransactions = "a leads; a txn [[:w x 1] [:w y 1]]; b leads; b txn [[:w x 2] [:w y 2]]; "
	// inEpochs has the same takeover, which only a follower shows.
	inEpochs = "1s a write 1 said-role=leader said-epoch=1; 5s c write 2 said-role=follower said-epoch=2; "
)

// judgeWithoutOrder returns the judge of a story, who must find out for itself which reads may be stale.
func judgeWithoutOrder(t *testing.T, story string) *verify.OldLeaders {
	t.Helper()
	return verify.LeadersOf(script.History(t, "default lasts=0s", story), verify.Functions{}).Judge(verify.Reads{})
}

func TestWhichStaleReadsTheVerifierBlamesOnOldLeaders(t *testing.T) {
	var manyKeys strings.Builder
	for key := range 20 {
		fmt.Fprintf(&manyKeys, "0s c leads key=k%d; ", key)
	}
	for story, want := range map[string]error{
		aIsReplaced + "7s a read 1":                                           verify.ErrStaleAtOldLeader,
		aIsReplaced + "7s a read 2":                                           nil,
		aIsReplaced + "7s c read 1":                                           nil,
		aIsReplaced + "7s read 1":                                             verify.ErrStaleAtOldLeader,
		aIsReplaced + "7s a read 1 said-role=follower":                        nil,
		aIsReplaced + "6s a resigns; 7s a read 1; 8s read 1":                  nil,
		aIsReplaced + "6s a resigns; 6.5s a claims; 7s a read 1":              verify.ErrStaleAtOldLeader,
		aIsReplaced + "6s a leads epoch=3; 7s a read 1":                       nil,
		aIsReplaced + "0s leader-only p; 6s a resigns; 7s a read 1 path=p":    verify.ErrStaleAtOldLeader,
		aIsReplaced + aIsKilled + "7s a read 1":                               verify.ErrStaleAtOldLeader,
		aIsReplaced + aIsKilled + "3s a resigns; 7s a read 1":                 verify.ErrStaleAtOldLeader,
		aIsReplaced + aIsKilled + "7s a read 1; guarantees returns-following": nil,
		aIsReplaced + "6s guarantees returns-following; 7s a read 1":          verify.ErrStaleAtOldLeader,
		"default timed=false; " + aIsReplaced + "7s a read 1":                 verify.ErrStaleAtOldLeader,
		"default timed=false; " + aIsReplaced + "6s a resigns; 7s a read 1":   nil,

		aIsReplaced + "6s a resigns; 7s a read 1 said-role=leader":                                          verify.ErrStaleAtOldLeader,
		aIsReplaced + "6s a resigns; 7s a read 2 said-role=leader":                                          nil,
		aIsReplaced + "6s a resigns; 7s a read 1 said-role=leader said-epoch=3; 0s guarantees answer-order": nil,

		inEpochs + "7s a read 1 said-role=leader said-epoch=1":                                            verify.ErrStaleAtOldLeader,
		inEpochs + "7s d read 1 said-role=follower said-epoch=1":                                          nil,
		inEpochs + "6s a read 2 said-role=leader said-epoch=3; 7s a read 1 said-role=leader said-epoch=1": verify.ErrStaleAtOldLeader,
		"default said-role=leader; a write 1; b write 2; a read 1":                                        verify.ErrStaleAtOldLeader,

		inTransactions + "a txn [[:r x 2] [:r y 2] [:w z 1]]":                        nil,
		inTransactions + "a txn [[:r x 2] [:r y 1]]":                                 verify.ErrStaleAtOldLeader,
		inTransactions + "a txn [[:r y 1] [:w y 1]]":                                 verify.ErrStaleAtOldLeader,
		inTransactions + "b txn [[:w x 3]] info; b txn [[:r x 3]]; a txn [[:r x 2]]": verify.ErrStaleAtOldLeader,

		"a write 1; a write 2; b read 1":                                                                 verify.ErrStaleUnderNobody,
		manyKeys.String() + "c write k9 1; b leads key=k9; b write k9 2; c read k9 1":                    verify.ErrStaleAtOldLeader,
		manyKeys.String() + "c write k9 1; b leads key=k8; c write k9 2; c read k9 1":                    nil,
		"default shard=s; a leads shard=s; a write x 1; b leads shard=s; b write x 2; a read x 1":        verify.ErrStaleAtOldLeader,
		"a leads key=x; a txn [[:append x 1]]; b leads key=x; b txn [[:append x 2]]; a txn [[:r x [1]]]": verify.ErrStaleAtOldLeader,
	} {
		if _, err := judgeWithoutOrder(t, story).NoStaleLeader(); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", story, err, want)
		}
	}
}

func TestTheVerifiersOwnBoundOnOverlaps(t *testing.T) {
	const stops = "; 20s a resigns"
	for _, test := range []struct {
		story, named string
		want         time.Duration
		refusal      error
	}{
		{story: aIsReplaced + "7s a read 2" + stops, want: 2 * time.Second},
		{story: aIsReplaced + "7s a read 2" + stops, named: "up-to-date-follows"},
		{story: aIsReplaced + "7s a read 2" + stops, named: "rightful-writes", want: 2 * time.Second},
		{story: aIsReplaced + "7s a read 2" + stops, named: "returns-following", want: 2 * time.Second},
		{story: aIsReplaced + aIsKilled + "7s a read 2" + stops, named: "returns-following"},
		{story: aIsReplaced + aIsKilled + "7s a read 1" + stops, named: "returns-following", want: 2 * time.Second},
		{story: aIsReplaced + "7s a write 3" + stops, named: "rightful-writes"},
		{story: aIsReplaced + "7s a write 3" + stops, named: "up-to-date-follows", want: 2 * time.Second},
		{story: aIsReplaced + "7s a read 2; 8s a claims" + stops, named: "up-to-date-follows", want: 2 * time.Second},
		{story: aIsReplaced + "7s a read 2" + stops + "; 30s a read 2", want: 2 * time.Second},
		{story: aIsReplaced + "6s..15s a read 1; 7s start-pause a; 14s stop-pause a" + stops, want: 2 * time.Second},
		{story: "0s a leads; 4s b leads; 5s b write 2 info; 6s b read 2; 7s a read nil" + stops, want: time.Second},
		{story: inEpochs + "8s d write 3 said-role=follower said-epoch=1", named: "rightful-writes", want: 3 * time.Second},
		{story: aIsReplaced + "2s start-partition b c; 7s a read 1; 8s stop-partition b c" + stops, want: 2 * time.Second, refusal: verify.ErrNotSeenToStop},
		{story: "0s a leads; 4s b leads; 5s b write 2 info; 5.5s b write 2 info; 6s b read 2; 7s a read nil; 9s b write 3" + stops, want: 3 * time.Second},
		{story: "0s a leads; 3s b write 2 info; 4s b leads; 5s b read 2; 7s a read nil" + stops, want: 3 * time.Second},
		{story: aIsReplaced + "7s a read 1", want: 2 * time.Second, refusal: verify.ErrNotSeenToStop},
		{story: aIsReplaced + "2s start-isolate a; 7s a read 1; 8s stop-isolate a" + stops, want: 2 * time.Second, refusal: verify.ErrNotSeenToStop},
	} {
		got, err := judgeWithoutOrder(t, test.story).LongestOverlap(map[string]time.Duration{test.named: time.Hour})
		if got.Length.Round(time.Millisecond) != test.want || !errors.Is(err, test.refusal) {
			t.Errorf("%s, assuming %s: %v, %v", test.story, test.named, got.Length, err)
		}
	}
}

func TestACitedTestOfAnOldLeader(t *testing.T) {
	acknowledged := verify.Test{Write: 1, Shown: 1, Read: 2}
	shownByRead := verify.Test{Write: 1, Shown: 2, Read: 3}
	for _, test := range []struct {
		story string
		cited verify.Test
		want  error
	}{
		{aIsReplaced + "7s a read nil fail", acknowledged, nil},
		{aIsReplaced, acknowledged, verify.ErrNoTestCited},
		{aIsReplaced + "7s a read nil fail", verify.Test{Read: 2}, verify.ErrNoLaterWrite},
		{aIsReplaced + "7s a write 3", acknowledged, verify.ErrNoReadOfWrite},
		{aIsReplaced + "6s a resigns; 7s a read 2", acknowledged, verify.ErrTakeoverWasKnown},
		{aIsReplaced + "7s a read 2 said-role=follower", acknowledged, verify.ErrTakeoverWasKnown},
		{"default said-role=leader; a write 1 said-epoch=1; a write 2 said-epoch=1; b read 2 said-epoch=2", acknowledged, verify.ErrNoLaterWrite},
		{aIsReplaced + aIsKilled + "7s a read 2", acknowledged, verify.ErrTakeoverWasKnown},
		{"a leads; a add 1; b leads; b add 1 info; b read 2; a read nil fail", shownByRead, nil},
		{"a leads; a add 1; b leads; b add 1 info; b read 1; a read nil fail", shownByRead, verify.ErrNoLaterWrite},
		{"a leads; a add 1; b leads; b add 2 info; b read [1 2]; a read nil fail", shownByRead, nil},
		{"a leads; a add 1; b leads; b add 2 info; b read [1]; a read nil fail", shownByRead, verify.ErrNoLaterWrite},
	} {
		if err := verify.LeadersOf(script.History(t, test.story), verify.Functions{}).WasTested(test.cited); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", test.story, err, test.want)
		}
	}
}
