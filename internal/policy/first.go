package policy

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// FirstWithHistory returns the text of a first policy for a system, under which each read path has to keep the level that it
// kept in one run. It requires no level that the operations of the run could not have broken. h may be nil.
func FirstWithHistory(v *verdicts.Verdict, h *histories.History, system string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "# Requirements of a CI pipeline, created from one run. Raise a level, limit the\n"+
		"# staleness, or allow a known anomaly for a while: see docs/reference/policies.md.\n"+
		"version: 1\n\n")
	if v.Election != nil {
		return b.String() + "# Every election requires one leader at a time. To allow short overlaps, set max-overlap.\n"
	}
	var entries strings.Builder
	paths := v.Paths
	if len(paths) == 0 {
		paths = map[string]*verdicts.PathResult{Every: &v.PathResult}
	}
	for _, name := range slices.Sorted(maps.Keys(paths)) {
		path := paths[name]
		level, why := path.Promise, "as promised"
		clients := findAccessPatterns(h, name)
		if path.Kept == verdicts.Holds && level != verdicts.None && !clients.couldBreak(level) {
			fmt.Fprintf(&b, "# The path %s is left to its promise (%s), which this run could not have broken.\n", yamlName(name), level)
			continue
		}
		if path.Kept != verdicts.Holds || level == verdicts.None {
			level, why = strongest(path, clients), "as it was"
			if path.Promise != verdicts.None {
				why = fmt.Sprintf("%s was promised", path.Promise)
			}
		}
		if level == verdicts.None {
			why += "; it kept no level that this run tested, so nothing is required"
		}
		fmt.Fprintf(&entries, "    %s: %s # %s\n", yamlName(name), level, why)
	}
	if entries.Len() > 0 {
		fmt.Fprintf(&b, "require:\n  %s:\n%s", yamlName(system), &entries)
	}
	b.WriteString("\n# Recorded histories in other formats need a mapping for all that has no standard name.\nstrict-input: true\n")
	return b.String()
}

// strongest returns a level that a path satisfied and could have broken, such that it satisfied no stronger
// one.
func strongest(v *verdicts.PathResult, clients *accessPatterns) verdicts.Level {
	if i := slices.IndexFunc(v.StrongestHeld, clients.couldBreak); i >= 0 {
		return v.StrongestHeld[i]
	}
	return verdicts.None
}

// yamlName quotes a name if YAML could interpret it as something else.
func yamlName(name string) string {
	plain := func(r rune) bool { return r == '-' || r == '_' || r >= 'a' && r <= 'z' || r >= '0' && r <= '9' }
	if strings.TrimFunc(name, plain) == "" && name != "" && name[0] >= 'a' && !slices.Contains([]string{"true", "false", "null", "yes", "no", "on", "off"}, name) {
		return name
	}
	return strconv.Quote(name)
}
