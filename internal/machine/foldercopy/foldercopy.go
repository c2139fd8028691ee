// Package foldercopy holds the content of a folder in memory, cheaply enough to do so hundreds of times in a run.
//
// A file is a list of blocks. A block of zeros is left out, so a sparse or preallocated file costs only as much as
// its data. Equal blocks are stored once, whichever files and copies have them.
package foldercopy

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"
	"unique"
)

// BlockSize is the size of a Block, unless it is the last of its file.
const BlockSize = 16 << 10

// Folder has the entries of a folder. A folder comes before what it contains.
type Folder []File

// File is a regular file, a folder or a link.
type File struct {
	// Path is relative to the folder, and has slashes.
	Path     string      `json:"path"`
	Mode     fs.FileMode `json:"mode"`
	Modified time.Time   `json:"modified"`
	// Target is where a symbolic link points. For a regular file, it is the Path of an earlier file of which this is a hard link.
	Target string `json:"target,omitempty"`
	Size   int64  `json:"size,omitempty"`
	// Blocks are in the order of their offsets. Copies share the slice, so it must not be changed.
	Blocks []Block `json:"-"`
}

// Block is a part of a file that is not all zeros. Its offset is a multiple of BlockSize.
type Block struct {
	Offset int64
	Data   unique.Handle[string]
}

var zeros = make([]byte, BlockSize)

// AppendBlock appends the block at an offset, unless it has only zeros.
func AppendBlock(blocks []Block, offset int64, data []byte) []Block {
	if bytes.Equal(data, zeros[:len(data)]) {
		return blocks
	}
	return append(blocks, Block{offset, unique.Make(string(data))})
}

// HasContent reports whether a file is regular, and no further name of an earlier one.
func (f *File) HasContent() bool { return f.Mode.IsRegular() && f.Target == "" }

// ReadContent replaces the file's content by all that r has.
func (f *File) ReadContent(r io.Reader) error {
	f.Size = 0
	f.Blocks = nil
	data := make([]byte, BlockSize)
	for {
		n, err := io.ReadFull(r, data)
		f.Blocks = AppendBlock(f.Blocks, f.Size, data[:n])
		f.Size += int64(n)
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// WriteContent writes the file's content, with its zeros.
func (f *File) WriteContent(w io.Writer) error {
	blocks := f.Blocks
	for offset := int64(0); offset < f.Size; offset += BlockSize {
		data := zeros[:min(BlockSize, f.Size-offset)]
		if len(blocks) > 0 && blocks[0].Offset == offset {
			data = []byte(blocks[0].Data.Value())
			blocks = blocks[1:]
		}
		if _, err := w.Write(data); err != nil {
			return err
		}
	}
	return nil
}

// Text returns the file's content without its blocks of zeros.
func (f *File) Text() string {
	var text strings.Builder
	for _, b := range f.Blocks {
		text.WriteString(b.Data.Value())
	}
	return text.String()
}

// WithPages returns the file cut or extended to a size, and with some parts replaced. pages has these by their
// offsets. None may cross the end of a block.
func (f File) WithPages(size int64, pages map[int64][]byte) File {
	changed := map[int64][]byte{}
	blockAt := func(offset int64) []byte {
		offset -= offset % BlockSize
		if changed[offset] == nil {
			changed[offset] = make([]byte, min(BlockSize, size-offset))
			if i, exists := slices.BinarySearchFunc(f.Blocks, offset, compareOffset); exists {
				copy(changed[offset], f.Blocks[i].Data.Value())
			}
		}
		return changed[offset]
	}
	if end := min(size, f.Size); end%BlockSize != 0 { // this block gets another length
		blockAt(end - 1)
	}
	for offset, page := range pages {
		if offset < size {
			copy(blockAt(offset)[offset%BlockSize:], page)
		}
	}
	blocks := slices.DeleteFunc(slices.Clone(f.Blocks), func(b Block) bool { return b.Offset >= size || changed[b.Offset] != nil })
	for offset, data := range changed {
		blocks = AppendBlock(blocks, offset, data)
	}
	slices.SortFunc(blocks, func(a, b Block) int { return compareOffset(a, b.Offset) })
	f.Size = size
	f.Blocks = blocks
	return f
}

func compareOffset(b Block, offset int64) int { return cmp.Compare(b.Offset, offset) }

// Equal reports whether two folders have the same entries with the same content. Their times may differ.
func (f Folder) Equal(other Folder) bool {
	return slices.EqualFunc(f, other, func(a, b File) bool {
		isSameEntry := a.Path == b.Path && a.Mode == b.Mode && a.Target == b.Target
		return isSameEntry && a.Size == b.Size && slices.Equal(a.Blocks, b.Blocks)
	})
}
