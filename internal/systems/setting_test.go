package systems

import (
	"testing"
	"time"
)

func TestASettingGivesBackWhatItTook(t *testing.T) {
	var (
		number  int
		large   int64
		share   float64
		word    string
		words   []string
		span    time.Duration
		place   Place
		unknown bool
	)
	for _, test := range []struct {
		to         any
		text, kind string
	}{
		{&number, "7", "int"}, {&large, "-9", "int"}, {&share, "0.25", "float"}, {&word, "x", "string"},
		{&words, "a,b", "strings"}, {&words, "", "strings"}, {&span, "1m30s", "duration"}, {&place, "sim", "string"},
	} {
		s := Setting{To: test.to}
		if err := s.Set(test.text); err != nil || s.String() != test.text || s.Type() != test.kind {
			t.Errorf("%s %q: got %q, %v", s.Type(), test.text, s.String(), err)
		}
	}
	for _, s := range []Setting{{To: &number}, {To: &span}, {To: &unknown}, {To: &word, Of: []string{"a", "b", "c"}}} {
		if err := s.Set("soon"); err == nil {
			t.Errorf("a %s took what is none", s.Type())
		}
	}
	if err := (Setting{To: &word, Of: []string{"a", "b", "c"}}).Set("d"); err == nil || err.Error() != "expected a, b or c" {
		t.Errorf("got %v", err)
	}
}
