package lab

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/machine/crash"
)

// BrokenInvariant begins the symptom of Ended.Invariant.
const BrokenInvariant = "an invariant is broken"

// Ignored has the symptoms that a user knows of. Each is the text of one, or some of its words in a row. Numbers
// and paths do not count, so "n1 and n2 both lead in term 3" also stands for other nodes and terms.
type Ignored []string

func wordsOf(text string) string { return crash.Gist(text, nil) }

// Check returns an error for an entry that names no symptom.
func (all Ignored) Check() error {
	for _, text := range all {
		if wordsOf(text) == "" {
			return fmt.Errorf("the ignored symptom %q: expected some of its words; numbers and paths do not count", text)
		}
	}
	return nil
}

// Has reports whether a symptom is among them.
func (all Ignored) Has(symptom string) bool {
	return slices.ContainsFunc(all, func(text string) bool { return strings.Contains(" "+wordsOf(symptom)+" ", " "+wordsOf(text)+" ") })
}
