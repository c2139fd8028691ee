package systems

import (
	"strings"
	"testing"
)

func TestOverrides(t *testing.T) {
	var o, again Overrides
	s := o.Setting("")
	for _, text := range []string{"a.b=1", "save=60 1", "empty=", "a.b=x=y,z"} {
		if err := s.Set(text); err != nil {
			t.Fatal(err)
		}
	}
	for _, text := range []string{"", "a", "=1", "--a=1", "a b=1", "a=1\nb", "a=1\rb"} {
		if s.Set(text) == nil {
			t.Errorf("%q is accepted", text)
		}
	}
	if got := o.Lines(": "); got != "a.b: 1\nsave: 60 1\nempty: \na.b: x=y,z\n" {
		t.Errorf("lines %q", got)
	}
	if err := again.Setting("").Set(s.String()); err != nil || again != o {
		t.Errorf("read back as %q, %v", again, err)
	}
	if err := o.Check(map[string]string{"save": "keep"}); err == nil || !strings.Contains(err.Error(), "use --keep") {
		t.Errorf("a key with a flag: %v", err)
	}
	if o.Check(nil, "a.*") == nil || o.Check(nil, "a") != nil {
		t.Error("patterns do not match whole keys")
	}
}
