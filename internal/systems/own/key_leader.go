package own

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// maxConcurrentQueries is how many questions are asked at once for a look at all keys.
const maxConcurrentQueries = 8

// keyLeaders is what is known about the leaders of keys.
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

// entryFor returns the entry of a key, and creates it if there is none. The caller must hold the lock.
func (l *keyLeaders) entryFor(key string) *keyLeader {
	if l.byKey == nil {
		l.byKey = map[string]*keyLeader{}
	}
	if l.byKey[key] == nil {
		l.byKey[key] = &keyLeader{homes: map[string]bool{}}
	}
	return l.byKey[key]
}

// lastKnownLeader returns the last known leader of a key, or "", and how long ago it was asked for.
func (l *keyLeaders) lastKnownLeader(key string) (node string, age time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.entryFor(key)
	return e.node, time.Since(e.asked)
}

// noteWriter records that a client which belongs to a node writes a key.
func (l *keyLeaders) noteWriter(key, home string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entryFor(key).homes[home] = true
}

// writerHomes returns to how many nodes the writers of a key belong.
func (l *keyLeaders) writerHomes(key string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.entryFor(key).homes)
}

// markAsked records that a key's leader is being asked for, and returns what is known about it.
func (l *keyLeaders) markAsked(key string) *leadership {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.entryFor(key)
	e.asked = time.Now()
	return &e.leadership
}

func (l *keyLeaders) set(key, node string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entryFor(key).node = node
}

// askForKey runs the command key-leader. If there is none, it asks the nodes for their roles.
func (r *registers) askForKey(ctx context.Context, key string) (leader systems.Leader, err error) {
	known := r.keyLeaders.markAsked(key)
	if r.keyLeader == "" {
		leader, err = r.leaderByRoles(ctx, key, &known.roles)
	} else {
		leader, err = r.keyLeaderByCommand(ctx, key, known)
	}
	if err == nil {
		r.keyLeaders.set(key, leader.Node)
	}
	return leader, err
}

func (c *cluster) keyLeaderByCommand(ctx context.Context, key string, known *leadership) (systems.Leader, error) {
	leader, err := c.askWhoLeads(ctx, c.keyLeader, c.keyValues("", key, c.address, c.proxy), known, &c.keyLeaders.listsAll)
	if err != nil {
		return leader, fmt.Errorf("%s:%d: key-leader: %w", c.path, c.line["key-leader"], err)
	}
	return leader, nil
}

// askForKeyRole asks a node whether it leads a key.
func (r *registers) askForKeyRole(ctx context.Context, node, key string) systems.OwnRole {
	book := &r.keyLeaders.markAsked(key).roles
	role := r.noteRole(ctx, node, key, book)
	if leader, err := book.Leader(); err == nil && r.keyLeader == "" {
		r.keyLeaders.set(key, leader.Node)
	}
	return role
}

// askAbout returns an answer for each key. If there is no time for all, chance decides which are asked about.
func askAbout[A any](ctx context.Context, keys []string, atOnce int, ask func(key string) A) []A {
	answers := make([]A, len(keys))
	room := make(chan struct{}, atOnce)
	var wait sync.WaitGroup
	for _, i := range rand.Perm(len(keys)) {
		room <- struct{}{}
		wait.Go(func() {
			defer func() { <-room }()
			if ctx.Err() == nil {
				answers[i] = ask(keys[i])
			}
		})
	}
	wait.Wait()
	return answers
}

func (r *registers) askForKeys(ctx context.Context, keys []string) []systems.Leader {
	return askAbout(ctx, keys, maxConcurrentQueries, func(key string) systems.Leader {
		leader, _ := r.askForKey(ctx, r.prefix+key) // a key may have none
		return leader
	})
}

// KeyLeadership implements systems.DataAbilities.KeyLeadership.
func (r *registers) KeyLeadership(keys []string) (l systems.Leadership) {
	if r.keyLeader != "" {
		l.LongestReign = r.LongestReign
		l.Leaders = func(ctx context.Context) ([]systems.Leader, error) { return r.askForKeys(ctx, keys), nil }
	}
	if r.asksKeyRoles() {
		l.Nodes = r.roleCandidates()
		l.Roles = func(ctx context.Context, node string) ([]systems.OwnRole, error) {
			return askAbout(ctx, keys, 1, func(key string) systems.OwnRole { return r.askForKeyRole(ctx, node, r.prefix+key) }), nil
		}
	}
	return l
}

// LeadersOf implements systems.DataAbilities.KeyLeaders.
func (r *registers) LeadersOf(ctx context.Context, keys []string) (nodes []string, err error) {
	if !r.isSharded() {
		return nil, errors.ErrUnsupported
	}
	for _, leader := range r.askForKeys(ctx, keys) {
		nodes = append(nodes, leader.Node)
	}
	return nodes, nil
}

// LogLeadership implements systems.DataAbilities.LogLeadership.
func (l *logs) LogLeadership() systems.Leadership { return l.KeyLeadership(l.logNames()) }

// Leaders implements systems.DataAbilities.LogLeaders.
func (l *logs) Leaders(ctx context.Context) ([]string, error) { return l.LeadersOf(ctx, l.logNames()) }

func (l *logs) logNames() []string {
	names := make([]string, l.count)
	for i := range names {
		names[i] = logName(i)
	}
	return names
}
