package own

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// roleBook has what each node last said about one leadership. It guides faults and clients, while the
// history is made from the answers themselves.
type roleBook struct {
	mu      sync.Mutex
	entries map[string]*roleEntry
}

type roleEntry struct {
	role   systems.OwnRole // the last one that it told
	since  time.Time       // when it first did
	silent bool
	ended  time.Time // the last question
	open   int       // questions
}

// begin records that a node is being asked, and returns a function that takes the answer.
func (b *roleBook) begin(node string) (end func(systems.OwnRole)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.entries == nil {
		b.entries = map[string]*roleEntry{}
	}
	e := cmp.Or(b.entries[node], new(roleEntry))
	b.entries[node] = e
	e.open++
	return func(role systems.OwnRole) {
		b.mu.Lock()
		defer b.mu.Unlock()
		e.open--
		e.ended = time.Now()
		e.silent = !role.Known
		if role.Known && role != e.role {
			e.role = role
			e.since = e.ended
		}
	}
}

// isCurrent reports whether somebody keeps asking a node.
func (b *roleBook) isCurrent(node string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	e := b.entries[node]
	return e != nil && !e.ended.IsZero() && (e.open > 0 || time.Since(e.ended) < askAgainAfter)
}

// leads reports whether a node last said so.
func (b *roleBook) leads(node string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.entries[node] != nil && b.entries[node].role.Leads
}

// newest returns the claimant with the highest term, or else the one that began to claim last.
func (b *roleBook) newest() (leader systems.Leader, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var best *roleEntry
	for node, e := range b.entries {
		if e.role.Leads && (best == nil || e.isNewerThan(best)) {
			best = e
			leader = systems.Leader{Node: node, Epoch: e.role.Epoch}
		}
	}
	if best == nil || best.silent {
		return systems.Leader{}, errors.New("no node says that it leads")
	}
	return leader, nil
}

func (e *roleEntry) isNewerThan(other *roleEntry) bool {
	mine, _ := e.role.Epoch.Get()
	theirs, _ := other.role.Epoch.Get()
	return cmp.Or(cmp.Compare(mine, theirs), e.since.Compare(other.since)) > 0
}

// noteRole asks a node for its role, and enters the answer in a book.
func (r *registers) noteRole(ctx context.Context, node, key string, book *roleBook) systems.OwnRole {
	end := book.begin(node)
	a := r.askRole(ctx, node, key)
	end(a.OwnRole)
	if a.misread != nil {
		r.misreadRole.CompareAndSwap(nil, new(fmt.Sprintf("%s:%d: role: %v. The role of %s was unknown meanwhile", r.path, r.line["role"], a.misread, node)))
	}
	return a.OwnRole
}

// leaderByRoles brings a book up to date, and returns its newest claimant.
func (r *registers) leaderByRoles(ctx context.Context, key string, book *roleBook) (systems.Leader, error) {
	ctx, cancel := context.WithTimeout(ctx, scoutTime)
	defer cancel()
	var wait sync.WaitGroup
	for _, node := range r.candidates() {
		if !book.isCurrent(node) && !r.sleepers.after(time.Now())(node) {
			wait.Go(func() { r.noteRole(ctx, node, key, book) })
		}
	}
	wait.Wait()
	leader, err := book.newest()
	if err != nil {
		return leader, fmt.Errorf("%s:%d: role: %w", r.path, r.line["role"], err)
	}
	return leader, nil
}
