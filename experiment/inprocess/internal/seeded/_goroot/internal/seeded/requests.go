package seeded

import (
	"math/bits"
	"unsafe"
)

// A slot is a part of the shared memory, for one request after another.
type slot struct {
	*Request
	// class is the logarithm of its size.
	class     int
	answered  chan struct{}
	goroutine uintptr
}

var (
	slots []*slot // by their IDs
	// freeSlots has them by class. postedSlots are free in the next turn.
	freeSlots   [64][]*slot
	postedSlots []*slot
	usedMemory  = sharedOffset(unsafe.Sizeof(mailbox{}))
)

func takeSlot(size uintptr) *slot {
	class := bits.Len(uint(unsafe.Sizeof(Request{}) + size))
	if free := freeSlots[class]; len(free) > 0 {
		freeSlots[class] = free[:len(free)-1]
		return free[len(free)-1]
	}
	s := &slot{Request: box.requestAt(usedMemory), class: class, answered: make(chan struct{}, 1)}
	usedMemory += 1 << class
	if usedMemory > sharedSize {
		panic("stalemate: the buffers of the program's system calls are too large")
	}
	s.ID = len(slots)
	slots = append(slots, s)
	return s
}

func (s *slot) free() { freeSlots[s.class] = append(freeSlots[s.class], s) }

func (s *slot) memory() unsafe.Pointer {
	return unsafe.Add(unsafe.Pointer(s.Request), unsafe.Sizeof(Request{}))
}

var unknownCall Signature

func signatureOf(c *SystemCall) *Signature {
	if c.Number >= callCount {
		return &unknownCall
	}
	return &box.signatures[c.Number]
}

func send(c *SystemCall, posted bool) *slot {
	signature := signatureOf(c)
	s := takeSlot(signature.Size(c))
	s.Number = c.Number
	s.Args = signature.Pack(c, s.memory(), uintptr(s.memory())-uintptr(unsafe.Pointer(box))+box.hostAddress)
	s.Posted = posted
	box.push(&box.requests, s.Request)
	return s
}

// post sends a call whose result is known.
func post(c *SystemCall) { postedSlots = append(postedSlots, send(c, true)) }

// ask sends a call, and waits for its result. Other goroutines run meanwhile.
func ask(c *SystemCall) (result, errno uintptr) {
	s := send(c, false)
	defer s.free()
	s.goroutine = SeededHooks.goroutine()
	if takesTime := c.Number == CallPoll || c.Number == sysFsync || c.Number == sysFdatasync; !takesTime && !isHurried {
		isHurried = true
		hurry <- struct{}{}
	}
	mu.Unlock()
	<-s.answered
	mu.Lock()
	if s.Errno == 0 {
		signatureOf(c).Unpack(c, s.memory(), s.Result)
	}
	return s.Result, s.Errno
}

func takeAnswers() {
	isHurried = false
	for _, s := range postedSlots {
		s.free()
	}
	postedSlots = postedSlots[:0]
	for r := box.pop(&box.answers); r != nil; r = box.pop(&box.answers) {
		slots[r.ID].answered <- struct{}{}
	}
}
