package nemesis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// This file looks up faults by name, and suggests a name after a typing error. A user can name a
// fault in three ways:
//
//	isolate-leader      the full name, which usually joins an action and a target
//	partition-leader    an alias, since "partition" is another word for the action "isolate"
//	isolate             a prefix, which selects isolate-leader and isolate-node
//
// The comma-separated list in --faults, which Parse reads, accepts all three. A script accepts no
// prefixes.

// noFaults is the value of --faults that selects no fault.
const noFaults = "none"

// selectFaults returns the faults that one word of the list in --faults stands for. It tries
// aliases only if no real name matches, so that an alias never hides a fault that the system
// defines itself.
func (s Settings) selectFaults(word string) []Fault {
	found := s.matchFaults(word, Fault.Name)
	// A fault without an alias has the alias "", which an empty word must not match.
	if len(found) > 0 || word == "" {
		return found
	}
	return s.matchFaults(word, Fault.alias)
}

// matchFaults returns the fault whose name is the word, or else the faults that the word selects as
// a prefix. nameOf returns either a fault's name or its alias.
//
// It first searches the basic faults, which All returns despite its name. Only if none of them
// matches does it search the whole Catalog.
func (s Settings) matchFaults(word string, nameOf func(Fault) string) []Fault {
	matches := func(f Fault) bool {
		return nameOf(f) == word || (strings.HasPrefix(nameOf(f), word+"-") && f.isSelectableByPrefix())
	}
	found := xslices.Filter(All(s), matches)
	if len(found) == 0 {
		found = xslices.Filter(Catalog(s), matches)
	}
	if i := slices.IndexFunc(found, func(f Fault) bool { return nameOf(f) == word }); i >= 0 {
		return found[i : i+1]
	}
	return found
}

// isSelectableByPrefix reports whether a prefix of the fault's name selects the fault. There are
// two exceptions:
//
//   - A fault with a target other than "leader" or "node", for which the method further returns
//     true. So "kill" does not select kill-majority.
//   - rolling-restart. "rolling" selected only rolling-upgrade before rolling-restart existed, and
//     keeps that meaning.
func (f Fault) isSelectableByPrefix() bool { return !f.further() && f.name != RollingRestart }

// findFault returns the fault in catalog whose full name, or else whose alias, is the word.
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

// alias returns the fault's second full name, such as partition-leader, or "". Histories never
// record an alias.
func (f Fault) alias() string {
	if f.action.alias == "" {
		return ""
	}
	return f.action.alias + "-" + string(f.target)
}

// Canonical replaces the aliases in a --faults list by the names that histories record:
// partition-leader becomes isolate-leader. The rest of the list is unchanged.
func Canonical(list string, s Settings) string {
	items := strings.Split(list, ",")
	for i, item := range items {
		word, _, _ := strings.Cut(strings.TrimSpace(item), " ")
		selected := s.selectFaults(word)
		switch {
		case len(selected) == 0:
		case word == selected[0].alias(): // as in partition-leader
			items[i] = strings.Replace(item, word, selected[0].name, 1)
		case word == selected[0].action.alias: // as in partition
			items[i] = strings.Replace(item, word, selected[0].action.name, 1)
		}
	}
	return strings.Join(items, ",")
}

// fullNames lists the name and the alias of every fault. The faults that are possible in the
// cluster come first.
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

// shortNames lists the prefixes of names and aliases, cut at each hyphen, as candidates for a
// suggestion. For example, lose-store-leader gives "lose" and "lose-store". Faults with a target
// other than "leader" or "node" give none.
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

// Meant returns the word that the user probably meant by an unknown word in a --faults list, or "".
func Meant(word string, s Settings) string {
	return suggest.Closest(word, slices.Concat(s.fullNames(), s.shortNames(), []string{noFaults}))
}

// suggestForScript is like Meant for a script, which accepts only full names.
func (s Settings) suggestForScript(word string) string {
	if selected := s.selectFaults(word); len(selected) > 0 {
		return selected[0].name
	}
	return suggest.Closest(word, append(s.fullNames(), awaitWord))
}

// unknownFaultError returns the error for a word that names no fault. meant is the name to suggest,
// or "".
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
