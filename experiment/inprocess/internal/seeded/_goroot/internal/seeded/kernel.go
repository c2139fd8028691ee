package seeded

import (
	"runtime"
	"unsafe"
)

// This file stands in for the Kernel, which is in the host.

func setHooks() {
	descriptors = map[uintptr]*descriptor{}
	addresses = map[string][]byte{}
	SeededHooks.systemCall = systemCall
	SeededHooks.poll = poll
	SeededHooks.Lookup = lookup
	SeededHooks.NameOf = nameOf
	SeededHooks.notice = func(what Occurrence) { askWithNumber(CallNotice, uintptr(what)) }
	SeededHooks.recovered = recovered
	SeededHooks.kindOf = kindOfCaller
	// An exit and a panic end the real process.
	SeededHooks.panicked = func(any) {}
	SeededHooks.Exit = func(int) {
		if box.debugging&StopAtExit != 0 {
			runtime.Breakpoint() // the node exits: the command stack shows why
		}
	}
}

// isOwn reports whether a descriptor is a real one of the program.
func isOwn(fd uintptr) bool { return fd > lifelineFile && fd < FirstHostFile }

func systemCall(c *SystemCall) (result, errno uintptr) {
	mu.Lock()
	defer mu.Unlock()
	signature := signatureOf(c)
	isOnDescriptor := signature.Parameters[0].Shape == Descriptor
	if signature.IsHarmless || (isOnDescriptor && isOwn(c.Args[0])) {
		return c.makeForReal()
	}
	if d := descriptors[c.Args[0]]; isOnDescriptor && d != nil {
		if c.Number == sysClose {
			delete(descriptors, c.Args[0])
		}
		if result, errno, known := d.foresee(c); known {
			return result, errno
		}
	}
	for i, p := range signature.Parameters {
		if p.Shape == Descriptor && descriptors[c.Args[i]] != nil {
			descriptors[c.Args[i]].Forecast = Forecast{}
		}
	}
	return ask(c)
}

func poll(op PollOp, fd uintptr, mode int, timeout int64) PollResult {
	mu.Lock()
	defer mu.Unlock()
	c := &SystemCall{Number: CallPoll, Args: [6]uintptr{uintptr(op), fd, uintptr(mode), uintptr(timeout)}}
	switch d := descriptorOf(fd); {
	case op == PollCheck:
		return d.check(mode)
	case op == PollOpen && (d.IsFile || fd < FirstHostFile):
		return PollClosed
	case op == PollOpen && IsSocket(fd):
	case op == PollSetDeadline:
		d.setDeadline(mode, timeout)
		post(c)
	case op == PollUnblock:
		d.unblocked = true
		d.Forecast = Forecast{IsStream: d.IsStream}
		post(c)
	default:
		result, _ := ask(c)
		return PollResult(result)
	}
	return PollReady
}

// locked calls a function that may ask the host.
func locked(f func()) {
	AsKernel(func() {
		mu.Lock()
		defer mu.Unlock()
		f()
	})
}

func askWithNumber(call, argument uintptr) (result, errno uintptr) {
	locked(func() { result, errno = ask(&SystemCall{Number: call, Args: [6]uintptr{argument}}) })
	return result, errno
}

// askWithText returns the answer of the host, which may be empty.
func askWithText(call uintptr, text string) []byte {
	answer := make([]byte, 256)
	c := SystemCall{Number: call, Args: [6]uintptr{2: uintptr(len(answer))}}
	c.SetPointer(0, unsafe.Pointer(unsafe.StringData(text+"\x00")))
	c.SetPointer(1, unsafe.Pointer(&answer[0]))
	length, _ := ask(&c)
	return answer[:length]
}

// addresses has the answer for each name, which never changes.
var addresses map[string][]byte

func lookup(name string) (ip [4]byte, found bool) {
	locked(func() {
		if addresses[name] == nil {
			addresses[name] = askWithText(CallLookup, name)
		}
		found = copy(ip[:], addresses[name]) > 0
	})
	return ip, found
}

func nameOf(ip string) (name string) {
	locked(func() { name = string(askWithText(CallNameOf, ip)) })
	return name
}

func recovered(value any) {
	text, _ := value.(string)
	if err, ok := value.(error); ok {
		text = err.Error()
	}
	locked(func() { askWithText(CallRecovered, text) })
}

// Borrow returns a real descriptor for one that the host holds.
func Borrow(fd uintptr) (own, errno uintptr) { return askWithNumber(CallBorrow, fd) }
