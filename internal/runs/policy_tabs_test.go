package runs

import (
	"encoding/json"
	"testing"
)

func TestAStoredPolicyThatIsIndentedWithTabsBecomesValidYAML(t *testing.T) {
	for stored, want := range map[string]string{
		"require:\n\tall: ordered\n":               "require:\n  all: ordered\n",
		"require:\n    a: ordered\n\tb: ordered\n": "require:\n    a: ordered\n    b: ordered\n",
		"{\n\t\"version\": 1\n}\n":                 "{\n\t\"version\": 1\n}\n",
	} {
		text, err := json.Marshal(Info{Version: Version, Required: &Required{Policy: "stalemate.yaml", PolicyText: stored}})
		if err != nil {
			t.Fatal(err)
		}
		info, err := ParseInfo(text, InfoFile)
		if err != nil {
			t.Fatal(err)
		}
		if got := info.Required.PolicyText; got != want {
			t.Errorf("%q became %q, want %q", stored, got, want)
		}
	}
}
