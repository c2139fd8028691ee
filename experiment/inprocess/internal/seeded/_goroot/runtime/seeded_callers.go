package runtime

import "unsafe"

// seededCallers is a cache for SeededHooks.kindOf, which each lock asks. An entry has the low bits of an address,
// and then its kind. Neighbours in the code are neighbours here, which saves misses of the processor's cache.
var seededCallers [8192][2]uint32

func seededKindOf(pc uintptr) callerKind {
	const kinds = 4
	key := uint32(pc) * kinds
	pair := &seededCallers[pc/16%uintptr(len(seededCallers))]
	for _, entry := range pair {
		if entry-key < kinds {
			return callerKind(entry - key)
		}
	}
	before := seededSetInKernel(true) // so that its own steps do not come here
	kind := SeededHooks.kindOf(pc)
	seededSetInKernel(before)
	*pair = [2]uint32{key + uint32(kind), pair[0]}
	return kind
}

// seededCallerOfCaller returns the address to which the caller of a frame's function returns.
//
//go:nosplit
func seededCallerOfCaller(frame uintptr) uintptr {
	type link struct {
		caller *link
		pc     uintptr
	}
	return (*link)(unsafe.Pointer(frame)).caller.pc
}
