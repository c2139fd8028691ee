package policy

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// First returns an initial policy based on what a run of a system showed: every read path
// has to keep the level that it kept there.
func First(v *checker.Verdict, system string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "# Requirements of a CI pipeline, created from one run. Raise a level, limit the\n"+
		"# staleness, or allow a known anomaly for a while: see docs/ci.md.\n"+
		"version: 1\n\nrequire:\n  %s:\n", yamlName(system))
	paths := v.Paths
	if len(paths) == 0 {
		paths = map[string]*checker.Verdict{Every: v}
	}
	for _, name := range slices.Sorted(maps.Keys(paths)) {
		path := paths[name]
		level, why := path.Promise, "as promised"
		if path.Kept != checker.Holds || level == checker.None {
			level, why = strongest(path), "as it was"
			if path.Promise != checker.None {
				why = fmt.Sprintf("%s was promised", path.Promise)
			}
		}
		fmt.Fprintf(&b, "    %s: %s # %s\n", yamlName(name), level, why)
	}
	b.WriteString("\n# Recorded histories in other formats need a mapping for all that has no standard name.\nstrict-input: true\n")
	return b.String()
}

// strongest returns a level that a path satisfied, such that it satisfied no stronger
// one.
func strongest(v *checker.Verdict) checker.Level {
	if len(v.StrongestHeld) == 0 {
		return checker.None
	}
	return v.StrongestHeld[0]
}

// yamlName quotes a name if YAML could interpret it as something else.
func yamlName(name string) string {
	plain := func(r rune) bool { return r == '-' || r == '_' || r >= 'a' && r <= 'z' || r >= '0' && r <= '9' }
	if strings.TrimFunc(name, plain) == "" && name != "" && name[0] >= 'a' && !slices.Contains([]string{"true", "false", "null", "yes", "no", "on", "off"}, name) {
		return name
	}
	return strconv.Quote(name)
}
