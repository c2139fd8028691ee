package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
)

// CheckProgram returns why the engine's containers cannot run this program, or nil if
// they can. Every run in containers needs it, to cut links. If the program is for another
// platform, it is enough that it can be built for theirs, which OwnImage does.
func (e *Engine) CheckProgram(ctx context.Context) error {
	return e.program.Check(ctx, e.arch)
}

// buildArchive returns an archive of files that every user may run. The same files always give
// the same bytes.
func buildArchive(files map[string]string) ([]byte, error) {
	entries := maps.Clone(files)
	for name := range files {
		for dir := path.Dir(name); len(dir) > 1; dir = path.Dir(dir) {
			entries[dir] = ""
		}
	}
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		header := tar.Header{Typeflag: tar.TypeDir, Name: strings.TrimPrefix(name, "/"), Mode: 0o755}
		var content []byte
		if file := entries[name]; file != "" {
			var err error
			if content, err = os.ReadFile(file); err != nil {
				return nil, err
			}
			header.Typeflag, header.Size = tar.TypeReg, int64(len(content))
		}
		if err := w.WriteHeader(&header); err != nil {
			return nil, err
		}
		if _, err := w.Write(content); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return b.Bytes(), err
}
