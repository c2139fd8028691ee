package layout

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// unusedZeros says where a field is only the zero that Go leaves in an unused field of a struct.
type unusedZeros struct {
	WriteVersions, ReadVersions bool
}

// versionFields finds the versions of requests and answers. One in the request may be the version
// that a conditional write expects. It is taken for that if the answers have their own, and is never
// taken for the operation's version unless the mapping says so.
func (l *Layout) versionFields(s *Sample, asked, answered []string) error {
	if l.IsRoleGiven("version") {
		return nil
	}
	isOfProgram := func(name string) bool { // as in version=1.4.2
		return s.allValues(name, func(v histories.Value) bool { return strings.Count(cell.Word(v), ".") == 2 })
	}
	answered = slices.DeleteFunc(slices.Clone(answered), isOfProgram)
	asked = slices.DeleteFunc(slices.Clone(asked), isOfProgram)
	l.assignRole("version", l.FindAll("version", answered)...)
	for _, name := range l.FindAll("version", asked) {
		switch inner := strings.HasPrefix(name, l.Input+"."); {
		case !inner && !slices.Contains(answered, name):
			l.Of["version"] = append(l.Of["version"], name)
		case inner && l.FirstField("version") == "" && s.anyValue(name, cell.IsFilled):
			return fmt.Errorf("%s may be the version that an operation expected, or the one that it wrote or read; set --field version=none for the first, or %s for the second", name, mapping.FieldFlag("version", name))
		}
	}
	return nil
}

// findUnused looks for fields that only some functions fill.
func (l *Layout) findUnused(s *Sample) {
	if l.Explicit && l.FirstField("process") == "process" {
		return
	}
	type write struct{ key, value histories.Value }
	var reads, changes struct{ zero, filled bool }
	var twice, contradicted bool
	keys := map[histories.Value]bool{}
	zeros := map[write]bool{}
	seen := map[write]bool{}
	s.forEachRecord(l, func(c *Columns, f string) {
		if !l.Intervals && l.MeaningOf(c.Get(TypeRole)) == vocab.Called {
			return
		}
		version := c.Get(VersionRole)
		key := c.Get(KeyRole)
		switch result := c.result(); {
		case version.IsNil() || f == "":
		case vocab.MakesNewVersion(f):
			changes.filled, changes.zero = changes.filled || cell.IsFilled(version), changes.zero || (!cell.IsFilled(version) && cell.IsSuccess(c.Get(ErrorRole)))
			twice, keys[key], zeros[write{key, c.Get(ValueRole)}] = twice || keys[key], true, true
		case cell.IsFilled(version):
			reads.filled = true
			seen[write{key, result}] = true
		default:
			reads.zero = reads.zero || cell.IsFilled(result)
		}
	})
	for w := range seen {
		contradicted = contradicted || zeros[w]
	}
	if !l.IsRoleGiven("version") {
		l.Unused.WriteVersions = reads.filled && !changes.filled && (twice || contradicted)
		l.Unused.ReadVersions = reads.zero && !reads.filled && changes.filled && !changes.zero
	}
	if l.Unused.WriteVersions {
		l.Changed, l.Notes = true, append(l.Notes, l.FirstField("version")+" is 0 for every write, so only reads have versions")
	}
	if l.Unused.ReadVersions {
		l.Changed, l.Notes = true, append(l.Notes, l.FirstField("version")+" is 0 for every read, so only writes have versions")
	}
}
