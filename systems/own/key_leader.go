package own

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// mostQuestions is how many commands key-leader run at once for a look at all keys.
const mostQuestions = 8

// keyLeaders is what the command key-leader has said.
type keyLeaders struct {
	listsAll atomic.Bool // it has printed several claimants at once

	mu    sync.Mutex
	byKey map[string]*keyLeader
}

type keyLeader struct {
	leadership
	node  string          // the last one that was named
	asked time.Time       // for the last time
	homes map[string]bool // of the clients that write the key
}

// keyValues returns the placeholders of the command key-leader.
func (f *file) keyValues(key string, address func(node string) string, proxy string) map[string]string {
	values := f.clientValues("", "", address, proxy)
	values["key"] = key
	return values
}

// entry must be called with the lock held.
func (l *keyLeaders) entry(key string) *keyLeader {
	if l.byKey == nil {
		l.byKey = map[string]*keyLeader{}
	}
	if l.byKey[key] == nil {
		l.byKey[key] = &keyLeader{homes: map[string]bool{}}
	}
	return l.byKey[key]
}

// known returns the last known leader of a key, or "", and how long ago it was asked for.
func (l *keyLeaders) known(key string) (node string, age time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.entry(key)
	return e.node, time.Since(e.asked)
}

// noteWriter records that a client which belongs to a node writes a key.
func (l *keyLeaders) noteWriter(key, home string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entry(key).homes[home] = true
}

// writerHomes returns to how many nodes the writers of a key belong.
func (l *keyLeaders) writerHomes(key string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.entry(key).homes)
}

// askForKey runs the command key-leader.
func (c *cluster) askForKey(ctx context.Context, key string) (string, error) {
	l := &c.keyLeaders
	l.mu.Lock()
	e := l.entry(key)
	e.asked = time.Now()
	l.mu.Unlock()
	node, err := c.askWhoLeads(ctx, c.keyLeader, c.keyValues(key, c.address, c.proxy), &e.leadership, &l.listsAll)
	if err != nil {
		return "", fmt.Errorf("%s:%d: key-leader: %w", c.path, c.line["key-leader"], err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	e.node = node
	return node, nil
}

// LeadersOf implements systems.Sharded. If there is no time for all keys, chance decides which are
// asked for.
func (r *registers) LeadersOf(ctx context.Context, keys []string) ([]string, error) {
	if r.keyLeader == "" {
		return nil, errors.ErrUnsupported
	}
	leaders := make([]string, len(keys))
	room := make(chan struct{}, mostQuestions)
	var wait sync.WaitGroup
	for _, i := range rand.Perm(len(keys)) {
		room <- struct{}{}
		wait.Go(func() {
			defer func() { <-room }()
			if ctx.Err() == nil {
				leaders[i], _ = r.askForKey(ctx, r.prefix+keys[i]) // a key may have none
			}
		})
	}
	wait.Wait()
	return leaders, nil
}

// Leaders implements systems.Led.
func (l *logs) Leaders(ctx context.Context) ([]string, error) {
	keys := make([]string, l.count)
	for i := range keys {
		keys[i] = logName(i)
	}
	return l.LeadersOf(ctx, keys)
}
