package histories

import (
	"fmt"
	"slices"
)

// Clients are identified by numbers. A process with a name, such as "nemesis", is not a client, so
// its events are not checked for consistency. They all go to History.Faults, whether they are about
// faults or not. If a recorder gives its clients names by mistake, their operations would be skipped
// silently, including any that shows a violation. The Builder uses this file to reject such a
// history.

// namedClientFormat is the error message. Its arguments are the process's name and the operation's.
const namedClientFormat = "expected a client's process to be a number, found the name %s, which would leave its %s out"

// isBuiltInOperation reports whether an event of a named process looks like a client operation that
// the built-in models know, such as a read or a write. Names such as "delete" and "drain" are also
// used for faults, so they count only with the type ok; faults have the type info. For the nemesis
// itself, only a successful read counts.
func isBuiltInOperation(e *Event) bool {
	f := commonName(e.F)
	if e.Process == Nemesis {
		return e.Type == OK && f == knownFunctions[Read]
	}
	isUnnamedTransaction := f == "" && isSteps(e.Value)
	if slices.Contains(knownFunctions, f) || isUnnamedTransaction {
		return true
	}
	mayAlsoNameFault := slices.Contains(valueWritingFunctions, f) || slices.Contains([]string{"delete", "drain", "assign", "subscribe"}, f)
	return mayAlsoNameFault && e.Type == OK
}

// errIfNamedClient catches the operations that isBuiltInOperation does not know. It returns an
// error if a named process has successfully completed a function that the numbered clients use too.
func errIfNamedClient(h *History) error {
	unused := map[string]bool{} // caches the functions that no client uses
	for i := range h.Faults {
		e := &h.Faults[i]
		f := commonName(e.F)
		if e.Type != OK || unused[f] || f == "crash" { // both clients and nodes crash
			continue
		}
		if slices.ContainsFunc(h.Operations, func(op Operation) bool { return h.Functions[op.F] == f }) {
			return &InputError{Message: fmt.Sprintf("event %d: "+namedClientFormat, e.Index, quoteShort(e.Process.Name), e.F)}
		}
		unused[f] = true
	}
	return nil
}
