package histories

import (
	"syscall"
	"unsafe"
)

// preferHugePages asks Linux for huge pages for the room of a long list. Checks go over the operations many times and key by
// key, and with small pages they mostly wait for the TLB. An error only costs that time.
func preferHugePages(list []Operation) {
	const worthwhile = 8 << 20
	if size := cap(list) * int(unsafe.Sizeof(Operation{})); size >= worthwhile {
		_ = syscall.Madvise(unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(list))), size), syscall.MADV_HUGEPAGE)
	}
}
