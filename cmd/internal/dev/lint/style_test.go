package main

import (
	"go/format"
	"os"
	"path/filepath"
	"testing"
)

func TestStyleFindsPackedStatementsAndFixesWhatIsSafe(t *testing.T) {
	source := func(body string) string {
		text, err := format.Source([]byte("package p\n\nfunc f() {\n" + body + "\n}\n"))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	for _, c := range []struct {
		body, fixed string // fixed is empty if nothing changes
		found, left int
	}{
		{body: "if err := g(); err != nil {\n}"},
		{body: "if left[n]--; left[n] > 0 {\n}"},
		{body: "if c.n, ok = g(); ok {\n}"},
		{body: "x = (a && b) || c && (d || e)", fixed: "x = (a && b) || (c && (d || e))", found: 1},
		{body: "x = a && (b || c)"},
		{body: "if c.n++; c.done {\n}", fixed: "c.n++\nif c.done {\n}", found: 1},
		{body: "if g(); ok {\n}", fixed: "g()\nif ok {\n}", found: 1},
		{body: "if x = a || b && c; d && e || g {\n}", fixed: "x = a || (b && c)\nif (d && e) || g {\n}", found: 3},
		{body: "if x := g(); ok {\nh(x)\n}", found: 1, left: 1},
		{body: "if a {\n} else if n++; b {\n}", found: 1, left: 1},
		{body: "again:\nif n++; b {\ngoto again\n}", found: 1, left: 1},
	} {
		dir := t.TempDir()
		path := filepath.Join(dir, "p.go")
		if err := os.WriteFile(path, []byte(source(c.body)), 0o666); err != nil {
			t.Fatal(err)
		}
		if found, err := checkStyle(dir, []string{"p.go"}, false); err != nil || len(found) != c.found {
			t.Errorf("%s: found %q, %v; want %d", c.body, found, err, c.found)
		}
		if left, err := checkStyle(dir, []string{"p.go"}, true); err != nil || len(left) != c.left {
			t.Errorf("%s: left %q, %v; want %d", c.body, left, err, c.left)
		}
		want := source(c.body)
		if c.fixed != "" {
			want = source(c.fixed)
		}
		if got, err := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("%s became\n%s%v", c.body, got, err)
		}
	}
}
