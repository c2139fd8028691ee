package isolation

import "math"

// Stop returns the reason why a check has to stop, or "" while it may continue. held is
// how many bytes the check uses in addition to the history.
type Stop func(held int64) string

// bounds ends a check that is cancelled or needs too much memory. Memory is computed from
// what is requested, not measured, and every search that may be long also has a limit of
// steps, so that the same history gets the same answer on every machine.
type bounds struct {
	// finalLast makes the orders of writes that are tried end with what the final reads returned.
	finalLast bool
	leave     Apart // what the check leaves out
	stop      Stop
	held      int64
	looks     uint32
	reason    string // why the check was ended, once it was
}

// ended is the panic value that unwinds a check to within.
type ended struct{}

// within runs a part of a check. It may end at any call of look, so an answer counts only
// once it is completely recorded.
func (b *bounds) within(do func()) {
	defer func(before int64) {
		if r := recover(); r != nil && r != (ended{}) {
			panic(r)
		}
		b.held = before
	}(b.held)
	b.need(0)
	do()
}

// need ends the check if it may not use this many more bytes.
func (b *bounds) need(bytes int64) {
	if b.reason == "" && b.stop != nil {
		b.reason = b.stop(b.held + bytes)
	}
	if b.reason != "" {
		panic(ended{})
	}
}

// hold is like need, for bytes that are kept until within ends.
func (b *bounds) hold(bytes int64) {
	b.need(bytes)
	b.held += bytes
}

// look is called regularly by everything whose cost grows with the history.
func (b *bounds) look() {
	if b.looks++; b.looks%(1<<14) == 0 {
		b.need(0)
	}
}

// unbounded is a number of steps that no search takes.
const unbounded = math.MaxInt
