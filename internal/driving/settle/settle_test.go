package settle

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A write reaches the first node at some time, and the last one 40 ms later. The final reads take 100 ms.
func TestTheFinalReadsComeAfterAWriteThatWasOnItsWay(t *testing.T) {
	for arrival, wantRounds := range map[time.Duration]int{0: 1, 100 * time.Millisecond: 1, 990 * time.Millisecond: 1, 1050 * time.Millisecond: 2} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			isEverywhere := func() bool { return time.Since(began) > arrival+40*time.Millisecond }
			a := &Agreement{Limit: time.Minute, Look: func(context.Context) (string, error) {
				if time.Since(began) >= arrival && !isEverywhere() {
					return "", errors.New("they differ")
				}
				return fmt.Sprint(isEverywhere()), nil
			}}
			rounds := 0
			sawWrite := false
			a.ReadFinally(t.Context(), a.Await(t.Context()) == nil, a.Await, func(settled bool, fields ...histories.Field) {
				if isMarked := len(fields) > 0; isMarked != (rounds > 0) {
					t.Errorf("round %d has the fields %v", rounds, fields)
				}
				rounds++
				sawWrite = settled && isEverywhere()
				time.Sleep(100 * time.Millisecond)
			})
			if rounds != wantRounds || !sawWrite {
				t.Errorf("arrival after %v: %d rounds, want %d; the last saw the write: %v", arrival, rounds, wantRounds, sawWrite)
			}
		})
	}
}

func TestNodesThatKeepChangingTogetherDoNotSettle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &Agreement{Limit: 5 * time.Second, Look: func(context.Context) (string, error) { return time.Now().String(), nil }}
		if err := a.Await(t.Context()); !errors.Is(err, errJustChanged) {
			t.Error(err)
		}
	})
}
