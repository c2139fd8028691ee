package serve

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
)

func TestARunOpensOnItsReport(t *testing.T) {
	store := t.TempDir()
	aRun(t, store, "first", "push", 1, 9, true)
	s := serveStore(t, store)
	_, body, _ := s.get(first)
	inOrder(t, body, `<iframe class="report" src="report.html" sandbox="allow-scripts allow-downloads allow-forms"`, `class="headline"`)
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

func TestTheDemoIsOneEntryThatOpensOnItsPage(t *testing.T) {
	store := t.TempDir()
	real := aRun(t, store, "real", "zookeeper", 1, 9, true)
	simulated := aRun(t, store, "simulated", "push", 2, 9, true)
	aRun(t, store, "demo-of-mine", "push", 3, 9, true)
	s := serveStore(t, store)
	s.get("/") // the runs are cached before the demo marks them
	page := filepath.Join(store, runfolder.DemoPage)
	for _, file := range []string{page, real.Path(runfolder.DemoMark), simulated.Path(runfolder.DemoMark)} {
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expectRuns := func(address string, names ...string) {
		t.Helper()
		_, body, _ := s.get(address)
		if n := strings.Count(body, `type="checkbox"`); n != len(names) {
			t.Errorf("%s lists %d runs, want %q", address, n, names)
		}
		inOrder(t, body, names...)
	}
	_, body, _ := s.get("/")
	inOrder(t, body, `<a href="/pages/troubles.html">`, `<a href="/?demo">its 2 runs`)
	if n := strings.Count(body, "/pages/"); n != 1 {
		t.Errorf("%d links to the page", n)
	}
	expectRuns("/", "/run/demo-of-mine/")
	expectRuns("/?demo", "/run/real/", "/run/simulated/")
	expectRuns("/?system=push", "/run/demo-of-mine/", "/run/simulated/")
	if err := os.Remove(page); err != nil {
		t.Fatal(err)
	}
	expectRuns("/", "/run/demo-of-mine/", "/run/simulated/", "/run/real/")
}
