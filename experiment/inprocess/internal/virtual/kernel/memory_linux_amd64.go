package kernel

import (
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
)

// mapping is memory that shows a file with a mirror.
type mapping struct {
	file                       *openFile
	address, size, permissions uintptr
	shared                     bool
	// guest has the memory, unless it is nil.
	guest *guest
}

func (c call) mapMemory() (int, error) {
	f := c.fileArg(4)
	if g := c.process.guest; g != nil && c.Args[3]&unix.MAP_ANONYMOUS == 0 && f.opener == c.process {
		own, err := c.openInGuest(c.intArg(4))
		if err != nil {
			return 0, err
		}
		defer g.closeOwn(own)
		c.Args[4] = uintptr(own)
		g.noteChangeOfFiles()
	}
	c.Args[3] &^= unix.MAP_POPULATE // which only reads ahead, and is slow for the large maps of bbolt
	address, err := c.inCaller()
	if err == nil && f.mirror != nil && c.Args[3]&unix.MAP_ANONYMOUS == 0 {
		m := mapping{f, uintptr(address), c.Args[1], c.Args[2], c.Args[3]&unix.MAP_SHARED != 0, c.process.guest}
		c.kernel.mappings = append(c.kernel.mappings, m)
		c.spareIfWritable(m)
	}
	return address, err
}

// spareIfWritable keeps power losses from a file whose changes the mirror would miss.
func (c call) spareIfWritable(m mapping) {
	if m.shared && m.permissions&unix.PROT_WRITE != 0 {
		m.file.mirror.Spare()
		c.reportRemark(wroteMapped, path.Base(m.file.path.name))
	}
}

// findMapping returns the mapping that contains the call's address, or nil.
func (c call) findMapping() *mapping {
	for i, m := range c.kernel.mappings {
		if m.guest == c.process.guest && m.address <= c.Args[0] && c.Args[0] < m.address+m.size {
			return &c.kernel.mappings[i]
		}
	}
	return nil
}

func (c call) protectMemory() (int, error) {
	_, err := c.inCaller()
	if m := c.findMapping(); err == nil && m != nil {
		m.permissions |= c.Args[2]
		c.spareIfWritable(*m)
	}
	return 0, err
}

func (c call) remapMemory() (int, error) {
	address, err := c.inCaller()
	if m := c.findMapping(); err == nil && m != nil {
		m.address = uintptr(address)
		m.size = c.Args[2]
	}
	return address, err
}

func (c call) syncMemory() (int, error) {
	if m := c.findMapping(); m != nil && m.shared && c.Args[2]&unix.MS_SYNC != 0 {
		return 0, c.syncMirror(m.file, (*memdisk.File).SyncData)
	}
	return 0, nil
}

func (c call) unmapMemory() (int, error) {
	c.kernel.mappings = slices.DeleteFunc(c.kernel.mappings, func(m mapping) bool { return m.guest == c.process.guest && m.address == c.Args[0] })
	return c.inCaller()
}

func (d *descriptors) releaseMappings(p *Process) {
	d.mappings = slices.DeleteFunc(d.mappings, func(m mapping) bool {
		if m.file.owner == p && m.guest == nil {
			const zeros = unix.MAP_FIXED | unix.MAP_PRIVATE | unix.MAP_ANONYMOUS | unix.MAP_NORESERVE
			_, _, _ = unix.Syscall6(unix.SYS_MMAP, m.address, m.size, m.permissions, zeros, ^uintptr(0), 0) // at worst it stays
		}
		return m.file.owner == p
	})
}
