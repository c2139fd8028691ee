package histories

import (
	"fmt"
	"slices"
)

// The events of a process that has a name are faults, which no model checks. An operation
// among them is rejected, since it might be the one that shows a violation.

const namedClientFormat = "expected a client's process to be a number, found the name %s, which would leave its %s out"

// isBuiltInOperation reports whether an event of a named process is an operation of a built-in
// model. Faults may be called delete or drain too, but they are of the type info.
func isBuiltInOperation(e *Event) bool {
	f := commonName(e.F)
	if e.Process == Nemesis {
		return e.Type == OK && f == knownFunctions[Read]
	}
	otherFunctions := []string{"delete", "drain", "assign", "subscribe"}
	return slices.Contains(knownFunctions, f) || (f == "" && isSteps(e.Value)) ||
		(e.Type == OK && (slices.Contains(valueWritingFunctions, f) || slices.Contains(otherFunctions, f)))
}

// errIfNamedClient returns an error if a named process completed a function that clients use.
func errIfNamedClient(h *History) error {
	unused := map[string]bool{}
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
