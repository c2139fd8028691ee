package checker

import (
	"os"
	"strings"
	"testing"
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
	for _, k := range Kinds() {
		if k.Title() == string(k) || k.Text() == string(k) || titles[k.Title()] {
			t.Errorf("%s: title %q, text %q; want words of its own", k, k.Title(), k.Text())
		}
		titles[k.Title()] = true
		if !strings.Contains(string(about), "`"+string(k)+"`") {
			t.Errorf("the manual says nothing of %s", k)
		}
	}
	for _, l := range []Level{MonotonicReads, ReadYourWrites, MonotonicWrites, WritesFollowReads} {
		if !Kind(l).Breaks(l) || !Kind(l).Breaks(Linearizable) && l.Implies(Linearizable) {
			t.Errorf("%s does not break the level of its name", l)
		}
	}
}
