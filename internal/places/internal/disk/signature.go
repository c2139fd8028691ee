//go:build linux && (amd64 || arm64)

package disk

import (
	"maps"

	"golang.org/x/sys/unix"
)

// callKind is what a system call does.
type callKind int

const (
	writes callKind = iota
	syncsFile
	syncsMemory
	syncsFileSystem
	syncsAll
	mapsFile
	creates // a name, unless it exists; an open may empty the file instead
	removes
	renames
	truncates
)

// changingOpenFlags are the flags with which an open can change the disk.
const changingOpenFlags = unix.O_CREAT | unix.O_TRUNC

// signature says what a system call does, and where its arguments are.
type signature struct {
	kind    callKind
	fd      int  // the argument with the file
	at      bool // argument 3 is the offset
	vector  bool // arguments 1 and 2 are a list of buffers
	copies  bool // the data is not from the caller's memory
	paths   []pathArguments
	empties bool // as if it had O_TRUNC
	flags   int  // if not 0, the argument that must have one of changingOpenFlags
}

// pathArguments are the argument with a path, and that with its folder or else cwd.
type pathArguments struct{ folder, path int }

const cwd = -1

// signatures are the calls on files that the filter can hold.
var signatures = func() map[uint32]signature {
	all := map[uint32]signature{
		unix.SYS_WRITE:           {},
		unix.SYS_WRITEV:          {vector: true},
		unix.SYS_PWRITE64:        {at: true},
		unix.SYS_PWRITEV:         {at: true, vector: true},
		unix.SYS_PWRITEV2:        {at: true, vector: true},
		unix.SYS_FALLOCATE:       {copies: true},
		unix.SYS_SENDFILE:        {copies: true},
		unix.SYS_SPLICE:          {copies: true, fd: 2},
		unix.SYS_COPY_FILE_RANGE: {copies: true, fd: 2},
		unix.SYS_FSYNC:           {kind: syncsFile},
		unix.SYS_FDATASYNC:       {kind: syncsFile},
		unix.SYS_MSYNC:           {kind: syncsMemory},
		unix.SYS_SYNCFS:          {kind: syncsFileSystem},
		unix.SYS_SYNC:            {kind: syncsAll},
		unix.SYS_MMAP:            {kind: mapsFile, fd: 4},
		unix.SYS_OPENAT:          {kind: creates, paths: []pathArguments{{0, 1}}, flags: 2},
		unix.SYS_OPENAT2:         {kind: creates, paths: []pathArguments{{0, 1}}},
		unix.SYS_MKDIRAT:         {kind: creates, paths: []pathArguments{{0, 1}}},
		unix.SYS_MKNODAT:         {kind: creates, paths: []pathArguments{{0, 1}}},
		unix.SYS_SYMLINKAT:       {kind: creates, paths: []pathArguments{{1, 2}}},
		unix.SYS_LINKAT:          {kind: creates, paths: []pathArguments{{2, 3}}},
		unix.SYS_FTRUNCATE:       {kind: truncates},
		unix.SYS_TRUNCATE:        {kind: truncates, paths: []pathArguments{{cwd, 0}}},
		unix.SYS_UNLINKAT:        {kind: removes, paths: []pathArguments{{0, 1}}},
		unix.SYS_RENAMEAT:        {kind: renames, paths: []pathArguments{{0, 1}, {2, 3}}},
		unix.SYS_RENAMEAT2:       {kind: renames, paths: []pathArguments{{0, 1}, {2, 3}}},
	}
	maps.Copy(all, olderSignatures)
	return all
}()
