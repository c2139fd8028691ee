package histories

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync/atomic"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/stalemate-io/stalemate/internal/text/bom"
)

// Plaintext is a text whose source may be compressed with gzip or Zstandard, and may be in
// UTF-16, both detected by its first bytes. It can be inspected before it is read, which
// matters if the source can be read only once, like a pipe.
type Plaintext struct {
	buffered *bufio.Reader
	fault    error // why there is nothing more to read
	damage   error // in the compressed data
	cut      bool
	decoder  *zstd.Decoder // nil for other sources
	size     int64         // of the source, or 0 if it is not a file
	consumed atomic.Int64  // bytes of the source
}

// headBytes is how much of a text can be inspected before it is read.
const headBytes = 1 << 16

// largestWindow limits the memory that a Zstandard file may require.
const largestWindow = 128 << 20

// Decompress returns the decompressed text of r as UTF-8, without a byte order mark. If r is
// already a Plaintext, it returns r.
func Decompress(r io.Reader) (*Plaintext, error) {
	if p, ok := r.(*Plaintext); ok {
		return p, nil
	}
	p := &Plaintext{}
	if file, ok := r.(fs.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			p.size = info.Size()
		}
	}
	p.buffered = bufio.NewReaderSize(&outside{r, p}, headBytes)
	magic, _ := p.buffered.Peek(4)
	switch {
	case bytes.HasPrefix(magic, []byte{0x1f, 0x8b}):
		z, err := gzip.NewReader(p.buffered)
		if err != nil {
			return nil, p.unsound("a whole gzip file", err)
		}
		p.buffered = bufio.NewReaderSize(&inside{z, p}, headBytes)
	case bytes.Equal(magic, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		z, err := zstd.NewReader(p.buffered, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(largestWindow))
		if err != nil {
			return nil, p.unsound("a Zstandard file", err)
		}
		p.decoder = z
		p.buffered = bufio.NewReaderSize(&inside{z, p}, headBytes)
	}
	p.buffered = bom.NewReader(p.buffered)
	if head := p.Head(); bytes.IndexByte(head, '\n') < 0 && bytes.Count(head, []byte{'\r'}) > 1 {
		p.buffered = bufio.NewReaderSize(returns{p.buffered}, headBytes)
	}
	return p, nil
}

// returns reads a text whose lines end with a carriage return alone, as Excel's for the Mac do.
type returns struct{ io.Reader }

func (r returns) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	for i, c := range b[:n] {
		if c == '\r' {
			b[i] = '\n'
		}
	}
	return n, err
}

// Head returns the first 64 KB of the unread text, or all of it if it is shorter. An
// error is left for Read to return.
func (p *Plaintext) Head() []byte {
	head, _ := p.buffered.Peek(headBytes)
	return head
}

// bufferSize returns how much of the unread text a parser should hold at once. A folder may have
// thousands of short files, and clearing a full buffer for each would take longer than parsing it.
func (p *Plaintext) bufferSize() int {
	if length := len(p.Head()); length < headBytes {
		return length + draftSlack // which also lets one read find the end
	}
	return batchBytes
}

// Read reads the text. A compressed file that is cut off ends where it was cut;
// see Cut.
func (p *Plaintext) Read(b []byte) (int, error) { return p.buffered.Read(b) }

// Cut reports, once the text has been read, whether the compressed data was incomplete.
func (p *Plaintext) Cut() bool { return p.cut }

// Close frees the decoder; it does not close the underlying reader.
func (p *Plaintext) Close() {
	if p.decoder != nil {
		p.decoder.Close()
	}
}

// leastSample is much more than decoders read ahead.
const leastSample = 16 << 20

// scale returns how many times larger a file is than the part that was read, once that part
// is large enough to predict the rest. Until then, and for pipes, it returns 0.
func (p *Plaintext) scale() float64 {
	n := p.consumed.Load()
	if n < max(leastSample, p.size/16) {
		return 0
	}
	return float64(p.size) / float64(n)
}

