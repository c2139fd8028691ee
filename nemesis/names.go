package nemesis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/suggest"
)

// noFaults is the list that names no fault.
const noFaults = "none"

// selected returns the faults that a word in a list stands for, as Parse describes it. The other
// names of faults count only if the word selects nothing else, so they hide no fault of a system's own.
func (s Settings) selected(word string) []Fault {
	for _, nameOf := range []func(Fault) string{Fault.Name, Fault.otherName} {
		meant := func(f Fault) bool {
			// The word "rolling" meant rolling-upgrade before there was a rolling restart.
			return nameOf(f) == word || (strings.HasPrefix(nameOf(f), word+"-") && !f.further() && !f.Rolls())
		}
		some := where(All(s), meant)
		if len(some) == 0 {
			some = where(Catalog(s), meant)
		}
		if i := slices.IndexFunc(some, func(f Fault) bool { return nameOf(f) == word }); i >= 0 {
			return some[i : i+1]
		}
		if len(some) > 0 || word == "" {
			return some
		}
	}
	return nil
}

// named returns the fault whose whole name, or else whose other name, is the word.
func named(word string, catalog []Fault) (Fault, bool) {
	i := slices.IndexFunc(catalog, func(f Fault) bool { return f.name == word })
	if i < 0 && word != "" {
		i = slices.IndexFunc(catalog, func(f Fault) bool { return f.otherName() == word })
	}
	if i < 0 {
		return Fault{}, false
	}
	return catalog[i], true
}

// otherName returns the second name that is accepted for the fault, or "". It is never recorded.
func (f Fault) otherName() string {
	if f.action.otherName == "" {
		return ""
	}
	return f.action.otherName + "-" + string(f.target)
}

// Canonical returns a list for Parse that has the same meaning, and uses only the names that
// histories record: partition-leader becomes isolate-leader. The rest of the list is unchanged.
func Canonical(list string, s Settings) string {
	items := strings.Split(list, ",")
	for i, item := range items {
		word, _, _ := strings.Cut(strings.TrimSpace(item), " ")
		some := s.selected(word)
		switch {
		case len(some) == 0:
		case word == some[0].otherName():
			items[i] = strings.Replace(item, word, some[0].name, 1)
		case word == some[0].action.otherName:
			items[i] = strings.Replace(item, word, some[0].action.name, 1)
		}
	}
	return strings.Join(items, ",")
}

// wholeNames lists both names of each fault. Those that the cluster can have come first.
func (s Settings) wholeNames() []string {
	var possible, others []string
	for _, f := range Catalog(s) {
		if s.Shape == nil || f.Available(*s.Shape) == nil {
			possible = append(possible, f.name, f.otherName())
		} else {
			others = append(others, f.name, f.otherName())
		}
	}
	return append(possible, others...)
}

// shortNames lists the words that stand for faults in a list, but not in a script.
func (s Settings) shortNames() []string {
	var short []string
	for _, f := range Catalog(s) {
		for _, name := range []string{f.name, f.otherName()} {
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
	return suggest.Closest(word, slices.Concat(s.wholeNames(), s.shortNames(), []string{noFaults}))
}

// meantInScript is like Meant for a script, which takes only whole names.
func (s Settings) meantInScript(word string) string {
	if some := s.selected(word); len(some) > 0 {
		return some[0].name
	}
	return suggest.Closest(word, append(s.wholeNames(), awaitWord))
}

// unknown returns the error about a word that names no fault. meant is what to suggest, or "".
func (s Settings) unknown(word, meant string) error {
	hint := suggest.See("stalemate help faults")
	switch {
	case meant != "":
		hint = suggest.Question(meant)
	case len(s.Own) > 0:
		hint += ", or use this system's own: " + suggest.Either(names(s.Own))
	}
	return fmt.Errorf("no fault %.40q; %s", word, hint)
}
