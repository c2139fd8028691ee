package kernel

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// These are the words with which the table of system calls tells a guest what to copy.
var (
	aNumber     = seeded.Parameter{}
	aFile       = seeded.Parameter{Shape: seeded.Descriptor}
	aText       = seeded.Parameter{Shape: seeded.Text}
	aTime       = inParam[unix.Timespec]()
	aSet        = outParam[unix.FdSet]()
	ofCommand   = seeded.Parameter{Shape: seeded.OfCommand}
	sizedOut    = seeded.Parameter{Shape: seeded.Sized}
	bytesIn     = pointerTo[byte](seeded.Array, seeded.In)
	bytesOut    = pointerTo[byte](seeded.Array, seeded.Out)
	eventsOut   = pointerTo[unix.EpollEvent](seeded.Array, seeded.Out)
	pollList    = pointerTo[unix.PollFd](seeded.Array, seeded.InAndOut)
	vectorIn    = seeded.Parameter{Shape: seeded.Vector}
	vectorOut   = seeded.Parameter{Shape: seeded.Vector, Flow: seeded.Out}
	messageIn   = seeded.Parameter{Shape: seeded.Message}
	messageOut  = seeded.Parameter{Shape: seeded.Message, Flow: seeded.Out}
	messagesIn  = seeded.Parameter{Shape: seeded.Messages}
	messagesOut = seeded.Parameter{Shape: seeded.Messages, Flow: seeded.Out}
)

func inParam[T any]() seeded.Parameter  { return pointerTo[T](seeded.Value, seeded.In) }
func outParam[T any]() seeded.Parameter { return pointerTo[T](seeded.Value, seeded.InAndOut) }

func pointerTo[T any](shape seeded.Shape, flow seeded.Flow) seeded.Parameter {
	var value T
	return seeded.Parameter{Shape: shape, Flow: flow, Size: uint16(unsafe.Sizeof(value))}
}

// entryOf returns a row of the table, which is empty for an unknown number.
func entryOf(number uintptr, ofGuest bool) *syscallEntry {
	switch {
	case number < uintptr(len(systemCalls)):
		return &systemCalls[number]
	case ofGuest && number-seeded.CallPoll < uintptr(len(guestCalls)):
		return &guestCalls[number-seeded.CallPoll]
	}
	return new(syscallEntry)
}

func allSignatures() *seeded.Signatures {
	all := new(seeded.Signatures)
	for number := range all {
		all[number] = entryOf(uintptr(number), true).Signature
	}
	return all
}
