package formats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// unusedZeros says where a field is only the zero that Go leaves in an unused field of a struct.
type unusedZeros struct {
	writeVersions, readVersions bool
}

// versionFields finds the versions of requests and answers. One in the request may be the version
// that a conditional write expects. It is taken for that if the answers have their own, and is never
// taken for the operation's version unless the mapping says so.
func (l *layout) versionFields(s *sample, asked, answered []string) error {
	if _, given := l.Fields["version"]; given {
		return nil
	}
	l.assignRole("version", l.findAll("version", answered)...)
	for _, name := range l.findAll("version", asked) {
		switch inner := strings.HasPrefix(name, l.input+"."); {
		case !inner && !slices.Contains(answered, name):
			l.of["version"] = append(l.of["version"], name)
		case inner && l.firstField("version") == "" && s.anyValue(name, isFilled):
			return fmt.Errorf("%s may be the version that an operation expected, or the one that it wrote or read; set --field version=none for the first, or %s for the second", name, fieldFlag("version", name))
		}
	}
	return nil
}

// findUnused looks for fields that only some functions fill.
func (l *layout) findUnused(s *sample) {
	if l.explicit && l.firstField("process") == "process" {
		return
	}
	type write struct{ key, value histories.Value }
	var reads, changes struct{ zero, filled bool }
	var twice, contradicted bool
	keys := map[histories.Value]bool{}
	zeros := map[write]bool{}
	seen := map[write]bool{}
	s.forEachRecord(l, func(c *columns, f string) {
		if !l.intervals && l.meaningOf(c.get(typeRole)) == called {
			return
		}
		version := c.get(versionRole)
		key := c.get(keyRole)
		switch result := c.result(); {
		case version.IsNil() || f == "":
		case makesNewVersion(f):
			changes.filled, changes.zero = changes.filled || isFilled(version), changes.zero || (!isFilled(version) && isSuccess(c.get(errorRole)))
			twice, keys[key], zeros[write{key, c.get(valueRole)}] = twice || keys[key], true, true
		case isFilled(version):
			reads.filled = true
			seen[write{key, result}] = true
		default:
			reads.zero = reads.zero || isFilled(result)
		}
	})
	for w := range seen {
		contradicted = contradicted || zeros[w]
	}
	if _, given := l.Fields["version"]; !given {
		l.unused.writeVersions = reads.filled && !changes.filled && (twice || contradicted)
		l.unused.readVersions = reads.zero && !reads.filled && changes.filled && !changes.zero
	}
	if l.unused.writeVersions {
		l.changed, l.notes = true, append(l.notes, l.firstField("version")+" is 0 for every write, so only reads have versions")
	}
	if l.unused.readVersions {
		l.changed, l.notes = true, append(l.notes, l.firstField("version")+" is 0 for every read, so only writes have versions")
	}
}
