package runtime

import "unsafe"

// seededCallers is a cache for SeededHooks.kindOf.
var seededCallers [8191]struct {
	pc   uintptr
	kind callerKind
}

func seededKindOf(pc uintptr) callerKind {
	known := &seededCallers[pc%uintptr(len(seededCallers))]
	if known.pc != pc {
		known.pc = pc
		known.kind = SeededHooks.kindOf(pc)
	}
	return known.kind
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
