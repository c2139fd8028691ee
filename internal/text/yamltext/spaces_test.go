package yamltext_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/text/yamltext"
)

func TestANoBreakSpaceIsNamedOnlyWhereItChangesTheMeaning(t *testing.T) {
	for text, line := range map[string]int{
		"a:~1\nb: 2\n":              1,
		"# a~b\na:\n~~b: 2\n":       3,
		"a: x~y\nb: [c,~d]\nc:~1\n": 2,
		"a:\n-~b\n":                 2,
		"a: 1s~\n":                  1,
		"a: x~y~\nb: '~'\n# c:~d\n": 0,
		"a: |\n  ~b:~c\n":           0,
		"a: [x~y\n":                 0,
	} {
		_, err := yamltext.Decode([]byte(strings.ReplaceAll(text, "~", "\u00a0")))
		want := "<nil>"
		if line > 0 {
			want = fmt.Sprintf("yaml: line %d: expected an ordinary space, found a no-break space (U+00A0)", line)
		}
		if fmt.Sprint(err) != want {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
