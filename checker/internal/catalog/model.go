package catalog

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Model is a Descriptor as users see it, who may only choose one. The zero Model means that they chose none.
type Model struct{ d *Descriptor }

// AsModel returns the Model that has a descriptor.
func (d *Descriptor) AsModel() Model { return Model{d} }

// DescriptorOf returns the descriptor of a model, or nil for the zero Model. It is no method, since users could call that.
func DescriptorOf(m Model) *Descriptor { return m.d }

// String returns the name of the model.
func (m Model) String() string { return m.described().Name }

// Subject returns what the model is about, which determines its levels.
func (m Model) Subject() verdicts.Subject { return m.described().Subject }

// IsRegister reports whether each key holds one written value, so that reads can be stale by a
// number of versions.
func (m Model) IsRegister() bool { return m.described().Object.Register }

// described returns the descriptor. The zero Model may turn out to be any object.
func (m Model) described() *Descriptor { return cmp.Or(m.d, Unspecified) }

// Ask returns an error if histories of the model cannot be checked against a level, which
// may be about something else. KeyValue has the levels of a register, of which Check refuses
// those that are only checked on request if the history has appends.
func (m Model) Ask(l verdicts.Level) error { return m.described().ValidateLevel(l) }
