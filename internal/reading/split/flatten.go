package split

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/reading/cell"
)

// Flatten returns a record in which the entries of all objects are fields too, with names such as event.action.
func Flatten(rec Record) Record {
	rec.Fields = slices.Clip(rec.Fields)
	for i := 0; i < len(rec.Fields); i++ {
		if cell.IsMap(rec.Fields[i].Value) {
			rec.Fields = WithEntries(rec.Fields, rec.Fields[i])
		}
	}
	return rec
}
