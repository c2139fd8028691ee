// Package background runs functions in goroutines until they return or their caller stops them.
package background

import (
	"context"
	"sync"
)

// Start calls each function in a goroutine. stop cancels their context, and waits until all have returned.
func Start(ctx context.Context, all ...func(context.Context)) (stop func()) {
	return StartEach(ctx, all, func(ctx context.Context, do func(context.Context)) { do(ctx) })
}

// StartEach is like Start, with one call of do for each item.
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
