package order

import (
	"slices"
	"sync"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestAViewHasOnlyTheKeysOfItsPath(t *testing.T) {
	h := &histories.History{Keys: make([]histories.Value, 2), Operations: []histories.Operation{
		{F: histories.Read, Key: 0, Path: 1}, {F: histories.Read, Key: 1}, {F: histories.Write, Key: 1},
	}}
	v := NewView(h, 0)
	var keys []int32
	var lock sync.Mutex
	v.eachKey(func(key int32) {
		lock.Lock()
		defer lock.Unlock()
		keys = append(keys, key)
	})
	if !slices.Equal(keys, []int32{1}) {
		t.Errorf("got the keys %v, want only 1", keys)
	}
	var met []int32
	v.Operations(func(i int32, _ *histories.Operation) bool {
		met = append(met, i)
		return false
	})
	if !slices.Equal(met, []int32{1}) {
		t.Errorf("a loop that ends at once met the operations %v, want only 1", met)
	}
}

func TestASearchWithoutCallsIsNotStuck(t *testing.T) {
	if c, some := NewSearch(model.RegisterMachine{}, nil, nil).StuckAt(); some {
		t.Errorf("stuck at %+v", c)
	}
}
