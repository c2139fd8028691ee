package own

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// roleBook has what each node last said about one leadership. It guides faults and clients, while the
// history is made from the answers themselves.
type roleBook struct {
	roles.Claimants
	terms roles.Terms

	mu      sync.Mutex
	entries map[string]*roleEntry
}

type roleEntry struct {
	ended time.Time // the last question
	open  int       // questions
}

// beginQuery records that a node is being asked, until end is called.
func (b *roleBook) beginQuery(node string) (end func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.entries == nil {
		b.entries = map[string]*roleEntry{}
	}
	e := cmp.Or(b.entries[node], new(roleEntry))
	b.entries[node] = e
	e.open++
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		e.open--
		e.ended = time.Now()
	}
}

// isCurrent reports whether somebody keeps asking a node.
func (b *roleBook) isCurrent(node string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	e := b.entries[node]
	return e != nil && !e.ended.IsZero() && (e.open > 0 || time.Since(e.ended) < keyLeaderRefreshInterval)
}

// noteRole asks a node for its role, and enters the answer in a book.
func (r *registers) noteRole(ctx context.Context, node, key string, book *roleBook) systems.OwnRole {
	end := book.beginQuery(node)
	a := r.askRole(ctx, node, key)
	if term, isTold := a.Epoch.Get(); isTold {
		a.Epoch = book.terms.Epoch(term)
	}
	book.Tell(node, a.OwnRole, time.Now())
	end()
	if a.misread != nil {
		r.misreadRole.CompareAndSwap(nil, new(fmt.Sprintf("%s:%d: role: %v. The role of %s was unknown meanwhile", r.path, r.line["role"], a.misread, node)))
	}
	return a.OwnRole
}

// leaderByRoles brings a book up to date, and returns its newest claimant.
func (r *registers) leaderByRoles(ctx context.Context, key string, book *roleBook) (systems.Leader, error) {
	ctx, cancel := context.WithTimeout(ctx, probeAttemptTimeout)
	defer cancel()
	background.Each(r.roleCandidates(), func(node string) {
		if !book.isCurrent(node) && !r.sleepers.wasPausedSince(node, time.Now()) {
			r.noteRole(ctx, node, key, book)
		}
	})
	leader, err := book.Leader()
	if err != nil {
		return leader, fmt.Errorf("%s:%d: role: %w", r.path, r.line["role"], err)
	}
	return leader, nil
}
