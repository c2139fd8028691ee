package bubble

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// messageRecorder writes the messages of a play. A fatal error ends the worker without warning, so each change
// goes to the file at once. The user's function for labels might disturb the nodes, so it is called only at the end.
//
// A play must be the same run as its trial. So the recorder starts no goroutine and no timer, and never waits.
type messageRecorder struct {
	dir   string
	label func([]byte) string // may be nil
	// ticks shows the watchdog that labels are being made, while the clock stands.
	ticks *atomic.Int64
	// began is when the network did.
	began time.Time

	mu       sync.Mutex
	messages []*recordedMessage
	namers   map[int]*callNamer // by connection
	// The messages from the index firstWithData on still have their data, which is dataSize bytes in all.
	firstWithData, dataSize int
	// zero is when the history began, on the network's clock. It is 0 until that is known.
	zero time.Duration
	file *os.File // nil after the end
	line []byte
	err  error
}

type recordedMessage struct {
	messagelog.Message
	data []byte
}

// maxLabelledBytes is how many bytes of the latest messages are kept for their labels.
const maxLabelledBytes = 256 << 20

// recordMessages begins the file of the run in a folder.
func recordMessages(dir string, label func([]byte) string, ticks *atomic.Int64) *messageRecorder {
	r := &messageRecorder{dir: dir, label: label, ticks: ticks, began: seeded.Now(), namers: map[int]*callNamer{}}
	r.outsideOfNodes(r.compactFile)
	return r
}

// observeMessage implements memnet.Observer.
func (r *messageRecorder) observeMessage(m messagelog.Message, flow memnet.Flow, data []byte) {
	r.outsideOfNodes(func() error { return r.recordMessage(m, flow, data) })
}

// beginHistory makes all times count from now. Like save, it does nothing if r is nil.
func (r *messageRecorder) beginHistory() {
	if r == nil {
		return
	}
	r.outsideOfNodes(func() error {
		r.zero = seeded.Now().Sub(r.began)
		return r.compactFile()
	})
}

// saveMessages completes the file of messages. It is called when the run ends.
func (r *messageRecorder) saveMessages() error {
	if r == nil {
		return nil
	}
	r.outsideOfNodes(r.finishFile)
	return r.err
}

// outsideOfNodes calls f so that no fault reaches its files, it is not preempted, and it does not move the clock.
// It keeps the first error.
func (r *messageRecorder) outsideOfNodes(f func() error) {
	seeded.AsKernel(func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.err = cmp.Or(r.err, f())
	})
}

func (r *messageRecorder) recordMessage(m messagelog.Message, flow memnet.Flow, data []byte) error {
	if r.file == nil {
		return nil
	}
	if m.Number > len(r.messages) {
		r.add(data, r.textOf(flow, data))
	}
	kept := r.messages[m.Number-1]
	m.Text = kept.Text
	kept.Message = m
	r.line = m.Append(r.line[:0], r.zero)
	_, err := r.file.Write(r.line)
	return err
}

func (r *messageRecorder) textOf(flow memnet.Flow, data []byte) string {
	if flow.Connection == 0 {
		return messagelog.TextOf(data)
	}
	if r.namers[flow.Connection] == nil {
		r.namers[flow.Connection] = new(callNamer)
	}
	return messagelog.OneLine(r.namers[flow.Connection].textOf(data, flow.FromDialer))
}

func (r *messageRecorder) add(data []byte, text string) {
	m := &recordedMessage{Message: messagelog.Message{Text: text}}
	r.messages = append(r.messages, m)
	if r.label == nil {
		return
	}
	m.data = data
	for r.dataSize += len(data); r.dataSize > maxLabelledBytes; r.firstWithData++ {
		oldest := r.messages[r.firstWithData]
		r.dataSize -= len(oldest.data)
		oldest.data = nil
	}
}

// compactFile replaces the file by one with a line for each message, and leaves it open.
func (r *messageRecorder) compactFile() error {
	name := filepath.Join(r.dir, messagelog.File)
	file, err := os.Create(name + ".new")
	if err != nil {
		return err
	}
	if r.file != nil {
		_ = r.file.Close() // it is replaced
	}
	r.file = file
	out := bufio.NewWriterSize(file, 64<<10)
	_, _ = out.WriteString(messagelog.Header) // it keeps its error
	for _, m := range r.messages {
		_, _ = out.Write(m.Append(out.AvailableBuffer(), r.zero))
	}
	if err := out.Flush(); err != nil {
		return err
	}
	return os.Rename(file.Name(), name)
}

func (r *messageRecorder) finishFile() error {
	if r.file == nil {
		return nil
	}
	end := seeded.Now().Sub(r.began)
	for _, m := range r.messages {
		byCrash := m.DroppedBy == messagelog.SenderCrash || m.DroppedBy == messagelog.ReceiverCrash
		if byCrash && m.Ended >= end { // the nodes were stopped because the run is over
			m.Fate = messagelog.Undelivered
			m.DroppedBy = ""
		}
		if m.data != nil {
			m.Text = cmp.Or(messagelog.OneLine(r.labelOf(m)), m.Text)
		}
	}
	err := r.compactFile()
	err = errors.Join(err, r.file.Close())
	r.file = nil
	return err
}

func (r *messageRecorder) labelOf(m *recordedMessage) (label string) {
	r.ticks.Add(1)
	defer func() {
		if value := recover(); value != nil {
			label = fmt.Sprintf("(Label panicked: %v) %s", value, m.Content())
		}
	}()
	return r.label(slices.Clip(slices.Clone(m.data))) // a duplicate has the same data
}
