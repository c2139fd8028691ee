package histories

import (
	"strings"
	"testing"
)

func TestDifferentValuesAreDisplayedDifferently(t *testing.T) {
	for value, want := range map[Value]string{
		Int(7): `7`, String("7"): `"7"`, String(`"7"`): `"\"7\""`, String("7\n"): `"7\n"`, Float(7): `7.0`, String("7.0"): `"7.0"`,
		Bool(true): `true`, String("true"): `"true"`, Nil: `nil`, String("nil"): `"nil"`, String("null"): `"null"`, String(""): `""`,
		String("x"): `x`, String("x "): `"x "`, Keyword("x"): `:x`, String(":x"): `":x"`, symbol("x"): `'x`, String("'x"): `"'x"`,
		List(Int(7)): `[7]`, List(String("7")): `["7"]`, String("[7]"): `"[7]"`,
		String("b2/5"): `b2/5`, String("7 up"): `7 up`, String(`{"a":1}`): `{"a":1}`,
	} {
		if got := value.Display(); got != want {
			t.Errorf("%s is displayed as %s, want %s", value.EDN(), got, want)
		}
	}
}

func TestAKeyHasQuotesOnlyBesideALookalike(t *testing.T) {
	long := strings.Repeat("/folder", 10)
	h := &History{Keys: []Value{String("7"), Bool(true), String("true"), String(long + "/a"), String(long + "/b")}}
	for n, wantSuffix := range []string{`7`, `true`, `"true"`, `/folder/a`, `/folder/b`} {
		if got := h.KeyLabel(h.Keys[n]); !strings.HasSuffix(got, wantSuffix) {
			t.Errorf("%s has the label %s", h.Keys[n].EDN(), got)
		}
	}
}
