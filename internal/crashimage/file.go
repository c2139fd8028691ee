package crashimage

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A saved image is a zip archive. The nodes' files are plain entries, so that a server's developers can look at them.
const (
	// FileName is the usual name of the archive.
	FileName     = "crash-image.zip"
	indexEntry   = "image.json"
	historyEntry = "history.jsonl"
	nodesEntry   = "nodes"

	format = 1
	// maxSize limits all files of an archive together, with their zeros.
	maxSize = 16 << 30
)

// index is the content of indexEntry.
type index struct {
	Format int `json:"format"`
	// Events counts those in historyEntry, which does not exist if there are none.
	Events int `json:"events"`
	Recovery
}

// ErrHasSecret is returned for an image that must not be written. Hiding the secret would damage the file that has it.
var ErrHasSecret = errors.New("the nodes' files contain a password or another secret")

// CheckSecrets returns ErrHasSecret if a file of the image has a secret of its run.
func (i *Image) CheckSecrets() error {
	for _, folder := range i.Files {
		for _, file := range folder {
			if i.Source.Secrets.IsIn(file.Text()) {
				return ErrHasSecret
			}
		}
	}
	return nil
}

// Write writes the archive.
func (r Recovery) Write(w io.Writer) error {
	archive := zip.NewWriter(w)
	var err error
	add := func(name string, write func(io.Writer) error) {
		var entry io.Writer
		if err == nil {
			entry, err = archive.Create(name)
		}
		if err == nil {
			err = write(entry)
		}
	}
	add(indexEntry, func(w io.Writer) error {
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		return encoder.Encode(index{Format: format, Events: len(r.History), Recovery: r})
	})
	if len(r.History) > 0 {
		add(historyEntry, func(w io.Writer) error { return histories.WriteEvents(w, r.History) })
	}
	for _, node := range slices.Sorted(maps.Keys(r.Files)) {
		for _, file := range r.Files[node] {
			if file.HasContent() {
				add(path.Join(nodesEntry, node, file.Path), file.WriteContent)
			}
		}
	}
	return errors.Join(err, archive.Close())
}

// Read reads an archive.
func Read(file string) (Recovery, error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return Recovery{}, fmt.Errorf("%s: expected the %s of a hunt's finding: %w", file, FileName, err)
	}
	defer archive.Close()
	r, err := readArchive(&archive.Reader)
	if err != nil {
		return Recovery{}, fmt.Errorf("%s: %w", file, err)
	}
	return r, nil
}

func readArchive(archive *zip.Reader) (Recovery, error) {
	entries := map[string]*zip.File{} // archive.Open would refuse names that are not UTF-8
	var size uint64
	for _, entry := range archive.File {
		entries[entry.Name] = entry
		if size += min(entry.UncompressedSize64, maxSize); size >= maxSize {
			return Recovery{}, fmt.Errorf("expected less than %d GiB of files", maxSize>>30)
		}
	}
	read := func(name string, read func(io.Reader) error) error {
		if entries[name] == nil {
			return fmt.Errorf("%s: %w", name, fs.ErrNotExist)
		}
		entry, err := entries[name].Open()
		if err == nil {
			err = errors.Join(read(entry), entry.Close())
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return nil
	}
	var i index
	if err := read(indexEntry, i.read); err != nil {
		return Recovery{}, err
	}
	if i.Events > 0 {
		if err := read(historyEntry, i.readHistory); err != nil {
			return Recovery{}, err
		}
	}
	for node, folder := range i.Files {
		for n := range folder {
			if !folder[n].HasContent() {
				continue
			}
			name := path.Join(nodesEntry, node, folder[n].Path)
			size := folder[n].Size
			if err := read(name, folder[n].ReadContent); err != nil {
				return Recovery{}, err
			}
			if folder[n].Size != size {
				return Recovery{}, fmt.Errorf("%s: expected %d bytes, found %d", name, size, folder[n].Size)
			}
		}
	}
	return i.Recovery, nil
}

func (i *index) read(r io.Reader) error {
	if err := json.NewDecoder(r).Decode(i); err != nil {
		return err
	}
	if i.Format != format {
		return fmt.Errorf("expected format %d, found %d; a newer stalemate may read it", format, i.Format)
	}
	if i.Image == nil || i.Source == nil || i.Source.Identity == nil {
		return errors.New("expected a source with an identity")
	}
	for _, node := range append(slices.Clone(i.Minority), i.Node) {
		if _, exists := i.Files[node]; !exists {
			return fmt.Errorf("expected files of the node %q", node)
		}
	}
	return nil
}

func (i *index) readHistory(r io.Reader) error {
	_, err := histories.ReadEvents(r, histories.ReadOptions{Format: histories.JSONL}, func(e *histories.Event) error {
		i.History = append(i.History, *e)
		return nil
	})
	if err == nil && len(i.History) != i.Events { // a write that is missing could not be found lost
		return fmt.Errorf("expected %d events, found %d", i.Events, len(i.History))
	}
	return err
}
