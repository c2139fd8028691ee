package histories

import (
	"fmt"
	"strings"
)

// misspelt returns an error for an event with an additional field that is probably a
// misspelt known one: its content would be ignored, and a violation could pass. It is not
// a mistake if the event has the known field as well, and harmless if the field is empty.
func (f *fields) misspelt() error {
	for _, extra := range f.event.Extra {
		if extra.Value.IsNil() || !f.event.Process.IsClient() {
			continue
		}
		for _, known := range decisive {
			if f.seen&known.bit == 0 && isSlip(extra.Name, known.name) && !isPlural(extra, known.name) {
				return fmt.Errorf("expected %q or a field that cannot be taken for it, found %s; correct the name, or choose another",
					known.name, quoteShort(extra.Name))
			}
		}
	}
	return nil
}

// isPlural distinguishes nodes ["n1" "n2"], which is a separate field, from nodes "n1".
func isPlural(extra Field, known string) bool {
	switch extra.Value.kind {
	case ListKind, SetKind, MapKind:
		return extra.Name == known+"s"
	}
	return false
}

// isSlip reports whether a name differs from a known one only in case, or by one letter
// that is missing, added or swapped with the next, or, in a long name, replaced. Short
// names are too close to other words: node to mode and code.
func isSlip(name, known string) bool {
	if d := len(name) - len(known); d < -1 || d > 1 {
		return false
	}
	name = strings.ToLower(name)
	i := 0
	for i < min(len(name), len(known)) && name[i] == known[i] {
		i++
	}
	a, b := name[i:], known[i:] // from the first difference
	switch {
	case a == b:
		return true
	case len(known) < 3:
		return false
	case len(a) > len(b):
		return a[1:] == b
	case len(a) < len(b):
		return a == b[1:]
	}
	swapped := len(a) > 1 && a[0] == b[1] && a[1] == b[0] && a[2:] == b[2:]
	return swapped || len(known) > 4 && a[1:] == b[1:]
}
