package workloads

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

const (
	// leadersEvery is how often the leaders of keys are asked for, and leadersFor how long an answer
	// is waited for.
	leadersEvery = 100 * time.Millisecond
	leadersFor   = time.Second
)

// FollowLeaders records who leads each of some keys, now and whenever that changes, until end is
// called. ask returns their leaders in the same order, with "" for a key that has none. The leaders
// steer faults and explain a verdict. They decide nothing, so an error only leaves a gap.
func FollowLeaders(rec *histories.Recorder, keys []histories.Value, ask func(context.Context) ([]string, error)) (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	known := make([]string, len(keys))
	// confirmed has, for each key, when the last question was sent that named its known leader.
	confirmed := make([]int64, len(keys))
	update := func() {
		limited, cancel := context.WithTimeout(ctx, leadersFor)
		defer cancel()
		asked := rec.Now()
		leaders, err := ask(limited)
		if err != nil {
			return
		}
		for i, leader := range leaders {
			if leader == "" {
				continue
			}
			if leader != known[i] {
				e := histories.Leads(leader, histories.Version{}, confirmed[i])
				e.Key = keys[i]
				rec.Note(e)
			}
			known[i] = leader
			confirmed[i] = asked
		}
	}
	update()
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			select {
			case <-time.After(leadersEvery):
				update()
			case <-ctx.Done():
				return
			}
		}
	}()
	return func() {
		cancel()
		<-done
	}
}
