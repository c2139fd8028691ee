package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// rolesIn returns a classifier that tells which operations of h read and which write. A
// user-defined model declares that for its own functions. For every other model, including the zero
// Model, the lists stay empty, and RolesIn classifies functions as the built-in models do.
func (m Model) rolesIn(h *histories.History) *recorded.Roles {
	var reads, updates []string
	if d := m.described(); d.isUserDefined {
		reads, updates = d.object.Own.Functions()
	}
	return recorded.RolesIn(h, reads, updates)
}
