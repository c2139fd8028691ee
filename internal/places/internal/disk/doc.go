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
// a file back at any time. It is the answer to every doubt, and to every limit. What is forgotten
// without a sync is spared, and a power loss reports it unless it was synced or deleted since.
//
// A torn write leaves a file new up to a sector's boundary, and as it was synced from there on.
//
// Names in folders are saved and restored in the same way. By fsync(2), only a sync of its folder
// makes a name durable. But ext4 also keeps the name of a new file that is synced, and commits all
// changes of names in their order, and servers such as ZooKeeper rely on both. So any sync on the
// disk keeps all names so far. Names whose folder and file were not synced are reported as spared.
//
// A change of size by truncate or fallocate is durable at once, and so keeps the names before it (resize.go). A file
// that replaces other content is written back as by ext4's auto_da_alloc (ext4.go). A name is durable at once unless
// the power loss is to restore names. A new or truncated file can still be left empty, which ext4 does only if its
// journal commits at the wrong moment, and a power loss reports such files. A chmod is not seen, and always lasts.
//
// Unsynced writes stay unsynced when the program is killed. A failed sync drops no pages. Syncs by
// other programs are not seen, nor are mappings that only mprotect makes writable. A write counts as
// synced by a sync that overlaps it. A signal handler without SA_RESTART can make a call return EINTR.
//
// Copy returns what a kill and a power loss would leave, without stopping the program (copy.go).
//
// A process can have only one listener, so the same filter also reports where the program connects.
package disk
