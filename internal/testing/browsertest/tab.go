package browsertest

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// actionTimeout limits each action on a page.
const actionTimeout = time.Minute

// Screen is what a page is looked at on.
type Screen struct {
	Width, Height int64 // in CSS pixels
	Phone         bool  // a page is touched, and laid out as phones do it
	Dark          bool  // the reader's system is dark
}

// The screens of most tests.
var (
	Desktop = Screen{Width: 1280, Height: 900}
	Phone   = Screen{Width: 390, Height: 844, Phone: true}
)

// Tab is a tab of the browser. It is closed at the end of its test, which fails
// if a page in it wrote an error or a warning to the console or threw an exception.
type Tab struct {
	t   testing.TB
	ctx context.Context
	// InFrame makes Eval, Await and the reader's actions apply to the page in the first frame.
	InFrame bool

	mu         sync.Mutex
	complaints []string
	tolerated  []string
}

// Open opens an empty tab, or skips the test where no Chromium is installed.
func Open(t testing.TB, screen Screen) *Tab {
	t.Helper()
	needs.Declare(t, needs.Browser)
	if findChromium() == "" {
		t.Skip("no Chromium is installed, so that the pages are not tried in a browser; scripts/install-test-tools browser installs one, " + Variable + " names another")
	}
	if err := start(); err != nil {
		t.Fatal(err)
	}
	ctx, end := chromedp.NewContext(browser)
	tab := &Tab{t: t, ctx: ctx}
	t.Cleanup(func() {
		end()
		tab.mu.Lock()
		defer tab.mu.Unlock()
		for _, c := range tab.complaints {
			t.Error(c)
		}
	})
	if err := chromedp.Do(ctx); err != nil { // which opens it, for as long as the context lives
		t.Fatal(err)
	}
	if err := chromedp.Listen(ctx, tab.handleEvent); err != nil {
		t.Fatal(err)
	}
	var options []chromedp.EmulateViewportOption
	if screen.Phone {
		options = append(options, chromedp.EmulateMobile, chromedp.EmulateTouch, chromedp.EmulatePortrait)
	}
	tab.Run(chromedp.EmulateViewport(screen.Width, screen.Height, options...))
	colours := "light"
	if screen.Dark {
		colours = "dark"
	}
	sendCommand(tab, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: colours}},
	})
	return tab
}

// Tolerate has complaints that contain a text pass.
func (tab *Tab) Tolerate(text string) {
	tab.mu.Lock()
	defer tab.mu.Unlock()
	tab.tolerated = append(tab.tolerated, text)
}

func (tab *Tab) handleEvent(event any) {
	complaint := ""
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		complaint = "exception: " + e.ExceptionDetails.Text
		if e.ExceptionDetails.Exception != nil {
			complaint += " " + e.ExceptionDetails.Exception.Description
		}
	case *runtime.EventConsoleAPICalled:
		if e.Type == runtime.ConsoleAPICalledTypeError || e.Type == runtime.ConsoleAPICalledTypeWarning {
			complaint = "console:"
			for _, a := range e.Args {
				complaint += fmt.Sprintf(" %s %s", a.Value, a.Description)
			}
		}
	case *log.EventEntryAdded:
		complaint = "log: " + e.Entry.Text + " " + e.Entry.URL
	}
	if complaint == "" {
		return
	}
	tab.mu.Lock()
	defer tab.mu.Unlock()
	if !slices.ContainsFunc(tab.tolerated, func(text string) bool { return strings.Contains(complaint, text) }) {
		tab.complaints = append(tab.complaints, complaint)
	}
}

// Visit opens an address.
func (tab *Tab) Visit(address string) {
	tab.t.Helper()
	tab.Run(chromedp.Navigate(address))
}

// VisitFile opens a page of a text from disk.
func (tab *Tab) VisitFile(name, text string) {
	tab.t.Helper()
	path := filepath.Join(tab.t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		tab.t.Fatal(err)
	}
	tab.VisitPath(path)
}

// VisitPath opens a file by its absolute path.
func (tab *Tab) VisitPath(path string) {
	tab.t.Helper()
	address := url.URL{Scheme: "file", Path: path}
	tab.Visit(address.String())
}

// Run does steps one after the other.
func (tab *Tab) Run(steps ...chromedp.Action[chromedp.Void]) {
	tab.t.Helper()
	runAction(tab, chromedp.Steps(steps...))
}

func runAction[T any](tab *Tab, action chromedp.Action[T]) T {
	tab.t.Helper()
	ctx, cancel := context.WithTimeout(tab.ctx, actionTimeout)
	defer cancel()
	out, err := chromedp.Run(ctx, action)
	if err != nil {
		tab.t.Fatal(err)
	}
	return out
}

// sendCommand sends a command of the protocol for which chromedp has no action.
func sendCommand[P, R any](tab *Tab, command cdp.Command[P, R], params P) R {
	tab.t.Helper()
	return runAction(tab, func(ctx context.Context, t *chromedp.Target) (R, error) { return cdp.Call(ctx, t, command, params) })
}

// Eval returns the value of an expression, or of the promise that it is.
func Eval[T any](tab *Tab, expression string) T {
	tab.t.Helper()
	return runAction(tab, evaluate[T](expression, tab.InFrame))
}

// Await waits until an expression is true, on whatever page is open by then. It may throw
// meanwhile, as when it needs an element that is not loaded yet.
func (tab *Tab) Await(expression string) {
	tab.t.Helper()
	look := evaluate[bool](`new Promise((done) => setTimeout(done, 10)).then(() => Boolean(`+expression+`)).catch(() => false)`, tab.InFrame)
	ctx, cancel := context.WithTimeout(tab.ctx, actionTimeout)
	defer cancel()
	for ctx.Err() == nil {
		// An error is one of a page that is just being left.
		if is, err := chromedp.Run(ctx, look); err == nil && is {
			return
		}
	}
	tab.t.Fatalf("%s does not become true on %s", expression, Eval[string](tab, `document.body.innerText`))
}

// Overflow is by how many pixels the page is wider than its screen.
func (tab *Tab) Overflow() float64 {
	tab.t.Helper()
	return Eval[float64](tab, `document.documentElement.scrollWidth - document.documentElement.clientWidth`)
}

// Shot keeps a picture of what is seen as a PNG of this name in the folder of
// which STALEMATE_SHOTS tells, if it does.
func (tab *Tab) Shot(name string) {
	tab.t.Helper()
	dir := os.Getenv("STALEMATE_SHOTS")
	if dir == "" {
		return
	}
	if err := os.WriteFile(filepath.Join(dir, name+".png"), runAction(tab, chromedp.CaptureScreenshot()), 0o644); err != nil {
		tab.t.Fatal(err)
	}
}
