package verify_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// Each story is confirmed, and is refused for the given reason once a part of it is replaced.
func TestEachDefinitionOfLossesNeedsItsEvidence(t *testing.T) {
	t.Parallel()
	const (
		begun     = "0s a leads; 1s a write x 1; 2s a write x 2; "
		replaced  = begun + "3s b leads; "
		versioned = "0s a leads; 1s a write x 1 version=6; 1.5s a write y 1 version=7; 2s a write x 2 version=8; 3s b leads; 4s b read x 1 version=6; "
		inEpoch1  = " said-role=follower said-epoch=1"
		inEpoch2  = " said-role=follower said-epoch=2"
	)
	for name, c := range map[string]struct {
		story, old, new string
		want            error
	}{
		"the holder leads on":          {begun + "4s c read x 1; 5s b leads", "5s b leads", "3s b leads", verify.ErrWriteMayBeLost},
		"the holder is alive":          {begun + "4s c read x 1; 5s start-kill a", "5s start-kill", "3s start-kill", verify.ErrWriteMayBeLost},
		"the holder is not silent":     {"1s a write x 1; 2s a write x 2; 9s c read x 1; 10s a write y 1", "10s a write y 1", "20s start-pause c", verify.ErrWriteMayBeLost},
		"the reader has a fault":       {replaced + "1.5s start-isolate c; 4s c read x 1", "isolate c", "isolate d", verify.ErrWriteMayBeLost},
		"the leader catches up":        {replaced + "4s b read x 1; 5s b read x 2", "5s b", "5s c", verify.ErrLeaderLacksWrite},
		"a later leader has the write": {replaced + "4s b read x 1; 5s c leads; 6s c read x 2", "5s c", "5s d", verify.ErrLeaderLacksWrite},
		"a follower has it afterwards": {replaced + "3.5s d read x 2; 4s c read x 1", "3.5s d", "2.5s d", verify.ErrWriteMayBeLost},
		"the next leader had it":       {replaced + "2.5s b read x 2; 4s c read x 1", "2.5s b", "2.5s d", verify.ErrWriteMayBeLost},
		"a final read has it":          {begun + "3s final-reads; 4s c read x 1; 5s a read x 2", "a read x 2", "d read x 1", verify.ErrFinalReadsLackWrite},
		"the leader applies it late":   {"0s a leads; 1s a write x 1; 2s c write x 2; 3s a read x 1", "3s a", "9s a", verify.ErrLeaderLacksWrite},
		"a follower acknowledged it":   {"0s a leads; 1s a write x 1; 2s c write x 2; 3s a read x 1", "2s c", "2s a", verify.ErrLeaderLacksWrite},
		"the takeover was recorded late": {
			"0s a leads; 1s a write x 1; 2s c write x 2; 3s b leads; 8s d leads; 9s a read x 1", "8s d", "8s a", verify.ErrLeaderLacksWrite,
		},
		"no epoch names the holder": {
			"0s a leads epoch=1; 1s a write x 1; 2s c write x 2; 9s a read x 1; 10s b leads epoch=2", "x 2;", "x 2" + inEpoch1 + ";", verify.ErrLeaderLacksWrite,
		},
		"an old leader has resigned": {
			"0s a leads; 1s b leads; 1.5s a resigns; 2s b write x 1; 3s a write x 2; 3.1s b read x 1", "1.5s a resigns", "1.5s start-kill a", verify.ErrLeaderLacksWrite,
		},
		"it is declared to return as a follower": {
			"guarantees returns-following; 0s a leads; 0.5s start-kill a; 1s b leads; 1.5s stop-kill a; 2s b write x 1; 3s a write x 2; 3.1s b read x 1",
			"returns-following", "up-to-date-follows", verify.ErrLeaderLacksWrite,
		},
		"it is declared to follow once it is up to date": {
			"guarantees up-to-date-follows; 0s a leads; 1s b leads; 2s b write x 1; 2.5s a read x 1; 3s a write x 2; 3.1s b read x 1",
			"2.5s a", "2.5s c", verify.ErrLeaderLacksWrite,
		},
		"another node had it first": {"1s a write x 1; 2s c write x 2; 2.5s a read x 2; 3s c read x 1", "2.5s a read x 2", "1.5s a read x 1", verify.ErrLeaderLacksWrite},
		"the store has it":          {replaced + "4s b read x 1; 5s store-has x", "has x", "has y", verify.ErrLeaderLacksWrite},
		"the next version follows":  {versioned + "5s b write x 3 version=9", "version=9", "version=12", verify.ErrLeaderLacksWrite},
		"no other key gets its version": {
			versioned + "5s b write y 2 version=9; 6s b write x 3 version=10", "2 version=9; 6s b write x 3 version=10", "2 version=8; 6s b write x 3 version=9",
			verify.ErrLeaderLacksWrite,
		},
		"a recent timeout fills the gap": {
			"2.5s..2.6s a write y 9 info; " + versioned + "5s b write x 3 version=10", "2.5s..2.6s", "0.5s..0.6s", verify.ErrLeaderLacksWrite,
		},
		"the write is of the leader's epoch": {
			"1s b write x 1 said-role=leader said-epoch=2; 2s c write x 2" + inEpoch2 + "; 3s b read x 1 said-role=leader said-epoch=2",
			inEpoch2, inEpoch1, verify.ErrLeaderLacksWrite,
		},
		"the witness is in the new epoch": {
			"0s a leads epoch=1; 1s a write x 1; 2s a write x 2; 3s b leads epoch=2; 4s d read x 2" + inEpoch2 + "; 5s c read x 1",
			inEpoch2, inEpoch1, verify.ErrWriteMayBeLost,
		},
		"an unnamed read shows a later term": {
			"0s a leads; 1s add x 1; 2s b leads; 3s 1: read x []; 4s add x 2; 5s 2: read x [1 2]", "4s add x 2; 5s 2: read x [1 2]", "5s 2: read x [1]",
			verify.ErrWriteMayBeLost,
		},
	} {
		for story, want := range map[string]error{c.story: nil, strings.Replace(c.story, c.old, c.new, 1): c.want} {
			h := script.History(t, story)
			replays := checktest.ReplaysOfKeys(t, h)
			if len(replays) == 0 {
				t.Fatalf("%s: %s has no order", name, story)
			}
			if err := replays[len(replays)-1].NoLostWrites(h, nil); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v for %s", name, err, want, story)
			}
		}
	}
}

