package inert

import (
	"io"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestWhatAWriterEscapes(t *testing.T) {
	for text, want := range map[string]string{
		"plain: é, [::1]:80 ## [x]\n": "plain: é, [::1]:80 ## [x]\n",
		"a\n::error::b":               "a\n\\::error::b",
		" \t::error::":                "     \\::error::",
		": :: a":                      ": :: a",
		"a ##[error] ##vso[task]":     `a ##\[error] ##vso\[task]`,
		"\x1b[31m\u009b\u202e\x00":    "?[31m???",
		"a\r\nb\rc":                   "a\nb?c",
		"\xff!":                       "\ufffd!",
	} {
		if got := Lines(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestOnlyPaintAndRawWriteEscapeSequences(t *testing.T) {
	var out strings.Builder
	w := NewWriter(&out)
	if _, err := w.Paint("31", "::a\x1b[0m"); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(Raw(w), "\r\x1b[J"); err != nil {
		t.Fatal(err)
	}
	if _, err := w.WriteString("::b"); err != nil {
		t.Fatal(err)
	}
	if got, want := out.String(), "\x1b[31m\\::a?[0m\x1b[0m\r\x1b[J\\::b"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNoWayToSplitATextGetsACommandThrough(t *testing.T) {
	obeyed := regexp.MustCompile(`(?m)^[ \x{a0}]*::|##\[|##vso\[|[\x00-\x09\x0b-\x1f\x7f-\x9f\x{202e}]`)
	pieces := []string{":", "::", "#", "##", "vso", "[", "\n", "\r", " ", "\u00a0", "\t", "\x1b", "\u009b", "\u202e", "é", "a", "\xc2"}
	r := rand.New(rand.NewPCG(1, 2))
	for range 20000 {
		var text string
		for range r.IntN(8) {
			text += pieces[r.IntN(len(pieces))]
		}
		var out strings.Builder
		w := NewWriter(&out)
		for rest := text; rest != ""; {
			n := 1 + r.IntN(len(rest))
			if _, err := w.WriteString(rest[:n]); err != nil {
				t.Fatal(err)
			}
			rest = rest[n:]
		}
		got := out.String()
		if obeyed.MatchString(got) || !utf8.ValidString(got) || Lines(got) != got || strings.Count(got, "é") != strings.Count(text, "é") {
			t.Fatalf("%q became %q", text, got)
		}
	}
}
