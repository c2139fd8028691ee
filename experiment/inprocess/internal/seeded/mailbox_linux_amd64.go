package seeded

import "unsafe"

// A guest and its host share some memory, and only one of them runs at a time. Each wakes the other by a byte in
// a pipe, which also tells it when the other has ended.
//
// The host gives an order, which is usually to take a turn. The guest then runs until all its
// goroutines wait. A goroutine that makes a system call writes a [Request], and waits too. The host
// answers the requests in a later turn.
//
// A turn costs about as much as handling a small message. So the host also sends a [Forecast] for each descriptor that
// has changed. With the forecasts, a guest can read a message and write its answer within one turn.

// The real descriptors of a guest. 3 is the directory that its host has there too.
const (
	memoryFile = 4 + iota
	ordersFile
	doneFile
	// lifelineFile is a pipe whose end makes Linux kill the guest and its children.
	lifelineFile
)

// FirstHostFile is the least descriptor of a file that the host holds for a guest. Lower ones are the guest's own,
// such as the files that C code opens. It is below 1024, so that select works.
const FirstHostFile = 512

// sharedSize is the size of the shared memory, of which only the used pages exist.
const sharedSize = 16 << 30

// sharedOffset is a place in the shared memory, which each process has at another address. 0 stands for none.
type sharedOffset uintptr

// mailbox begins the shared memory. The rest holds requests.
type mailbox struct {
	order guestOrder
	// instant is set by both. The next three are set by the host, and nextTimer by the guest.
	instant      clockState
	clock        Clock
	preemption   Preemption
	historyBegan int64
	nextTimer    int64
	// isBusy is set if the guest has ended its turn early, and needs another at the same instant.
	isBusy bool

	requests, answers requestQueue
	// question has the arguments and the result of an order other than takeTurn.
	question Request
	// length is how much of data is used. In a turn that has forecasts, and otherwise a text.
	length uintptr

	// guestAddress is where the guest has mapped the mailbox.
	guestAddress uintptr

	// The host sets these before the start.
	hostAddress uintptr
	debugging   Debugging
	signatures  Signatures

	data [256 << 20]byte
}

type guestOrder uintptr

const (
	takeTurn guestOrder = iota
	deliverSignal
	makeCall
	describeCaller
	listStacks
	listLocks
)

// A Request is a system call of a guest. The data of its arguments follows it, and Args has the host's addresses of that.
type Request struct {
	Number        uintptr
	Args          [6]uintptr
	Result, Errno uintptr
	// Posted is set if the guest knew the result from a forecast. It then waits for no answer.
	Posted bool
	next   sharedOffset
	// ID is the guest's number for it.
	ID int
}

// These numbers follow the numbers of the system calls, and mostly stand for the other methods of a [Kernel].
const (
	CallPoll = 512 + iota
	CallLookup
	CallNameOf
	CallNotice
	CallRecovered
	// CallBorrow gives the guest a real descriptor for one of the host.
	CallBorrow
	callCount
)

// Signatures has the signature of each call, by its number.
type Signatures [callCount]Signature

// requestQueue is a list of requests. It is whole at any time, so what a guest has posted counts even if it then dies.
type requestQueue struct{ first, last sharedOffset }

func (m *mailbox) requestAt(o sharedOffset) *Request {
	return (*Request)(unsafe.Add(unsafe.Pointer(m), o))
}

func (m *mailbox) push(q *requestQueue, r *Request) {
	o := sharedOffset(uintptr(unsafe.Pointer(r)) - uintptr(unsafe.Pointer(m)))
	r.next = 0
	if q.first == 0 {
		q.first = o
	} else {
		m.requestAt(q.last).next = o
	}
	q.last = o
}

// pop returns nil if the queue is empty.
func (m *mailbox) pop(q *requestQueue) *Request {
	if q.first == 0 {
		return nil
	}
	r := m.requestAt(q.first)
	q.first = r.next
	return r
}

func (m *mailbox) text() string        { return string(m.data[:m.length]) }
func (m *mailbox) setText(text string) { m.length = uintptr(copy(m.data[:], text)) }

// A Forecast says what the next calls on a descriptor would return. It holds until the guest makes any other call on
// the descriptor, or until the next forecast. The zero value promises nothing.
type Forecast struct {
	Descriptor uintptr
	// Room is how many bytes can be written without a wait or an error.
	Room uintptr
	// Unread is how many bytes can be read. They follow the forecast.
	Unread uintptr
	// ThenWaits is set if a further read returns EAGAIN, and NoConnection if accept does.
	ThenWaits, NoConnection bool
	// IsStream is set for a TCP socket, and IsFile for a regular file or a directory.
	IsStream, IsFile bool
}

// forecastAt returns the forecast at a place in data, and the room for its input.
func (m *mailbox) forecastAt(at uintptr) (*Forecast, []byte) {
	return (*Forecast)(unsafe.Pointer(&m.data[at])), m.data[at+unsafe.Sizeof(Forecast{}):]
}

func (f *Forecast) size() uintptr { return unsafe.Sizeof(*f) + alignTo8(f.Unread) }

func alignTo8(size uintptr) uintptr { return (size + 7) &^ 7 }
