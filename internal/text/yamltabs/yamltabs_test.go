package yamltabs

import "testing"

func TestExpand(t *testing.T) {
	for text, want := range map[string]string{
		"a:\n\tb:\n\t\t- c: 1\n\t\t  d: 2\n": "a:\n  b:\n    - c: 1\n      d: 2\n",
		"a:\n    b: 1\n\tc: 2\n":             "a:\n    b: 1\n    c: 2\n",
		"a: |\n  all:\n  \tmake\n":           "a: |\n  all:\n  \tmake\n",
		"a:\n  b:\n\tc: 1\n":                 "", // c may be beside b or within it
	} {
		if got, err := Expand([]byte(text)); string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v, want %q", text, got, err, want)
		}
	}
}
