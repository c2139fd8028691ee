package places

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/machine/foldercopy"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file copies a node's data, and restores it at the same node of another cluster.

func (m *machine) ObserveFileOps(observe systems.FileOpObserver) (end func()) {
	if !m.hasDisk() {
		return func() {}
	}
	return m.disk.ObserveFileOps(observe)
}

// dataDir returns the folder of this machine that has the node's data.
func (m *machine) dataDir() string { return cmp.Or(m.dir, m.data) }

// installedData returns the files that the node was installed with and that are among its data, by their paths there.
func (m *machine) installedData() map[string]string {
	files := map[string]string{}
	for name, text := range m.files {
		if path, err := filepath.Rel(m.dataDir(), filepath.Join(m.node.Dir, name)); err == nil && filepath.IsLocal(path) {
			files[path] = text
		}
	}
	return files
}

func checksum(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

func (m *machine) CopyDisk(ctx context.Context) (systems.DiskCopy, error) {
	if !m.hasDisk() {
		return systems.DiskCopy{}, errNoDisk
	}
	c, err := m.disk.Copy(ctx, m.dataDir(), m.isOurs)
	if errors.Is(err, os.ErrNotExist) && !m.disk.Used() { // the node has not created its folder
		err = nil
	}
	c.Loss.Node = m.node.Name
	c.Installation = systems.Installation{Home: m.node.Home, Checksums: map[string]string{}}
	for path, text := range m.installedData() {
		c.Installation.Checksums[path] = checksum(text)
	}
	return c, err
}

func (m *machine) RestoreDisk(files foldercopy.Folder, from systems.Installation) error {
	if err := os.MkdirAll(m.dataDir(), 0o755); err != nil {
		return err
	}
	entries, err := os.ReadDir(m.dataDir())
	for _, e := range entries {
		if path := filepath.Join(m.dataDir(), e.Name()); !m.isOurs(path) {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	if err != nil {
		return err
	}
	owner := foldercopy.Owner{User: -1, Group: -1}
	if m.node.command.NotRoot {
		if owner.User, owner.Group, err = local.Nobody(); err != nil {
			return err
		}
	}
	return m.withOwnConfiguration(files, from).Restore(m.dataDir(), owner)
}

// withOwnConfiguration returns the files of another node with those that this node was installed with. If the other
// node has changed such a file, as Redis does, only the path of its folder is replaced in it.
func (m *machine) withOwnConfiguration(files foldercopy.Folder, from systems.Installation) foldercopy.Folder {
	files = slices.Clone(files)
	installed := m.installedData()
	for i := range files {
		f := &files[i]
		text, isInstalled := installed[f.Path]
		if !isInstalled || !f.HasContent() {
			continue
		}
		var old strings.Builder
		_ = f.WriteContent(&old) // a Builder does not fail
		if checksum(old.String()) != from.Checksums[f.Path] {
			text = strings.ReplaceAll(old.String(), from.Home, m.node.Home)
		}
		_ = f.ReadContent(strings.NewReader(text)) // nor does a Reader
	}
	return files
}
