package verify

import (
	"errors"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// cellState is a user's model of a number that clients store, increase and look at.
type cellState int64

func (s cellState) Step(function string, input, output histories.Value, _ bool) (UserState, bool) {
	given, _ := input.AsInt()
	seen, _ := output.AsInt()
	switch function {
	case "store":
		return cellState(given), true
	case "increase":
		return s + cellState(given), true
	}
	return s, int64(s) == seen
}

// WithModel completes the description of some objects, which begin empty.
func WithModel(h *histories.History, objects Objects) Objects {
	objects.Path = AllPaths
	objects.Initial = func(int32) histories.Datum { return nilDatum }
	if objects.UserModel != nil {
		objects.UserModel = &UserModel{Start: func(histories.Value) UserState { return cellState(0) }}
		for _, function := range h.Functions {
			objects.UserModel.IsRead = append(objects.UserModel.IsRead, function == "look")
		}
	}
	return objects
}

func TestEachForgedOrderIsRefusedForItsReason(t *testing.T) {
	t.Parallel()
	counters := Objects{AreCounters: true}
	banks := Objects{AreBanks: true}
	cells := Objects{UserModel: &UserModel{}}
	const transfer = "a transfer x {:from 0 :to 1 :amount 2}; "
	for _, test := range []struct {
		objects Objects
		story   string
		order   []int32
		want    error
	}{
		{counters, "a add x 2; a add x -1; b read x 2", []int32{0, 2, 1}, nil},
		{counters, "a add x 2; a add x -1; b read x 2", []int32{0, 1, 2}, ErrWrongValue},
		{counters, "a add x 2; a add x -1; b read x -1", []int32{1, 2, 0}, ErrAgainstRealTime},
		{counters, "a add x 1; b read x 1; b read x 0", []int32{2, 0, 1}, ErrReadGoesBack},
		{counters, "a add x 1; final-reads; b read x 0", []int32{1, 0}, ErrFinalReadIsStale},
		{counters, "a add x 1 info; a read x 1; final-reads; b read x 0", []int32{2, 0, 1}, ErrFinalReadIsStale},
		{counters, "a add x 1; b read x 0", []int32{1}, ErrNotInOrder},
		{counters, "a add x 1 fail; b read x 1", []int32{0, 1}, ErrNotInHistory},
		{counters, "a add x 1 info; b read x 2", []int32{0, 0, 1}, ErrNotInHistory},
		{counters, `a "add-and-get" x 1 -> 1; a "add-and-get" x 1 -> 1`, []int32{0, 1}, ErrWrongValue},
		{Objects{AreCounters: true, AllowsStuckNodes: true}, "a add x 1; final-reads; b read x 0", []int32{1, 0}, nil},
		{banks, transfer + "b read x {0 2 1 0}; b read x {0 0 1 2}", []int32{1, 0, 2}, nil},
		{banks, transfer + "b read x {0 2 1 0}; b read x {0 0 1 3}", []int32{1, 0, 2}, ErrWrongValue},
		{banks, transfer + "b read x {0 1 1 1}", []int32{1, 0}, ErrOverdrawn},
		{banks, transfer + "b read x {0 1 1 1}", []int32{0, 1}, ErrOverdrawn},
		{cells, `a "store" x 1; b "look" x nil -> 0`, []int32{1, 0}, nil},
		{cells, `a "store" x 1; b "look" x nil -> 0`, []int32{0, 1}, ErrWrongValue},
		{cells, `a "store" x 1; b "look" x nil -> 1; b "look" x nil -> 0`, []int32{2, 0, 1}, ErrReadGoesBack},
	} {
		h := script.History(t, test.story)
		if _, err := OrderedLag(h, WithModel(h, test.objects), test.order); !errors.Is(err, test.want) {
			t.Errorf("%s, in the order %v: got %v, want %v", test.story, test.order, err, test.want)
		}
	}
}

// replayAsWritten replays the operations of a story with one key in their order, but for those that timed out.
func replayAsWritten(t *testing.T, objects Objects, story string) (r *Replay, last int32) {
	t.Helper()
	h := script.History(t, story)
	var order []int32
	for i := range int32(len(h.Operations)) {
		if h.Operations[i].Outcome == histories.Happened {
			order = append(order, i)
		}
	}
	r, err := ReplayKeys(h, WithModel(h, objects), [][]int32{order})
	if err != nil {
		t.Fatal(err)
	}
	return r, order[len(order)-1]
}

func TestAReadOfAUsersModelContainsOnlyTheWritesThatItNeeds(t *testing.T) {
	t.Parallel()
	for story, want := range map[string]bool{
		`"store" 1; "look" nil -> 1`:               true,
		`"store" 1; "increase" 2; "look" nil -> 3`: true,
		`"store" 1; "store" 2; "look" nil -> 2`:    false,
	} {
		if r, read := replayAsWritten(t, Objects{UserModel: &UserModel{}}, story); r.contains(read, 0) != want {
			t.Errorf("%s: want %v", story, want)
		}
	}
}

func TestASumMayBeMadeUpOnlyByAnEarlierTimeout(t *testing.T) {
	t.Parallel()
	for story, want := range map[string]bool{"add 1; add 1 info; read 1": true, "add 1; read 1; add 1 info": false, "add 1; add 1 fail; read 1": false} {
		if r, read := replayAsWritten(t, Objects{AreCounters: true}, story); r.mayBeMadeUp(read) != want {
			t.Errorf("%s: want %v", story, want)
		}
	}
}
