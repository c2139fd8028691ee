package kubernetes

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/internal/program"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// An encoding is a way to get a file into a container that has a certain tool.
type encoding struct {
	program.Encoding
	decode string // a command
}

// encodings has the quickest first.
var encodings = []encoding{
	{program.Gzip, "gzip -d"},
	{program.Encoding{Tool: "cat", Encode: func(b []byte) []byte { return b }}, "cat"},
	{program.Encoding{Tool: "bash", Encode: encodeForPrintf}, fmt.Sprintf(`LC_ALL=C bash -c 'while IFS= read -r -N %d part; do printf %%b "$part" || exit; done'`, partSize)},
}

// partSize is how many bytes bash reads at once.
const partSize = 16 << 10

// encodeForPrintf encodes a file in parts for bash's printf %b. A variable of bash cannot hold a zero, and old
// versions lose the bytes 1 and 127. Each part ends with \c, after which printf ignores the padding.
func encodeForPrintf(content []byte) (parts []byte) {
	const digits = "0123456789abcdef"
	for len(content) > 0 {
		end := len(parts) + partSize
		for ; len(content) > 0 && len(parts)+len(`\x00\c`) <= end; content = content[1:] {
			switch b := content[0]; {
			case b == 0 && len(content) > 1 && (content[1] < '0' || content[1] > '7'): // no digit follows
				parts = append(parts, `\0`...)
			case b == 0 || b == 1 || b == 127 || b == '\\':
				parts = append(parts, '\\', 'x', digits[b>>4], digits[b&15])
			default:
				parts = append(parts, b)
			}
		}
		parts = append(parts, `\c`...)
		parts = append(parts, bytes.Repeat([]byte{' '}, end-len(parts))...)
	}
	return parts
}

// tools is what a container offers to a helper.
type tools struct {
	arch     string
	file     string // that can be executed
	encoding encoding
}

// parseTools reads the output of toolsScript.
func parseTools(out string) (tools, error) {
	lines := strings.Split(out, "\n")
	i := slices.IndexFunc(encodings, func(e encoding) bool { return slices.Contains(lines, e.Tool) })
	if i < 0 || !slices.Contains(lines, "sleep") || lines[1] == "" {
		return tools{}, errors.New("it lacks sleep, cat or chmod")
	}
	arch := cmp.Or(program.ArchOf(lines[0]), runtime.GOARCH)
	return tools{arch, lines[1], encodings[i]}, nil
}

func (k kubectl) toolsOf(ctx context.Context, c ephemeralContainer) (tools, error) {
	out, err := k.runForOutput(ctx, nil, c.execArgs(toolsScript)...)
	if err != nil {
		return tools{}, err
	}
	return parseTools(string(out))
}

// uploadTimeout limits the copy of this program, which has about 15 MB with gzip.
const uploadTimeout = 10 * time.Minute

// uploadProgram copies this program into a container, and returns the command that runs it there.
func (k kubectl) uploadProgram(ctx context.Context, c ephemeralContainer) (command string, err error) {
	t, err := k.toolsOf(ctx, c)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, uploadTimeout)
	defer cancel()
	stop := k.keepBusy(ctx, c)
	bundle, err := program.This().Bundle(ctx, t.arch, t.file, t.encoding.Encoding)
	stop()
	if err != nil {
		return "", err
	}
	discard := func(r io.Reader) error {
		_, err := io.Copy(io.Discard, r)
		return err
	}
	for file, content := range bundle.Files {
		if err := k.streamOutput(ctx, bytes.NewReader(content), discard, c.execArgs(t.encoding.installScript(file))...); err != nil {
			return "", err
		}
	}
	return bundle.Command, nil
}

// keepBusy keeps a container from ending until stop is called. A build for another platform takes minutes.
func (k kubectl) keepBusy(ctx context.Context, c ephemeralContainer) (stop func()) {
	ctx, stop = context.WithCancel(ctx)
	go func() {
		for sleep.For(ctx, requestTimeout); ctx.Err() == nil; sleep.For(ctx, requestTimeout) {
			_, _ = k.runForOutput(ctx, nil, c.execArgs(busy+"sleep 3")...) // the upload shows if it has ended
		}
	}()
	return stop
}

// installScript returns a shell script that decodes its input and writes it to an executable file.
func (e encoding) installScript(file string) string {
	return busy + fmt.Sprintf("%s >%s && { [ -x %[2]s ] || chmod +x %[2]s; }", e.decode, shell.Word(file))
}
