package checker

import (
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// accountOf returns who acted as leader when in a history of the model.
func (m Model) accountOf(h *histories.History) *incident.Account {
	return incident.NewAccount(h, recorded.Faults(h), m.rolesIn(h), m.described().leaders)
}

// sharedAccount keeps the account of a history, so that its episodes and its failovers need only one.
type sharedAccount struct {
	mu      sync.Mutex
	h       *histories.History
	model   Model
	account *incident.Account
}

// of is like Model.accountOf. s may be nil.
func (s *sharedAccount) of(h *histories.History, m Model) *incident.Account {
	if s == nil || h != s.h {
		return m.accountOf(h)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.account == nil || s.model != m {
		s.account = m.accountOf(h)
		s.model = m
	}
	return s.account
}
