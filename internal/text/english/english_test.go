package english

import "testing"

func TestPhrases(t *testing.T) {
	for want, got := range map[string]string{
		"1 watch": Count(1, "watch"), "2 watches": Count(2, "watch"), "0 epochs": Count(0, "epoch"),
		"a": List([]string{"a"}), "a, b and c": List([]string{"a", "b", "c"}),
		"The node": Capitalized("the node"), "ñ1 led": Capitalized("ñ1 led"), "": Capitalized(List(nil)),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
