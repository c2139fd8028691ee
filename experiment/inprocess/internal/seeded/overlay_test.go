package seeded

import (
	"strings"
	"testing"
)

func TestCodeIsInsertedWithoutAFurtherLine(t *testing.T) {
	const source = "package p\ntype t struct {\n\ta int\n}\nfunc f() {}\nfunc (x *t) f() {\n\tg(1)\n\tg(2) // g(3)\n}\n"
	for want, p := range map[string]insertionPoint{
		"a int\nX}":                          {in: "t"},
		"func f() {X;}":                      {in: "f"},
		"(x *t) f() {X;\n":                   {in: "t.f"},
		"\tX;g(2)":                           {in: "t.f", before: "g(2"},
		`"g(" in t.f, found 2`:               {in: "t.f", before: "g("},
		"// g(3)X":                           {after: "g(3)"},
		"found it 3 times":                   {after: "g("},
		"g(1);X\n":                           {in: "t.f", after: "g(1)"},
		"expected a declaration of u.f":      {in: "u.f"},
		`expected one statement with "g(3)"`: {in: "t.f", after: "g(3)"},
	} {
		p.code = "X"
		text, err := p.insertInto([]byte(source))
		if err != nil {
			text = []byte(err.Error())
		}
		if !strings.Contains(string(text), want) {
			t.Errorf("expected %q in %q", want, text)
		}
	}
}