func TestWhatAnOrderMayLeaveOut(t *testing.T) {
	t.Parallel()
	const (
		cache = "0s a leads; 1s a write x 1; 2s a write x 2; 2.5s a read x 2 path=db; 3s c read x 2; 4s c read x 1; "
		set   = "1s a add x 1; 2s a add x 2; 3s c read x [2]; "
	)
	for _, c := range []struct {
		story string
		order []int32
		want  error
	}{
		{cache, []int32{0, 1, 2}, nil},
		{cache, []int32{0, 1}, verify.ErrReadLeftOut},
		{cache, []int32{0, 1, 2, 3}, verify.ErrReadLeftOut},
		{cache, []int32{0}, verify.ErrWriteLeftOut},
		{cache + "5s store-has x", nil, nil},
		{cache + "5s c read x 7", []int32{0, 1, 2}, verify.ErrReadLeftOut},
		{cache + "5s b leads; 6s b read x 1", []int32{0, 1, 2}, verify.ErrLeaderLacksWrite},
		{set + "4s a read x [1 2]", []int32{0, 1, 3}, nil},
		{set + "0s a leads; 2.5s c leads; 4s a read x [1 2]", []int32{0, 1, 3}, verify.ErrReadLeftOut},
		{set + "0s a leads; 2.5s b leads; 4s b read x [1 2]", []int32{0, 1, 3}, nil},
		{"0s a write x 1 info; 1s a read x 1; 2s a write x 2; 3s b leads; 4s b read x 1 path=db", []int32{2, 0, 3}, verify.ErrReadLeftOut},
		{set + "4s a read x [1]", []int32{0, 3, 1}, verify.ErrReadLeftOut},
		{set + "2.5s a read x [1 2]", []int32{0, 1, 2}, verify.ErrReadLeftOut},
	} {
		h := script.History(t, c.story)
		replay, err := verify.ReplayPart(h, objectsOf(h), [][]int32{c.order}, h, nil)
		if err == nil {
			err = replay.NoLostWrites(h, nil)
		}
		if !errors.Is(err, c.want) {
			t.Errorf("%s with the order %v: got %v, want %v", c.story, c.order, err, c.want)
		}
	}
}

func TestOnlyAFormerLeaderMayEndFarBehind(t *testing.T) {
	t.Parallel()
	const story = "0s a leads; 1s a write x 1; 2s b leads; 3s b write x 2; 9s NODE read x 1; 10s b read x 2"
	for node, want := range map[string]error{"a": nil, "c": verify.ErrNodeLooksStuck} {
		h := script.History(t, strings.Replace(story, "NODE", node, 1))
		if err := checktest.ReplaysOfKeys(t, h)[0].NoStuckNode(h); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", node, err, want)
		}
	}
}
