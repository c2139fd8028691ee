package background

import (
	"errors"
	"slices"
	"sync"
	"testing"
)

func TestEachRunsAllCallsAtTheSameTime(t *testing.T) {
	var begun sync.WaitGroup
	begun.Add(3)
	Each([]int{1, 2, 3}, func(int) {
		begun.Done()
		begun.Wait()
	})
}

func TestMapKeepsTheOrder(t *testing.T) {
	if got := Map([]int{1, 2, 3}, func(n int) int { return 2 * n }); !slices.Equal(got, []int{2, 4, 6}) {
		t.Errorf("got %v, want [2 4 6]", got)
	}
}

func TestTryKeepsTheResultOfAFailedCall(t *testing.T) {
	failures := []error{nil, errors.New("failed")}
	results, errs := Try([]int{0, 1}, func(n int) (int, error) { return n + 1, failures[n] })
	if !slices.Equal(results, []int{1, 2}) || !slices.Equal(errs, failures) {
		t.Errorf("got %v and %v, want [1 2] and %v", results, errs, failures)
	}
}
