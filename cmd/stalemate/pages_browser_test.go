package main

import (
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/browsertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

func TestBrowserFollowsARunningClusterToItsReport(t *testing.T) {
	needs.Declare(t, needs.Browser)
	store := t.TempDir()
	home, _ := serving(t, "--store", store)
	b := browsertest.Open(t, browsertest.Desktop)
	printed := make(chan string, 1)
	go func() {
		out, _ := stalemate(t, "", "run", "kraft", "--on", "local", "--faults", "isolate-leader", "--time", "12s", "--store", store)
		printed <- out
	}()
	defer func() { t.Log(patience.Receive(t, printed)) }()
	patience.Until(t, "the folder of the run", func() bool {
		_, err := runs.Open(filepath.Join(store, "latest"))
		return err == nil
	})

	b.Visit(home)
	b.Await(`document.querySelector('tbody .class').textContent === 'running'`)
	b.Click("tbody td:last-child a")
	b.Await(`document.querySelector('#chart .bar-ok') && document.querySelectorAll('#nodes tr').length > 1`)
	b.Await(`document.querySelector('#chart .bar-fault') && document.getElementById('chart').textContent.includes('isolate')`)
	b.Await(`document.querySelector('iframe.report') && document.querySelector('.headline .result')`)
	result := browsertest.Eval[string](b, `document.querySelector('.headline .result').textContent`)
	b.InFrame = true
	b.Await(`document.querySelector('h1').textContent.startsWith('` + result + `:') && document.querySelector('#canvas[data-lanes]')`)
}

func TestBrowserGetsFromTheDemosPageToItsRuns(t *testing.T) {
	needs.Declare(t, needs.Browser)
	store := filepath.Join(t.TempDir(), "a #store")
	elsewhere := filepath.Join(t.TempDir(), "page.html")
	if out, code := stalemate(t, "", "demo", "divergence", "--store", store, "--report", "html="+elsewhere); code != exitHolds {
		t.Fatalf("exit code %d: %s", code, out)
	}
	b := browsertest.Open(t, browsertest.Desktop)
	openRun := func() {
		t.Helper()
		b.Click(`#troubles a[href^="#cut-off-leader"]`)
		b.Await(`document.querySelector(':target').textContent.split('A deposed leader also served stale reads').length === 3`)
		b.Click(`:target article a`)
		b.AwaitAddress("/demo-cut-off-leader-push/")
	}
	for _, file := range []string{filepath.Join(store, "troubles.html"), elsewhere} {
		b.VisitPath(file)
		openRun()
		b.Await(`document.querySelector('h1').textContent.includes('deposed leader')`)
	}

	home, _ := serving(t, "--store", store)
	b.Visit(home)
	b.Click(".headline a")
	openRun()
	b.Await(`document.querySelector('iframe.report')`)
	b.Back()
	b.Await(`document.querySelector('.comparison') && document.readyState === 'complete' && scrollY > 0`) // where the reader had left
	b.Click(`nav a[href="/"]:not(.home)`)
	b.Choose("select[name=result]", "FAIL")
	b.Click(".filter button")
	b.Await(`(all => all.length > 0 && all.every((e) => e.textContent === 'FAIL'))([...document.querySelectorAll('.result')])`)
}
