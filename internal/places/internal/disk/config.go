package disk

import "net/netip"

// Config describes a disk.
type Config struct {
	// Control is a folder in which the disk has a socket while a program starts.
	Control string
	// Owner is the id of the program's user, or -1 if it is ours.
	Owner int
	// Folders are on the disk, except for the file Log. The paths are as the program sees
	// them, without symbolic links. Without folders, no call on a file is held or refused.
	Folders []string
	Log     string
	// Names makes the disk follow the names in folders, so that a power loss can undo their changes.
	Names bool
	// Dialled, if set, is told the address of each connect, sendto and sendmsg, which waits for it.
	Dialled func(to netip.AddrPort)
}

// wrapFlag, as the first argument, makes any program that imports this package the wrapper.
const wrapFlag = "--stalemate-disk"

// The letters that tell the wrapper which calls its filter holds.
const holdFiles, holdDials = "f", "d"

// Wrap returns the arguments with which this program runs the command that follows them on the
// Disk. control is Control as the command sees it.
func (c *Config) Wrap(control string) []string {
	held := ""
	if len(c.Folders) > 0 {
		held += holdFiles
	}
	if c.Dialled != nil {
		held += holdDials
	}
	return []string{wrapFlag, control, held}
}
