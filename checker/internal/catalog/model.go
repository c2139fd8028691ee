package catalog

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Model names a data type that a history can be checked against, such as a register or a queue. It is an opaque handle
// for a Descriptor, so that users can choose a model without access to its internals. The zero Model means that the user
// chose none, and the checker then detects the model from the history.
type Model struct{ d *Descriptor }

// AsModel wraps d in the handle that users see.
func (d *Descriptor) AsModel() Model { return Model{d} }

// DescriptorOf returns the descriptor of a model, or nil for the zero Model. It is a function because a method would
// become part of the public API, which exports Model.
func DescriptorOf(m Model) *Descriptor { return m.d }

// String returns the name of the model.
func (m Model) String() string { return m.descriptorOrUnspecified().Name }

// Subject returns what the model is about, such as single objects or transactions. That determines which consistency
// levels apply.
func (m Model) Subject() verdicts.Subject { return m.descriptorOrUnspecified().Subject }

// IsRegister reports whether each key holds one written value, so that reads can be stale by a
// number of versions.
func (m Model) IsRegister() bool { return m.descriptorOrUnspecified().Object.Register }

// descriptorOrUnspecified returns the descriptor of m, or Unspecified for the zero Model.
func (m Model) descriptorOrUnspecified() *Descriptor { return cmp.Or(m.d, Unspecified) }

// Ask returns an error if histories of the model cannot be checked against a level. For example, an isolation level
// does not apply to a queue.
//
// The model KeyValue accepts all levels of a register here. If its history turns out to have appends, Check still
// refuses the levels that are checked only on request, such as causal.
func (m Model) Ask(l verdicts.Level) error { return m.descriptorOrUnspecified().ValidateLevel(l) }
