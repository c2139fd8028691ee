package serverlog

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const (
	// pollInterval is how often the files are looked at, and so how late a stamp may be.
	pollInterval = 5 * time.Millisecond
	// searchInterval is how often new files are looked for.
	searchInterval = 50 * time.Millisecond
)

// Options are what a Follower knows about the system.
type Options struct {
	// Phrases are the lines that get each mark; see systems.Phrases.
	Phrases map[verdicts.QuoteKind][]*regexp.Regexp
	// Mask, if not nil, replaces the secrets in a line.
	Mask func(string) string
}

// Follower writes the merged log of a run.
type Follower struct {
	dir     string
	options Options
	out     *bufio.Writer

	stop    chan struct{}
	running sync.WaitGroup

	mu    sync.Mutex
	files []*file
	// zero is when the history began. Until that is known, arrivals wait.
	zero    time.Duration
	begun   bool
	waiting []arrival
	printed []Line // with times of clock.Now
	err     error
}

// An arrival says that a file had a size at a time of clock.Now.
type arrival struct {
	file *file
	size int64
	at   time.Duration
}

// Follow begins to follow the logs in the nodes' folders in dir, which need not exist yet.
func Follow(dir string, out io.Writer, o Options) *Follower {
	f := Merge(out, o)
	f.dir = dir
	f.running.Go(f.run)
	return f
}

// Merge returns a Follower that follows no files, and is given each line by Print.
func Merge(out io.Writer, o Options) *Follower {
	return &Follower{options: o, out: bufio.NewWriterSize(out, 64<<10), zero: clock.Now(), stop: make(chan struct{})}
}

// Print adds a line that a node prints now. It must not be called after Close.
func (f *Follower) Print(node, text string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.printed = append(f.printed, Line{At: clock.Now(), Node: node, Text: text})
	if f.begun {
		f.writePrinted()
	}
}

func (f *Follower) writePrinted() {
	for _, line := range f.printed {
		f.writeLine(line.Node, line.At, line.Text)
	}
	f.printed = f.printed[:0]
	_ = f.out.Flush() // it keeps its error for Close
}

func (f *Follower) run() {
	polls := time.NewTicker(pollInterval)
	defer polls.Stop()
	for n := 0; ; n++ {
		select {
		case <-f.stop:
			return
		case <-polls.C:
			f.mu.Lock()
			if n%int(searchInterval/pollInterval) == 0 {
				f.openNewLogs(f.dir, 2)
			}
			f.poll(clock.Now())
			f.mu.Unlock()
		}
	}
}

// Begin says when the history began, by clock.Now. If it is never called, times count from Follow.
func (f *Follower) Begin(zero time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.zero = zero
	f.begun = true
	f.writePrinted()
}

// Close copies the rest. The nodes should have ended.
func (f *Follower) Close() error {
	close(f.stop)
	f.running.Wait()
	f.begun = true
	f.writePrinted()
	now := clock.Now()
	f.openNewLogs(f.dir, 2)
	f.poll(now)
	for _, file := range f.files {
		file.finish(func(text string) { f.writeLine(file.node, now, text) })
	}
	return errors.Join(f.err, f.out.Flush())
}

// outputs are the files in a node's folder that have what it prints, and what the user's clients of it print.
var outputs = []struct{ file, suffix string }{{runfolder.ServerLog, ""}, {"node.log", ""}, {"clients.log", "/clients"}}

// DataSuffix ends the name of the folder in which a node keeps its data. That folder is beside the
// node's own folder.
const DataSuffix = ".data"

// openNewLogs opens the new logs in the folders of dir. A folder without any may hold more nodes, such as
// the ZooKeeper servers of Kafka.
func (f *Follower) openNewLogs(dir string, depth int) {
	entries, _ := os.ReadDir(dir) // it may not exist yet
	for _, entry := range entries {
		if !entry.IsDir() {
			continue
		}
		folder := filepath.Join(dir, entry.Name())
		node, isData := strings.CutSuffix(entry.Name(), DataSuffix)
		found := false
		for _, output := range outputs {
			if f.followFile(filepath.Join(folder, output.file), node+output.suffix) {
				found = true
			}
		}
		if !found && !isData && depth > 1 {
			f.openNewLogs(folder, depth-1)
		}
	}
}

// followFile follows a file unless it does so already, and reports whether the file exists. A log that a
// node's own command removed is another file after the next start.
func (f *Follower) followFile(path, node string) bool {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	if slices.ContainsFunc(f.files, func(known *file) bool { return os.SameFile(known.info, info) }) {
		return true
	}
	opened, err := os.Open(path)
	if err != nil {
		return false
	}
	f.files = append(f.files, &file{File: opened, info: info, node: strings.Join(strings.Fields(node), " ")})
	return true
}

// poll measures all files before it copies from any, so that a long burst delays no stamp of this poll.
func (f *Follower) poll(now time.Duration) {
	for _, file := range f.files {
		if info, err := file.Stat(); err == nil && info.Size() != file.size {
			file.size = info.Size()
			f.waiting = append(f.waiting, arrival{file, file.size, now})
		}
	}
	if !f.begun || len(f.waiting) == 0 {
		return
	}
	for _, a := range f.waiting {
		err := a.file.readTo(a.size, func(text string) { f.writeLine(a.file.node, a.at, text) })
		f.err = cmp.Or(f.err, err)
	}
	f.waiting = f.waiting[:0]
	_ = f.out.Flush() // it keeps its error for Close
}

// colours matches what a server prints to colour its lines.
var colours = regexp.MustCompile("\x1b\\[[0-9;]*m")

// WithoutColours returns a line without the codes that colour it on a terminal.
func WithoutColours(text string) string {
	if !strings.Contains(text, "\x1b") {
		return text
	}
	return colours.ReplaceAllString(text, "")
}

func (f *Follower) writeLine(node string, at time.Duration, text string) {
	text = WithoutColours(text)
	line := Line{At: at - f.zero, Node: node}
	line.Mark, line.Key = f.markOf(shorten.ToBytes(text, maxLineBytes))
	if f.options.Mask != nil {
		text = f.options.Mask(text)
		line.Key = f.options.Mask(line.Key)
	}
	line.Text = shorten.ToBytes(text, maxLineBytes)
	_, _ = f.out.Write(line.Append(f.out.AvailableBuffer())) // it keeps its error for Close
}

func (f *Follower) markOf(text string) (mark verdicts.QuoteKind, key string) {
	for _, mark := range []verdicts.QuoteKind{verdicts.QuoteStepDown, verdicts.QuoteTakeOver, Probe} {
		for _, phrase := range f.options.Phrases[mark] {
			if found := phrase.FindStringSubmatch(text); found != nil {
				return mark, strings.Join(found[1:], "")
			}
		}
	}
	return "", ""
}
