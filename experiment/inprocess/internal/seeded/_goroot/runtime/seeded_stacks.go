package runtime

// seededStack is Stack for one goroutine of a node. Its text has no addresses, so it is the same in each play.
//
// A server asks for its stack when it logs a panic that it has recovered, as net/http and the interceptors of gRPC
// do. Code that panics only to return early does not. So this is also where the kernel learns of such a panic.
func seededStack(buf []byte) int {
	self := getg()
	if p := self._panic; p != nil && p.recovered && !p.goexit {
		SeededHooks.recovered(p.arg)
	}
	var digits [20]byte
	text := "goroutine " + string(itoa(digits[:], self.seeded.key>>16)) + " [running]:\n"
	addresses := make([]uintptr, tracebackInnerFrames+tracebackOuterFrames)
	frames := CallersFrames(addresses[:Callers(3, addresses)])
	for frame, more := frames.Next(); more && len(text) < len(buf); frame, more = frames.Next() { // the last is goexit
		if frame.Function == "runtime.gopanic" {
			frame.Function = "panic"
		}
		text += frame.Function + "(...)\n\t" + frame.File + ":" + string(itoa(digits[:], uint64(frame.Line))) + "\n"
	}
	return copy(buf, text)
}
