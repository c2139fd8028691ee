package seeded

import (
	"os"

	"golang.org/x/sys/unix"
)

// readAsHugePages has Linux cache a new program in huge pages, where the file system allows that. The linker leaves
// small ones, and processes that take turns then lose some 8 % to misses of the TLB. An error only costs that time.
func readAsHugePages(file string) {
	f, err := os.Open(file)
	if err != nil {
		return
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || f.Sync() != nil || unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) != nil {
		return
	}
	if view, err := unix.Mmap(int(f.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_PRIVATE); err == nil {
		_ = unix.Madvise(view, unix.MADV_HUGEPAGE)
		_ = unix.Madvise(view, unix.MADV_POPULATE_READ)
		_ = unix.Munmap(view)
	}
}
