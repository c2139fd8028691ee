package serve

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestARunOpensOnItsReport(t *testing.T) {
	store := t.TempDir()
	aRun(t, store, "first", "push", 1, 9, true)
	s := serveStore(t, store)
	_, body, _ := s.get(first)
	inOrder(t, body, `<iframe class="report" src="report.html" sandbox="allow-scripts"`, `class="headline"`)
	if _, _, h := s.get(first + "report.html"); !strings.HasSuffix(h.Get("Content-Security-Policy"), "frame-ancestors 'self'") {
		t.Error("the report cannot be shown in the page of its run, or can be in any page:", h)
	}
}

func TestTheListLinksThePagesOfTheStore(t *testing.T) {
	store := t.TempDir()
	outside := filepath.Join(t.TempDir(), "outside.html")
	for _, file := range []string{filepath.Join(store, "troubles.html"), filepath.Join(store, "notes.txt"), outside} {
		if err := os.WriteFile(file, []byte("a page"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(outside, filepath.Join(store, "link.html")); err != nil {
		t.Fatal(err)
	}
	s := serveStore(t, store)
	_, body, _ := s.get("/")
	inOrder(t, body, `<a href="/pages/troubles.html">`)
	if _, body, h := s.get("/pages/troubles.html"); body != "a page" || h.Get("Content-Security-Policy") != reportPolicy {
		t.Error(body, h)
	}
	for _, name := range []string{"notes.txt", "link.html", "..%2foutside.html"} {
		if status, _, _ := s.get("/pages/" + name); status != http.StatusNotFound {
			t.Error(name, status)
		}
	}
}
