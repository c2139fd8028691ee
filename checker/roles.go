package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// rolesIn returns the roles that the model declares for the functions of a history. The zero Model
// has those of all built-in models.
func (m Model) rolesIn(h *histories.History) *recorded.Roles {
	var reads, updates []string
	if d := m.described(); d.isUserDefined {
		reads, updates = d.object.Own.Functions()
	}
	return recorded.RolesIn(h, reads, updates)
}
