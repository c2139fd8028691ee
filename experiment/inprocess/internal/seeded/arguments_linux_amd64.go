package seeded

import "unsafe"

// This file copies what the arguments of a system call point to, since a host cannot see the memory of its guest.

// A Signature says what the arguments of a system call are.
type Signature struct {
	Parameters [6]Parameter
	// IsHarmless is set for a call that a guest makes for real.
	IsHarmless bool
}

// A Parameter describes one argument. The zero value is a number.
type Parameter struct {
	Shape Shape
	// Flow is the direction in which the data is copied. Size is the size of the value, or of one element.
	Flow Flow
	Size uint16
}

// Shape says what an argument is, or what it points to.
type Shape uint8

// The shapes. The length of an Array, a Vector or of Messages is the next argument.
const (
	Number Shape = iota
	Descriptor
	// Text ends with a zero.
	Text
	Value
	Array
	// Sized is a buffer whose length the next argument points to.
	Sized
	// Vector is of struct iovec, Message is a struct msghdr, and Messages are of struct mmsghdr.
	Vector
	Message
	Messages
	// OfCommand is the last argument of fcntl or ioctl.
	OfCommand
)

// Flow says in which direction data goes.
type Flow uint8

// The directions. Of data that goes Out, the result of the call says how much does.
const (
	In Flow = iota
	Out
	InAndOut
)

// Size returns how much memory Pack needs.
func (s *Signature) Size(c *SystemCall) uintptr {
	var m argumentCopier
	m.copyArguments(s, c)
	return m.used
}

// Pack copies the data of a call to memory that the host sees at an address. It returns the arguments for the host.
func (s *Signature) Pack(c *SystemCall, memory unsafe.Pointer, address uintptr) [6]uintptr {
	return (&argumentCopier{phase: packing, memory: memory, address: address}).copyArguments(s, c)
}

// Unpack copies the results back, after the call has succeeded.
func (s *Signature) Unpack(c *SystemCall, memory unsafe.Pointer, result uintptr) {
	(&argumentCopier{phase: unpacking, memory: memory, left: result}).copyArguments(s, c)
}

// argumentCopier goes through the arguments once in each phase. So each part has the same place each time.
type argumentCopier struct {
	phase         copyPhase
	memory        unsafe.Pointer
	address, used uintptr
	// left is how many more elements have come Out.
	left uintptr
}

type copyPhase uint8

const (
	measuring copyPhase = iota
	packing
	unpacking
)

func (m *argumentCopier) copyArguments(s *Signature, c *SystemCall) [6]uintptr {
	args := c.Args
	for i, p := range s.Parameters {
		if p.Shape == OfCommand {
			p = parameterOfCommand(c.Args[i-1])
		}
		if p.Shape != Number && p.Shape != Descriptor && c.Pointer(i) != nil {
			args[i] = m.address + m.used
			m.copyArgument(p, c, i)
		}
	}
	return args
}

// parameterOfCommand describes the pointer argument of an fcntl or ioctl command, for the commands that
// our kernel supports.
func parameterOfCommand(command uintptr) Parameter {
	value := func(size uint16) Parameter { return Parameter{Value, InAndOut, size} }
	switch command {
	case 5, 6, 7, 36, 37, 38: // F_GETLK, F_SETLK, F_SETLKW, and the same with F_OFD
		return value(32)
	case 0x5401: // TCGETS
		return value(36)
	case 0x802c542a: // TCGETS2
		return value(44)
	case 0x5413: // TIOCGWINSZ
		return value(8)
	case 0x5411, 0x541b: // SIOCOUTQ, SIOCINQ
		return value(4)
	}
	return Parameter{}
}