// unsound distinguishes a fault in compressed data from an error in reading it.
func (p *Plaintext) unsound(want string, err error) error {
	if p.fault != nil {
		return p.fault
	}
	return &InputError{Message: "expected " + want + ": " + err.Error()}
}

// outside reads the source of a Plaintext, and remembers why it ended early.
type outside struct {
	r io.Reader
	p *Plaintext
}

func (o *outside) Read(b []byte) (int, error) {
	if o.p.fault != nil {
		return 0, o.p.fault
	}
	n, err := o.r.Read(b)
	o.p.consumed.Add(int64(n))
	if err != io.EOF {
		o.p.fault = err
	}
	return n, err
}

// inside reads from a decoder. It treats a compressed file that is cut off as one that
// ends there.
type inside struct {
	r io.Reader
	p *Plaintext
}

func (i *inside) Read(b []byte) (int, error) {
	if i.p.damage != nil {
		return 0, i.p.damage
	}
	n, err := i.r.Read(b)
	switch {
	case err == nil || err == io.EOF:
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded):
		err = &InputError{Message: fmt.Sprintf("expected Zstandard with a window of at most %d MB, found a larger one; decompress it with zstd -d --long=31", largestWindow>>20)}
		i.p.damage = err
	case errors.Is(err, io.ErrUnexpectedEOF) && i.p.fault == nil:
		i.p.cut = true
		err = io.EOF
	default:
		err = i.p.unsound("sound compressed data", err)
		i.p.damage = err
	}
	return n, err
}

// detect returns the format, judging by how the text begins.
func detect(p *Plaintext) (Format, error) {
	head := p.Head()
	if p.fault != nil {
		return Auto, p.fault
	}
	switch {
	case bytes.HasPrefix(head, []byte("JEPSEN")):
		return Auto, &InputError{Message: "expected text, found Jepsen's binary test.jepsen; use history.edn in the same folder"}
	case bytes.IndexByte(head, 0) >= 0 || len(head) > 0 && (head[0] == 0xef || head[0] >= 0xf8):
		return Auto, &InputError{Message: "expected text, plain or compressed with gzip or Zstandard, found other data (if it is Jepsen's test.fressian, use history.edn in the same folder)"}
	}
	text := bytes.TrimLeft(head, " \t\r\n,")
	if len(text) == 0 && p.damage != nil {
		return Auto, p.damage
	} else if len(text) == 0 {
		return Auto, &InputError{Message: "expected a history, found an empty file"}
	}
	switch text[0] {
	case '{':
		return detectMap(text), nil
	case '[':
		inner := bytes.TrimLeft(text[1:], " \t\r\n,")
		line, _, _ := bytes.Cut(text, []byte{'\n'})
		line = bytes.TrimRight(line, "\r \t")
		if _, found, _ := textEvent(new(Event), line, nil); found {
			return Text, nil
		}
		switch {
		case len(inner) > 0 && inner[0] == '{':
			if f := detectMap(inner); f == EDN {
				return EDN, nil
			}
			return JSON, nil
		case len(inner) > 0 && (inner[0] == ';' || inner[0] == '#'):
			return EDN, nil
		case len(inner) == 0 || inner[0] == ']' || inner[0] == '"' || inner[0] == '[':
			return JSON, nil
		case inner[0] == '(' || inner[0] == ':':
			return EDN, nil
		}
		return Text, nil
	case '(', ';', '#':
		return EDN, nil
	}
	return Text, nil
}

// detectMap returns the format of a text that begins with a brace: EDN if no quote
// follows, JSONL if the first object ends on its line, else JSON.
func detectMap(text []byte) Format {
	inner := bytes.TrimLeft(text[1:], " \t\r\n,")
	if len(inner) > 0 && inner[0] != '"' && inner[0] != '}' {
		return EDN
	}
	line, _, found := bytes.Cut(text, []byte{'\n'})
	p := jsonParser{buf: line, final: true}
	if err := p.object(); found && isCut(err) {
		return JSON
	}
	return JSONL
}
