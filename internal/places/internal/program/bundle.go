package program

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"debug/elf"
	"os"
	"path"
	"sync"

	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// Bundle is this program, ready to be copied to another machine through a shell.
type Bundle struct {
	// Files has the encoded content of each file by its path.
	Files map[string][]byte
	// Command runs the program there, in the same working folder.
	Command string
}

// Encoding is a form in which the files of a Bundle are sent.
type Encoding struct {
	// Tool is the program that decodes it.
	Tool   string
	Encode func([]byte) []byte
}

// Gzip is the quickest encoding.
var Gzip = Encoding{Tool: "gzip", Encode: encodeGzip}

func encodeGzip(content []byte) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed) // none of these fails with a buffer
	_, _ = w.Write(content)
	_ = w.Close()
	return b.Bytes()
}

// ArchOf returns Go's name for a processor that uname -m has printed.
func ArchOf(machine string) string {
	return cmp.Or(map[string]string{"x86_64": "amd64", "aarch64": "arm64"}[machine], machine)
}

// bundles keeps each bundle, since all machines of a cluster need the same.
var bundles = struct {
	sync.Mutex
	made map[[3]string]Bundle
}{made: map[[3]string]Bundle{}}

// Bundle returns the program for a processor. executable is the path of the one file that has to be executable.
func (o Origin) Bundle(ctx context.Context, arch, executable string, encoding Encoding) (Bundle, error) {
	bundles.Lock()
	defer bundles.Unlock()
	key := [3]string{arch, executable, encoding.Tool}
	if bundle, isMade := bundles.made[key]; isMade {
		return bundle, nil
	}
	files, err := o.Files(ctx, arch)
	if err != nil {
		return Bundle{}, err
	}
	bundle := Bundle{Files: map[string][]byte{}, Command: shell.Word(executable)}
	paths := map[string]string{Path: executable}
	if loader := Loader(files); loader != "" {
		paths = map[string]string{loader: executable, Path: "./stalemate.program"}
		bundle.Command += " --library-path . " + paths[Path]
	}
	for name, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			return Bundle{}, err
		}
		bundle.Files[cmp.Or(paths[name], path.Base(name))] = encoding.Encode(stripDebugSections(content))
	}
	bundles.made[key] = bundle
	return bundle, nil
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
