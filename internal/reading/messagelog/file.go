package messagelog

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/bom"
)

// File is the name of the file in a run's folder, and Header its first line.
const (
	File   = "messages.txt"
	Header = "number\tsent\tfrom\tto\tprotocol\tport\tsize\tchecksum\tcopy-of\theld-by\tfate\tended\tdropped-by\ttext\n"
)

var columns = strings.Fields(Header)

// Append appends the line of a message, whose times then count from zero.
func (m *Message) Append(b []byte, zero time.Duration) []byte {
	word := func(s string) { b = append(append(b, s...), '\t') }
	number := func(n int64, base int) { b = append(strconv.AppendInt(b, n, base), '\t') }
	seconds := func(at time.Duration) { b = append(strconv.AppendFloat(b, (at-zero).Seconds(), 'f', 6, 64), '\t') }
	number(int64(m.Number), 10)
	seconds(m.Sent)
	word(m.From)
	word(m.To)
	word(m.Protocol)
	number(int64(m.Port), 10)
	number(int64(m.Size), 10)
	number(int64(m.Checksum), 16)
	number(int64(m.CopyOf), 10)
	word(string(m.HeldBy))
	word(string(m.Fate))
	if m.Fate == Undelivered {
		word("")
	} else {
		seconds(m.Ended)
	}
	word(string(m.DroppedBy))
	return append(append(b, m.Text...), '\n')
}

// Read returns the messages among the files of a run's folder, in the order in which they were sent. If the run has
// none, the error is fs.ErrNotExist. If lines are damaged, it names the first, and all others are still returned.
func Read(files fs.FS, folder string) ([]Message, error) {
	data, err := fs.ReadFile(files, File)
	if err != nil {
		return nil, err
	}
	name := filepath.Join(folder, File)
	if len(data) == 0 {
		return nil, fmt.Errorf("%s:1: the file is empty", name)
	}
	text := strings.ReplaceAll(string(bom.Decode(data)), "\r\n", "\n")
	all := make([]Message, 0, strings.Count(text, "\t")/(len(columns)-1))
	var number, damaged int
	for line := range strings.Lines(text) {
		number++
		if line == Header || line == "\n" {
			continue
		}
		m, wrong := parseMessage(line)
		if wrong == nil {
			all = append(all, m)
			continue
		}
		damaged++
		if err == nil {
			err = fmt.Errorf("%s:%d: %w", name, number, wrong)
		}
	}
	if damaged > 1 {
		err = fmt.Errorf("%w; %d lines are damaged in all", err, damaged)
	}
	return lastOfEach(all), err
}

// lastOfEach sorts lines, and keeps the last of each message.
func lastOfEach(lines []Message) []Message {
	order := func(a, b Message) int { return cmp.Or(cmp.Compare(a.Sent, b.Sent), a.Number-b.Number) }
	slices.SortStableFunc(lines, order)
	kept := lines[:0]
	for i, m := range lines {
		if i+1 == len(lines) || order(m, lines[i+1]) != 0 {
			kept = append(kept, m)
		}
	}
	return kept
}

func parseMessage(line string) (Message, error) {
	line, whole := strings.CutSuffix(line, "\n")
	if !whole {
		return Message{}, errors.New("the file ends within this line")
	}
	if found := strings.Count(line, "\t") + 1; found != len(columns) {
		return Message{}, fmt.Errorf("expected %d fields with tabs between them, found %d", len(columns), found)
	}
	f := fieldReader{rest: line}
	m := Message{
		Number: int(f.readNumber(10, 31)), Sent: f.readTime(), From: f.readName(), To: f.readName(), Protocol: f.readName(),
		Port: uint16(f.readNumber(10, 16)), Size: int(f.readNumber(10, 31)), Checksum: uint32(f.readNumber(16, 32)),
		CopyOf: int(f.readNumber(10, 31)), HeldBy: f.readCause(), Fate: Fate(f.next()),
	}
	f.expect(m.Fate == Delivered || m.Fate == Dropped || m.Fate == Undelivered, "delivered, dropped or undelivered")
	if m.Fate == Undelivered {
		f.expect(f.next() == "", "nothing")
	} else {
		m.Ended = f.readTime()
		f.expect(m.Ended >= m.Sent, "a time after the message was sent")
	}
	m.DroppedBy = f.readCause()
	f.expect((m.DroppedBy != "") == (m.Fate == Dropped), "a cause for a dropped message, and for no other")
	m.Text = f.rest
	return m, f.err
}

// fieldReader reads the fields of a line from left to right, and keeps the first error.
type fieldReader struct {
	last, rest string
	taken      int
	err        error
}

func (f *fieldReader) next() string {
	f.last, f.rest, _ = strings.Cut(f.rest, "\t")
	f.taken++
	return f.last
}

func (f *fieldReader) expect(holds bool, what string) {
	if !holds && f.err == nil {
		f.err = fmt.Errorf("column %s: expected %s, found %.40q", columns[f.taken-1], what, f.last)
	}
}

func (f *fieldReader) readName() string {
	f.expect(f.next() != "", "a name")
	return f.last
}

func (f *fieldReader) readNumber(base, bits int) uint64 {
	n, err := strconv.ParseUint(f.next(), base, bits)
	f.expect(err == nil, "a number")
	return n
}

func (f *fieldReader) readTime() time.Duration {
	const maxSeconds = 1e9 // within the range of a Duration
	seconds, err := strconv.ParseFloat(f.next(), 64)
	f.expect(err == nil && math.Abs(seconds) < maxSeconds, "a time in seconds")
	return time.Duration(math.Round(seconds*1e6)) * time.Microsecond
}

func (f *fieldReader) readCause() Cause {
	c := Cause(f.next())
	f.expect(c == "" || causeTexts[c] != "", "a cause such as partition")
	return c
}
