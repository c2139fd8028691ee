//go:build unix

package local

import (
	"sync"
	"sync/atomic"
	"testing"
)

func TestASharedReadingIsNeverOlderThanTheCall(t *testing.T) {
	var newest atomic.Int64
	table := processTable{read: func() map[int]int { return map[int]int{0: int(newest.Load())} }}
	var wait sync.WaitGroup
	for range 50 {
		wait.Go(func() {
			for range 100 {
				started := int(newest.Add(1))
				if got := table.readParents()[0]; got < started {
					t.Errorf("a reading from before process %d ends at %d", started, got)
				}
			}
		})
	}
	wait.Wait()
}
