package checker_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

func TestEveryKindIsDescribed(t *testing.T) {
	var about []byte
	for _, page := range []string{"../docs/reference/verdict.md", "../docs/reference/levels.md", "../docs/reference/verdict-json.md"} {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		about = append(about, text...)
	}
	titles := map[string]bool{}
	for _, k := range checker.Kinds() {
		if k.Title() == string(k) || k.Text() == string(k) || titles[k.Title()] {
			t.Errorf("%s: title %q, text %q; want words of its own", k, k.Title(), k.Text())
		}
		titles[k.Title()] = true
		if !strings.Contains(string(about), "`"+string(k)+"`") {
			t.Errorf("the manual says nothing of %s", k)
		}
	}
	for _, l := range []checker.Level{checker.MonotonicReads, checker.ReadYourWrites, checker.MonotonicWrites, checker.WritesFollowReads} {
		if !checker.Kind(l).Breaks(l) || !checker.Kind(l).Breaks(checker.Linearizable) && l.Implies(checker.Linearizable) {
			t.Errorf("%s does not break the level of its name", l)
		}
	}
}
