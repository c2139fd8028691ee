package disk

import "golang.org/x/sys/unix"

// olderSignatures are the calls that newer architectures lack.
var olderSignatures = map[uint32]signature{
	unix.SYS_OPEN:    {kind: creates, paths: []pathArguments{{cwd, 0}}, flags: 1},
	unix.SYS_CREAT:   {kind: creates, paths: []pathArguments{{cwd, 0}}, empties: true},
	unix.SYS_MKDIR:   {kind: creates, paths: []pathArguments{{cwd, 0}}},
	unix.SYS_MKNOD:   {kind: creates, paths: []pathArguments{{cwd, 0}}},
	unix.SYS_SYMLINK: {kind: creates, paths: []pathArguments{{cwd, 1}}},
	unix.SYS_LINK:    {kind: creates, paths: []pathArguments{{cwd, 1}}},
	unix.SYS_UNLINK:  {kind: removes, paths: []pathArguments{{cwd, 0}}},
	unix.SYS_RMDIR:   {kind: removes, paths: []pathArguments{{cwd, 0}}},
	unix.SYS_RENAME:  {kind: renames, paths: []pathArguments{{cwd, 0}, {cwd, 1}}},
}
