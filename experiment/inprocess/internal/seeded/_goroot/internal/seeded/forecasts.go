package seeded

import "unsafe"

// descriptor is what a guest knows of one that its host holds.
type descriptor struct {
	Forecast
	// input ends with the bytes that are unread.
	input []byte
	// These repeat what the host has been told by CallPoll. A deadline is 0 if there is none.
	readDeadline, writeDeadline int64
	unblocked                   bool
}

var descriptors map[uintptr]*descriptor

func descriptorOf(fd uintptr) *descriptor {
	d := descriptors[fd]
	if d == nil {
		d = new(descriptor)
		descriptors[fd] = d
	}
	return d
}

func takeForecasts() {
	for at := uintptr(0); at < box.length; {
		f, input := box.forecastAt(at)
		d := descriptorOf(f.Descriptor)
		d.Forecast = *f
		d.input = append(d.input[:0], input[:f.Unread]...)
		at += f.size()
	}
}

const failed = ^uintptr(0)

// foresee answers a call whose first argument is the descriptor, if the forecast has its result.
func (d *descriptor) foresee(c *SystemCall) (result, errno uintptr, known bool) {
	switch {
	case c.Number == sysRead && c.Args[2] > 0:
		return d.read(c)
	case c.Number == sysWrite, c.Number == sysWritev, c.Number == sysPwrite && d.IsFile && int(c.Args[3]) >= 0:
		return d.write(c)
	case c.Number == sysAccept4:
		return failed, errAgain, d.NoConnection
	case c.Number == sysClose && d.IsStream, c.Number == sysSetsockopt && d.IsStream && isUsualOption(c):
		post(c)
		return 0, 0, true
	}
	return 0, 0, false
}

func (d *descriptor) read(c *SystemCall) (result, errno uintptr, known bool) {
	if d.Unread == 0 {
		return failed, errAgain, d.ThenWaits
	}
	n := uintptr(copy(unsafe.Slice((*byte)(c.Pointer(1)), c.Args[2]), d.input[uintptr(len(d.input))-d.Unread:]))
	d.Unread -= n
	c.Args[2] = n
	post(c)
	return n, 0, true
}

func (d *descriptor) write(c *SystemCall) (result, errno uintptr, known bool) {
	size := c.Args[2]
	if c.Number == sysWritev {
		size = 0
		for _, part := range unsafe.Slice((*iovec[unsafe.Pointer])(c.Pointer(1)), c.Args[2]) {
			size += part.length
		}
	}
	if size == 0 || size > d.Room {
		return 0, 0, false
	}
	d.Room -= size
	post(c)
	return size, 0, true
}

// isUsualOption reports whether a call sets one of the five options that package net gives each connection, to a
// value that all of them allow.
func isUsualOption(c *SystemCall) bool {
	const socket, keepAlive, tcp, noDelay, keepIdle, keepInterval, keepCount = 1, 9, 6, 1, 4, 5, 6
	switch [2]uintptr(c.Args[1:3]) {
	case [2]uintptr{socket, keepAlive}, [2]uintptr{tcp, noDelay}, [2]uintptr{tcp, keepIdle}, [2]uintptr{tcp, keepInterval}, [2]uintptr{tcp, keepCount}:
		value := (*int32)(c.Pointer(3))
		return value != nil && c.Args[4] == 4 && *value >= 1 && *value <= 127
	}
	return false
}

func trueTime() int64 {
	i := SeededHooks.instant()
	return max(i.now, i.lastReading)
}

func (d *descriptor) setDeadline(mode int, timeout int64) {
	var at int64
	if timeout != 0 {
		at = max(1, trueTime()+min(timeout, 1<<61))
	}
	if mode != 'w' {
		d.readDeadline = at
	}
	if mode != 'r' {
		d.writeDeadline = at
	}
}

func (d *descriptor) check(mode int) PollResult {
	deadline := d.readDeadline
	if mode == 'w' {
		deadline = d.writeDeadline
	}
	switch {
	case d.unblocked:
		return PollClosed
	case deadline != 0 && deadline <= trueTime():
		return PollTimedOut
	}
	return PollReady
}
