package yamltext_test

import (
	"fmt"
	"testing"

	"github.com/stalemate-io/stalemate/internal/text/yamltext"
)

func TestATabIsNamedOnlyWhereYAMLForbidsIt(t *testing.T) {
	const none = 0
	for text, line := range map[string]int{
		"a:\n\tb: 1\n":                        2,
		"a:\r\n  b: 1\r\n  \tc: 2\r\n":        3,
		"a: |\n  if\n  \tx\nb:\n\t- c\n":      5,
		"\xff\xfea\x00:\x00\n\x00\t\x00b\x00": 2,
		"{\n\t\"a\": 1\n}\n":                  none,
		"a:\t1\n":                             none,
		"a: |\n  if\n  \tx\n":                 none,
		"a: |\n  if\n  \tx\nb: [\n":           none, // the mistake is the bracket
	} {
		_, err := yamltext.Decode([]byte(text))
		want := "<nil>"
		if line != none {
			want = fmt.Sprintf("yaml: line %d: expected spaces, found a tab; YAML does not allow tabs for indentation", line)
		}
		if fmt.Sprint(err) != want {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
