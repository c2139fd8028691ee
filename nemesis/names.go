package nemesis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/suggest"
)

// noFaults is the list that names no fault.
const noFaults = "none"

// selectFaults returns the faults that a word in a list stands for, as Parse describes it. The other
// names of faults count only if the word selects nothing else, so they hide no fault of a system's own.
func (s Settings) selectFaults(word string) []Fault {
	for _, nameOf := range []func(Fault) string{Fault.Name, Fault.alias} {
		matches := func(f Fault) bool {
			// The word "rolling" meant rolling-upgrade before there was a rolling restart.
			return nameOf(f) == word || (strings.HasPrefix(nameOf(f), word+"-") && !f.further() && !f.Rolls())
		}
		found := filterFaults(All(s), matches)
		if len(found) == 0 {
			found = filterFaults(Catalog(s), matches)
		}
		if i := slices.IndexFunc(found, func(f Fault) bool { return nameOf(f) == word }); i >= 0 {
			return found[i : i+1]
		}
		if len(found) > 0 || word == "" {
			return found
		}
	}
	return nil
}

// findFault returns the fault whose whole name, or else whose other name, is the word.
func findFault(word string, catalog []Fault) (Fault, bool) {
	i := slices.IndexFunc(catalog, func(f Fault) bool { return f.name == word })
	if i < 0 && word != "" {
		i = slices.IndexFunc(catalog, func(f Fault) bool { return f.alias() == word })
	}
	if i < 0 {
		return Fault{}, false
	}
	return catalog[i], true
}

// alias returns the second name that is accepted for the fault, or "". It is never recorded.
func (f Fault) alias() string {
	if f.action.alias == "" {
		return ""
	}
	return f.action.alias + "-" + string(f.target)
}

// Canonical returns a list for Parse that has the same meaning, and uses only the names that
// histories record: partition-leader becomes isolate-leader. The rest of the list is unchanged.
func Canonical(list string, s Settings) string {
	items := strings.Split(list, ",")
	for i, item := range items {
		word, _, _ := strings.Cut(strings.TrimSpace(item), " ")
		selected := s.selectFaults(word)
		switch {
		case len(selected) == 0:
		case word == selected[0].alias():
			items[i] = strings.Replace(item, word, selected[0].name, 1)
		case word == selected[0].action.alias:
			items[i] = strings.Replace(item, word, selected[0].action.name, 1)
		}
	}
	return strings.Join(items, ",")
}

// fullNames lists both names of each fault. Those that the cluster can have come first.
func (s Settings) fullNames() []string {
	var possible, others []string
	for _, f := range Catalog(s) {
		if s.Shape == nil || f.Available(*s.Shape) == nil {
			possible = append(possible, f.name, f.alias())
		} else {
			others = append(others, f.name, f.alias())
		}
	}
	return append(possible, others...)
}

// shortNames lists the words that stand for faults in a list, but not in a script.
func (s Settings) shortNames() []string {
	var short []string
	for _, f := range Catalog(s) {
		for _, name := range []string{f.name, f.alias()} {
			for i, letter := range name {
				if letter == '-' && !f.further() && !slices.Contains(short, name[:i]) {
					short = append(short, name[:i])
				}
			}
		}
	}
	return short
}

// Meant returns the word of a list for Parse that was probably meant by an unknown one, or "".
func Meant(word string, s Settings) string {
	return suggest.Closest(word, slices.Concat(s.fullNames(), s.shortNames(), []string{noFaults}))
}

// suggestForScript is like Meant for a script, which takes only whole names.
func (s Settings) suggestForScript(word string) string {
	if selected := s.selectFaults(word); len(selected) > 0 {
		return selected[0].name
	}
	return suggest.Closest(word, append(s.fullNames(), awaitWord))
}

// unknownFaultError returns the error about a word that names no fault. meant is what to suggest, or "".
func (s Settings) unknownFaultError(word, meant string) error {
	hint := suggest.See("stalemate help faults")
	switch {
	case meant != "":
		hint = suggest.Question(meant)
	case len(s.Own) > 0:
		hint += ", or use this system's own: " + suggest.Either(faultNames(s.Own))
	}
	return fmt.Errorf("no fault %.40q; %s", word, hint)
}
