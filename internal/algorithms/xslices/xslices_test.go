package xslices

import (
	"slices"
	"strconv"
	"testing"
)

func isEven(n int) bool { return n%2 == 0 }

func TestFindReturnsTheFirstMatchOrZero(t *testing.T) {
	if got := Find([]int{1, 4, 6}, isEven); got != 4 {
		t.Errorf("found %d, expected 4", got)
	}
	if got := Find([]int{1, 3}, isEven); got != 0 {
		t.Errorf("found %d, expected 0", got)
	}
}

func TestFilterLeavesItsInputAlone(t *testing.T) {
	all := []int{1, 4, 5, 6}
	if got := Filter(all, isEven); !slices.Equal(got, []int{4, 6}) || !slices.Equal(all, []int{1, 4, 5, 6}) {
		t.Errorf("kept %v, and left %v", got, all)
	}
	if got := Filter([]int{1}, isEven); got != nil {
		t.Errorf("kept %#v, expected nil", got)
	}
}

func TestAppendNewAddsNoDuplicate(t *testing.T) {
	if got := AppendNew(AppendNew([]int{2, 1}, 2), 3); !slices.Equal(got, []int{2, 1, 3}) {
		t.Errorf("got %v, expected [2 1 3]", got)
	}
}

func TestConvertAllTellsNilFromEmpty(t *testing.T) {
	if ConvertAll(nil, strconv.Itoa) != nil || ConvertAll([]int{}, strconv.Itoa) == nil {
		t.Error("expected nil for nil, and an empty slice for an empty one")
	}
}