func (m *argumentCopier) copyArgument(p Parameter, c *SystemCall, i int) {
	own := c.Pointer(i)
	count := uintptr(uint32(c.Args[min(i+1, len(c.Args)-1)]))
	switch p.Shape {
	case Text:
		m.copyArray(own, lengthOfText(own)+1, 1, In)
	case Value:
		m.copyArray(own, 1, uintptr(p.Size), p.Flow)
	case Array:
		m.copyArray(own, count, uintptr(p.Size), p.Flow)
	case Sized:
		if size := (*uint32)(c.Pointer(i + 1)); size != nil {
			m.copyArray(own, uintptr(*size), 1, InAndOut)
		}
	case Vector:
		m.copyVector(own, count, p.Flow)
	case Message:
		m.copyMessage((*header[unsafe.Pointer])(own), &reserveStructs[header[uintptr]](m, 1)[0], p.Flow)
	case Messages:
		m.copyMessages(unsafe.Slice((*batchEntry[unsafe.Pointer])(own), count), p.Flow)
	}
}

func lengthOfText(text unsafe.Pointer) (n uintptr) {
	for *(*byte)(unsafe.Add(text, n)) != 0 {
		n++
	}
	return n
}

// copyArray copies an array, and returns the address of the copy.
func (m *argumentCopier) copyArray(own unsafe.Pointer, count, size uintptr, flow Flow) uintptr {
	if own == nil {
		return 0
	}
	at := m.used
	m.used += alignTo8(count * size)
	if flow == Out {
		count = min(count, m.left)
		m.left -= count
	}
	bytesAt := func(p unsafe.Pointer) []byte { return unsafe.Slice((*byte)(p), count*size) }
	switch {
	case m.phase == packing:
		copy(bytesAt(unsafe.Add(m.memory, at)), bytesAt(own))
	case m.phase == unpacking && flow != In:
		copy(bytesAt(own), bytesAt(unsafe.Add(m.memory, at)))
	}
	return m.address + at
}

// reserveStructs returns room for structs that hold addresses.
func reserveStructs[T iovec[uintptr] | header[uintptr] | batchEntry[uintptr]](m *argumentCopier, count uintptr) []T {
	var one T
	at := m.used
	m.used += count * unsafe.Sizeof(one)
	if m.phase == measuring {
		return make([]T, count)
	}
	return unsafe.Slice((*T)(unsafe.Add(m.memory, at)), count)
}

// These structs of C hold the caller's pointers, or the host's addresses.
type (
	iovec[P unsafe.Pointer | uintptr] struct {
		base   P
		length uintptr
	}
	header[P unsafe.Pointer | uintptr] struct {
		name            P
		nameLength      uint32
		vector, control iovec[P]
		flags           int32
	}
	batchEntry[P unsafe.Pointer | uintptr] struct {
		header header[P]
		length uint32
	}
)

func (m *argumentCopier) copyVector(own unsafe.Pointer, count uintptr, flow Flow) (address uintptr) {
	address = m.address + m.used
	copies := reserveStructs[iovec[uintptr]](m, count)
	for i, part := range unsafe.Slice((*iovec[unsafe.Pointer])(own), count) {
		copies[i] = iovec[uintptr]{m.copyArray(part.base, part.length, 1, flow), part.length}
	}
	return address
}

func (m *argumentCopier) copyMessage(own *header[unsafe.Pointer], copied *header[uintptr], flow Flow) {
	ofRest := In
	if flow == Out {
		ofRest = InAndOut
	}
	h := header[uintptr]{nameLength: own.nameLength, flags: own.flags}
	h.name = m.copyArray(own.name, uintptr(own.nameLength), 1, ofRest)
	h.vector = iovec[uintptr]{m.copyVector(own.vector.base, own.vector.length, flow), own.vector.length}
	h.control = iovec[uintptr]{m.copyArray(own.control.base, own.control.length, 1, ofRest), own.control.length}
	if m.phase == unpacking && flow == Out {
		own.nameLength = copied.nameLength
		own.control.length = copied.control.length
		own.flags = copied.flags
	}
	*copied = h
}

func (m *argumentCopier) copyMessages(own []batchEntry[unsafe.Pointer], flow Flow) {
	copies := reserveStructs[batchEntry[uintptr]](m, uintptr(len(own)))
	if m.phase == unpacking {
		own = own[:m.left]
	}
	for i := range own {
		if m.phase == unpacking {
			own[i].length = copies[i].length
			m.left = uintptr(own[i].length)
		}
		m.copyMessage(&own[i].header, &copies[i].header, flow)
	}
}
