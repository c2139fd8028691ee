package foldercopy

import (
	"errors"
	"io/fs"
	"os"
	"slices"
)

// Owner is the user and group that restored files belong to. -1 stands for those of this program.
type Owner struct{ User, Group int }

// Restore creates the entries in dir, where only the folders among them may exist already. It cannot write outside of
// dir, whatever paths and links the entries have. Blocks of zeros become holes.
func (f Folder) Restore(dir string, owner Owner) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for i := range f {
		if err := f[i].create(root); err != nil {
			return err
		}
	}
	// A folder may be read-only, and each new entry changes its time. So folders are finished after their entries.
	for _, file := range slices.Backward(f) {
		if err := file.setAttributes(root, owner); err != nil {
			return err
		}
	}
	return nil
}

func (f *File) create(root *os.Root) error {
	switch {
	case f.Mode.IsDir():
		return root.MkdirAll(f.Path, 0o700)
	case f.Mode&fs.ModeSymlink != 0:
		return root.Symlink(f.Target, f.Path)
	case f.Target != "":
		return root.Link(f.Target, f.Path)
	}
	out, err := root.OpenFile(f.Path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	for _, b := range f.Blocks {
		if _, err := out.WriteAt([]byte(b.Data.Value()), b.Offset); err != nil {
			return errors.Join(err, out.Close())
		}
	}
	return errors.Join(out.Truncate(f.Size), out.Close())
}

func (f *File) setAttributes(root *os.Root, owner Owner) error {
	if err := root.Lchown(f.Path, owner.User, owner.Group); err != nil || f.Mode&fs.ModeSymlink != 0 {
		return err
	}
	return errors.Join(root.Chmod(f.Path, f.Mode.Perm()), root.Chtimes(f.Path, f.Modified, f.Modified))
}
