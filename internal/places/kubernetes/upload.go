package kubernetes

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/internal/program"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// An encoding is a way to get a file into a container that has a certain tool.
type encoding struct {
	tool   string
	encode func([]byte) []byte
	decode string // a command
}

// encodings has the quickest first.
var encodings = []encoding{
	{"gzip", encodeGzip, "gzip -d"},
	{"cat", func(b []byte) []byte { return b }, "cat"},
	{"bash", encodeForPrintf, fmt.Sprintf(`LC_ALL=C bash -c 'while IFS= read -r -N %d part; do printf %%b "$part" || exit; done'`, partSize)},
}

func encodeGzip(content []byte) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed) // none of these fails with a buffer
	_, _ = w.Write(content)
	_ = w.Close()
	return b.Bytes()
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
	i := slices.IndexFunc(encodings, func(e encoding) bool { return slices.Contains(lines, e.tool) })
	if i < 0 || !slices.Contains(lines, "sleep") || lines[1] == "" {
		return tools{}, errors.New("it lacks sleep, cat or chmod")
	}
	arch := cmp.Or(map[string]string{"x86_64": "amd64", "aarch64": "arm64"}[lines[0]], lines[0], runtime.GOARCH)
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
	load, err := payloadFor(ctx, t)
	stop()
	if err != nil {
		return "", err
	}
	discard := func(r io.Reader) error {
		_, err := io.Copy(io.Discard, r)
		return err
	}
	for file, content := range load.files {
		if err := k.streamOutput(ctx, bytes.NewReader(content), discard, c.execArgs(t.encoding.installScript(file))...); err != nil {
			return "", err
		}
	}
	return load.command, nil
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

// payload is the encoded files of this program by their paths in a container, and the command that runs it.
type payload struct {
	files   map[string][]byte
	command string
}

// payloads keeps each payload, since all pods and all their restarts need the same.
var payloads = struct {
	sync.Mutex
	made map[[3]string]payload
}{made: map[[3]string]payload{}}

func payloadFor(ctx context.Context, t tools) (payload, error) {
	payloads.Lock()
	defer payloads.Unlock()
	key := [3]string{t.arch, t.file, t.encoding.tool}
	if load, made := payloads.made[key]; made {
		return load, nil
	}
	files, err := program.This().Files(ctx, t.arch)
	if err != nil {
		return payload{}, err
	}
	load := payload{map[string][]byte{}, shell.Word(t.file)}
	paths := map[string]string{program.Path: t.file}
	if loader := program.Loader(files); loader != "" {
		paths = map[string]string{loader: t.file, program.Path: "./stalemate.program"}
		load.command += " --library-path . " + paths[program.Path]
	}
	for name, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			return payload{}, err
		}
		load.files[cmp.Or(paths[name], path.Base(name))] = t.encoding.encode(stripDebugSections(content))
	}
	payloads.made[key] = load
	return load, nil
}

// stripDebugSections returns the part of a program that the kernel loads. The rest is for debuggers.
func stripDebugSections(content []byte) []byte {
	f, err := elf.NewFile(bytes.NewReader(content))
	if err != nil {
		return content
	}
	var end uint64
	for _, segment := range f.Progs {
		end = max(end, segment.Off+segment.Filesz)
	}
	return content[:min(end, uint64(len(content)))]
}
