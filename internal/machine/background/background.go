// Package background runs functions in goroutines until their caller stops them.
package background

import (
	"context"
	"sync"
)

// Start calls do in a goroutine. stop cancels the context of do, and waits until do has returned.
func Start(ctx context.Context, do func(context.Context)) (stop func()) {
	return StartEach(ctx, []struct{}{{}}, func(ctx context.Context, _ struct{}) { do(ctx) })
}

// StartEach is like Start, with one goroutine for each item.
func StartEach[T any](ctx context.Context, items []T, do func(context.Context, T)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, item := range items {
		running.Go(func() { do(ctx, item) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}
