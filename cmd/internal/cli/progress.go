package cli

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/clipperhouse/displaywidth"
	"golang.org/x/term"

	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/workloads"
)

// Progress shows how a run is going: on a terminal in one line that is overwritten
// each second, elsewhere in a plain line every few seconds.
type Progress struct {
	w              io.Writer
	Terminal       bool
	width          func() int // of the terminal
	WithoutClients bool
	// MayEndEarly is set if the length of the run is only a limit, which may be many times what the run takes.
	MayEndEarly bool
	// Transient is set if progress must not stay in the output. A terminal then shows only the latest
	// line, until End erases it. Other outputs get only what Say writes.
	Transient bool

	mu      sync.Mutex
	current string // the fault in force
	awaited string // what the schedule is waiting for
	open    int    // number of lines to overwrite; the last has no line end yet

	// When the last line about the load was written, and how many operations had
	// succeeded then.
	last      time.Duration
	completed int64
}

// plainEvery is the number of seconds between plain lines.
const plainEvery = 5

// NewProgress returns a progress that writes to w, and finds out whether w is a
// terminal.
func NewProgress(w io.Writer) *Progress {
	p := &Progress{w: w}
	if fd, ok := terminalDescriptor(w); ok {
		p.Terminal = true
		p.width = func() int {
			width, _, err := term.GetSize(fd)
			if err != nil || width <= 0 {
				return 80
			}
			return width
		}
	}
	return p
}

// Say writes a separate line.
func (p *Progress) Say(format string, a ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endLine()
	fmt.Fprintln(p.w, fmt.Sprintf(format, a...))
}

// Step says what has begun. Unlike Say, it leaves nothing if the progress is transient.
func (p *Progress) Step(format string, a ...any) {
	if p.Transient {
		p.Write(format, a...)
	} else {
		p.Say(format, a...)
	}
}

// Fault records what is in force, "" for nothing. Where lines are plain and rare,
// beginning and end get their own lines.
func (p *Progress) Fault(what string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.current = what
	if p.Terminal {
		return
	}
	if what == "" {
		what = "healed"
	}
	p.put(what)
}

// Awaiting records what the schedule is waiting for, "" for nothing. Only the lines about the load show it, since
// most waits are over within milliseconds.
func (p *Progress) Awaiting(what string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.awaited = what
}

// Load writes the progress of the load; it is called once a second.
func (p *Progress) Load(elapsed, length time.Duration, c workloads.Counts) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if elapsed < p.last { // another run
		p.last, p.completed = 0, 0
	}
	if !p.Terminal && elapsed-p.last < plainEvery*time.Second-time.Second/2 {
		return
	}
	rate := float64(c.OK-p.completed) / (elapsed - p.last).Seconds()
	p.last, p.completed = elapsed, c.OK
	var b strings.Builder
	switch {
	case p.MayEndEarly:
		fmt.Fprintf(&b, "%3.0fs", elapsed.Seconds())
	case p.WithoutClients:
		fmt.Fprintf(&b, "%3.0fs of at most %.0fs", elapsed.Seconds(), length.Seconds())
	default:
		fmt.Fprintf(&b, "%3.0fs of %.0fs", elapsed.Seconds(), length.Seconds())
	}
	if !p.WithoutClients {
		fmt.Fprintf(&b, "  %4.0f ops/s", rate)
	}
	if n := c.Failed + c.Unknown; n > 0 {
		fmt.Fprintf(&b, "  %d unsuccessful", n)
	}
	// The tally misses reads without a version, and those whose writes returned none or were not acknowledged.
	// Its reads only look stale, since the check may find that some of them are contradictory.
	switch n := c.Stale(); {
	case n == 1:
		b.WriteString("  at least 1 read looks stale")
	case n > 1:
		fmt.Fprintf(&b, "  at least %d reads look stale", n)
	}
	if p.current != "" {
		fmt.Fprintf(&b, "  [%s]", p.current)
	}
	switch {
	case p.awaited == "":
	case p.Terminal: // which would cut off the end of a long line
		fmt.Fprintf(&b, "\n      waiting for %s", p.awaited)
	default:
		fmt.Fprintf(&b, "  waiting for %s", p.awaited)
	}
	p.put(b.String())
}

// Every returns how long to wait before a line of figures is written again.
func (p *Progress) Every() time.Duration {
	if p.Terminal {
		return time.Second / 5
	}
	return plainEvery * time.Second
}

// Write writes a line of figures.
func (p *Progress) Write(format string, a ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.put(fmt.Sprintf(format, a...))
}

// End ends the last line, or erases it if the progress is transient.
func (p *Progress) End() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endLine()
}

// put writes text, over the last line if possible; the lock must be held.
func (p *Progress) put(text string) {
	if !p.Terminal {
		if !p.Transient {
			fmt.Fprintln(p.w, text)
		}
		return
	}
	p.clear()
	lines := strings.Split(inert.Lines(text), "\n") // escaped before they are measured
	for i, line := range lines {
		// Lines are cut, since a line that the terminal wraps cannot be overwritten.
		lines[i] = displaywidth.TruncateString(line, p.width()-1, "")
	}
	fmt.Fprint(p.w, strings.Join(lines, "\n"))
	p.open = len(lines)
}

// clear removes the lines to overwrite; the lock must be held.
func (p *Progress) clear() {
	if p.open > 1 {
		fmt.Fprintf(inert.Raw(p.w), "\x1b[%dA", p.open-1)
	}
	fmt.Fprint(inert.Raw(p.w), "\r\x1b[J")
	p.open = 0
}

// Above writes a permanent line above the lines to overwrite.
func (p *Progress) Above(line string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.Terminal {
		p.clear()
	}
	fmt.Fprintln(p.w, line)
}

// endLine makes the lines to overwrite permanent, or erases transient ones; the lock must be held.
func (p *Progress) endLine() {
	switch {
	case p.open == 0:
	case p.Transient:
		p.clear()
	default:
		fmt.Fprintln(p.w)
		p.open = 0
	}
}
