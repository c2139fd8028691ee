// Package disk puts a disk that can fail under an unmodified program, without privileges.
//
// The program is started through a copy of this one, which installs a seccomp filter, sends the
// filter's listener to the Disk and becomes the program. From then on the kernel asks the Disk
// before each write and each sync of the program and its children. The Disk lets the call
// continue, makes it wait, or fails it.
//
// Before a write continues, the file's size and the pages that it overwrites are saved. Before a
// sync continues, all that was saved of the file is forgotten. A power loss restores what is
// still saved. This never drops a synced write: such a write ended before its sync began, so
// whatever was saved after that contains it. Forgetting is always safe, since a kernel may write
// a file back at any time. It is the answer to every doubt, and to every limit.
//
// Unsynced writes stay unsynced when the program is killed. A failed sync drops no pages. Syncs by
// other programs are not seen. A signal handler without SA_RESTART can make a write return EINTR.
package disk

// wrapFlag, as the first argument, makes any program that imports this package the wrapper.
const wrapFlag = "--stalemate-disk"

// Wrap returns the arguments with which this program runs the command that follows them on a
// Disk. control is Config.Control as the command sees it.
func Wrap(control string) []string { return []string{wrapFlag, control} }

// Config describes a disk.
type Config struct {
	// Control is a folder in which the disk has a socket while a program starts.
	Control string
	// Owner is the id of the program's user, or -1 if it is ours.
	Owner int
	// Folders are on the disk, except for the file Log. The paths are as the program sees
	// them, without symbolic links.
	Folders []string
	Log     string
}
