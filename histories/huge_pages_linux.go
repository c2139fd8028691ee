package histories

import (
	"syscall"
	"unsafe"
)

// preferHugePages asks Linux to back the capacity of a long list with huge pages. Checks go through
// the operations many times, jumping from one operation of a key to the next. With small pages,
// most of that time is spent on TLB misses. This is only an optimization, so errors are ignored.
func preferHugePages(list []Operation) {
	const worthwhile = 8 << 20
	if size := cap(list) * int(unsafe.Sizeof(Operation{})); size >= worthwhile {
		_ = syscall.Madvise(unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(list))), size), syscall.MADV_HUGEPAGE)
	}
}
