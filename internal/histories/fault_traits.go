package histories

import (
	"encoding/json"
	"slices"
	"strings"
)

// Traits lists what a fault does to its target nodes. The description of each trait is about these nodes.
// In Go, it is a bit set. Code that needs to know what a fault did reads its traits, and never its name.
type Traits uint16

// The single traits. Each comment describes the fault's targets. A fault may have no trait at all,
// for example if it only slows a node down.
const (
	Restarts  Traits = 1 << iota // their processes end, and start again without their memory
	Kills                        // their processes end without warning
	CutsPower                    // they lose what they have not synced
	Tears                        // they keep only a part of their last write
	Wipes                        // they lose all their data
	Pauses                       // they stop running, and later go on as they were
	Cuts                         // they are cut off from the other nodes, or from a majority of them
	Removes                      // they cease to be members of the cluster
)

// traitNames has the name of each trait in history files, in the order of the bits.
var traitNames = []string{"restarts", "kills", "cuts-power", "tears", "wipes", "pauses", "cuts", "removes"}

// AllTraits is the set of all traits.
const AllTraits = Removes<<1 - 1

// TraitNamed returns the trait with the given name, or the empty set if the name is unknown.
func TraitNamed(name string) Traits {
	if i := slices.Index(traitNames, name); i >= 0 {
		return 1 << i
	}
	return 0
}

// Any reports whether the two sets have a trait in common.
func (t Traits) Any(of Traits) bool { return t&of != 0 }

// Names returns the names of the traits in the set, as they are written in history files.
func (t Traits) Names() []string {
	names := []string{}
	for i, name := range traitNames {
		if t.Any(1 << i) {
			names = append(names, name)
		}
	}
	return names
}

// String returns the names, separated by commas.
func (t Traits) String() string { return strings.Join(t.Names(), ", ") }

// MarshalJSON writes a list of names.
func (t Traits) MarshalJSON() ([]byte, error) { return json.Marshal(t.Names()) }

// UnmarshalJSON reads a list of names. It ignores unknown names, which a later release may have
// written.
func (t *Traits) UnmarshalJSON(text []byte) error {
	var names []string
	err := json.Unmarshal(text, &names)
	*t = 0
	for _, name := range names {
		*t |= TraitNamed(name)
	}
	return err
}

// parseTraits reads the field "traits" of an event, which is a list of names or a single name. Like
// UnmarshalJSON, it ignores unknown names. declared is false if the field is absent or has another
// form.
func parseTraits(v Value) (t Traits, declared bool) {
	names, isList := v.Elements()
	if !isList {
		names = []Value{v}
	}
	for _, n := range names {
		name, ok := n.Name()
		if !ok {
			return 0, false
		}
		t |= TraitNamed(name)
	}
	return t, true
}
