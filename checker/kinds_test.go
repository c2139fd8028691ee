package checker_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestEveryKindIsDescribed(t *testing.T) {
	schema, err := os.ReadFile("../docs/reference/verdict.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	titles := map[string]bool{}
	for _, k := range verdicts.Kinds() {
		if k.Title() == string(k) || k.Text() == string(k) || titles[k.Title()] {
			t.Errorf("%s: title %q, text %q; want words of its own", k, k.Title(), k.Text())
		}
		titles[k.Title()] = true
		if !strings.Contains(string(schema), `"const": "`+string(k)+`"`) {
			t.Errorf("verdict.schema.json does not list %s", k)
		}
	}
	for _, l := range []checker.Level{checker.MonotonicReads, checker.ReadYourWrites, checker.MonotonicWrites, checker.WritesFollowReads} {
		if !checker.Kind(l).Breaks(l) || !checker.Kind(l).Breaks(checker.Linearizable) && l.Implies(checker.Linearizable) {
			t.Errorf("%s does not break the level of its name", l)
		}
	}
}
