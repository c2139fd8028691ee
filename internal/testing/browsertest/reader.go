package browsertest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

// This file does what a reader does, with real events of the mouse and the keyboard.

// evaluate returns the action that evaluates an expression in the page, or in its first frame.
func evaluate[T any](expression string, inFrame bool) chromedp.Action[T] {
	if !inFrame {
		return chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise)
	}
	return func(ctx context.Context, target *chromedp.Target) (value T, err error) {
		id, err := contextOfFrame(ctx, target)
		if err != nil {
			return value, err
		}
		inContext := func(p *runtime.EvaluateParams) { p.ContextID = id }
		return chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise, inContext)(ctx, target)
	}
}

// contextOfFrame returns a context that sees the elements of the first frame, but not the variables of its scripts.
func contextOfFrame(ctx context.Context, target *chromedp.Target) (runtime.ExecutionContextID, error) {
	tree, err := cdp.Call(ctx, target, page.GetFrameTree, cdp.Empty{})
	if err != nil {
		return 0, err
	}
	frames := tree.FrameTree.ChildFrames
	if len(frames) == 0 {
		return 0, errors.New("the page has no frame")
	}
	world, err := cdp.Call(ctx, target, page.CreateIsolatedWorld, page.CreateIsolatedWorldParams{FrameID: frames[0].Frame.ID, WorldName: "test"})
	return world.ExecutionContextID, err
}

// Middle waits for an element, scrolls to it, and returns the middle of its visible part on the screen.
func (tab *Tab) Middle(selector string) (x, y float64) {
	tab.t.Helper()
	element := fmt.Sprintf("document.querySelector(%q)", selector)
	tab.Await(element + ".checkVisibility()")
	at := Eval[[]float64](tab, `(async () => {
		`+element+`.scrollIntoView({ block: 'nearest' });
		await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));
		const r = `+element+`.getClientRects()[0];
		const middle = (from, to, most) => (Math.max(from, 0) + Math.min(to, most)) / 2;
		return [middle(r.left, r.right, innerWidth), middle(r.top, r.bottom, innerHeight)];
	})()`)
	if !tab.InFrame {
		return at[0], at[1]
	}
	const corner = `(f => [f.getBoundingClientRect().left + f.clientLeft, f.getBoundingClientRect().top + f.clientTop])(document.querySelector('iframe'))`
	frame := runAction(tab, evaluate[[]float64](corner, false))
	return frame[0] + at[0], frame[1] + at[1]
}

// Click clicks on an element.
func (tab *Tab) Click(selector string) {
	tab.t.Helper()
	tab.Run(chromedp.MouseClickXY(tab.Middle(selector)))
}

// Press presses keys, one after the other. Package kb has those that are not characters.
func (tab *Tab) Press(keys ...string) {
	tab.t.Helper()
	tab.Run(chromedp.KeyEvent(strings.Join(keys, "")))
}

// Focus puts the focus on an element, once it is visible.
func (tab *Tab) Focus(selector string) {
	tab.t.Helper()
	tab.Await(fmt.Sprintf(`(e => { e.focus(); return document.activeElement === e })(document.querySelector(%q))`, selector))
}

// Choose chooses an option of a select by typing its text.
func (tab *Tab) Choose(selector, text string) {
	tab.t.Helper()
	// Losing the focus makes a select forget what was typed before. The page may still be loading.
	tab.Await(fmt.Sprintf(`(document.querySelector(%q).blur(), true)`, selector))
	tab.Focus(selector)
	tab.Press(text)
	tab.Await(fmt.Sprintf(`document.querySelector(%q).selectedOptions[0].text === %q`, selector, text))
}

// Address returns what the address bar shows.
func (tab *Tab) Address() string {
	tab.t.Helper()
	return runAction(tab, evaluate[string](`location.href`, false))
}

// AwaitAddress waits until the address bar contains a text.
func (tab *Tab) AwaitAddress(text string) {
	tab.t.Helper()
	defer func(inFrame bool) { tab.InFrame = inFrame }(tab.InFrame)
	tab.InFrame = false
	tab.Await(fmt.Sprintf(`location.href.includes(%q)`, text))
}

// Back presses the browser's button Back, and does not wait.
func (tab *Tab) Back() {
	tab.t.Helper()
	runAction(tab, evaluate[bool](`(setTimeout(() => history.back()), true)`, false))
}

// Download clicks on a link, and returns the content of the file that the browser then saves under a name.
func (tab *Tab) Download(selector, name string) string {
	tab.t.Helper()
	folder := tab.t.TempDir()
	sendCommand(tab, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{Behavior: cdpbrowser.SetDownloadBehaviorBehaviorAllow, DownloadPath: folder})
	tab.Click(selector)
	var content []byte
	patience.Until(tab.t, "the download of "+name, func() bool {
		content, _ = os.ReadFile(filepath.Join(folder, name)) // which fails until the file is there
		return len(content) > 0
	})
	return string(content)
}
