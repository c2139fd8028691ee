package hugepages

import (
	"syscall"
	"unsafe"
)

// Prefer asks Linux to back the capacity of a long list with huge pages. This is only an optimization, so errors
// are ignored.
func Prefer[T any](list []T) {
	const worthwhile = 8 << 20
	var element T
	if size := cap(list) * int(unsafe.Sizeof(element)); size >= worthwhile {
		_ = syscall.Madvise(unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(list))), size), syscall.MADV_HUGEPAGE)
	}
}
