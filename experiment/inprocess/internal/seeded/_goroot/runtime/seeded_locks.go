package runtime

import "unsafe"

// seededLocks has the mutexes that goroutines of nodes hold or wait for, in the order of their calls. It is short,
// since most locks end within the turn in which they began.
var seededLocks []Lock

// seededMostLocks limits that list for a program that leaves mutexes locked on purpose.
const seededMostLocks = 1 << 14

// SeededAddressOf lets the methods of package sync name their receivers.
func SeededAddressOf[T any](mutex *T) uintptr { return uintptr(unsafe.Pointer(mutex)) }

// SeededLock is called at the beginning of each method that waits for a lock.
//
//go:noinline
func SeededLock(mutex uintptr) {
	if seededInNode() {
		caller := seededCallerOfCaller(getfp())
		seededMayPreempt(caller)
		seededAddLock(mutex, caller)
	}
}

// SeededGotLock is called by a method that has got a lock without waiting. It returns true.
//
//go:noinline
func SeededGotLock(mutex uintptr) bool {
	if seededInNode() {
		seededAddLock(mutex, seededCallerOfCaller(getfp()))
	}
	return true
}

func seededAddLock(mutex, caller uintptr) {
	if len(seededLocks) == seededMostLocks {
		seededLocks = seededLocks[seededMostLocks/2:]
	}
	self := getg()
	self.seeded.locks++
	seededLocks = append(seededLocks, Lock{Mutex: mutex, Caller: caller, Goroutine: self.goid})
}

// SeededUnlock removes the caller's entry. If it unlocks for another goroutine, it removes the oldest one.
func SeededUnlock(mutex uintptr) {
	if !seededInNode() {
		return
	}
	self := getg()
	self.seeded.locks = max(0, self.seeded.locks-1)
	found := -1
	for i := len(seededLocks) - 1; i >= 0 && (found < 0 || seededLocks[found].Goroutine != self.goid); i-- {
		if seededLocks[i].Mutex == mutex {
			found = i
		}
	}
	if found < 0 {
		return
	}
	for i := found + 1; i < len(seededLocks); i++ { // the race detector would watch a call of copy
		seededLocks[i-1] = seededLocks[i]
	}
	seededLocks = seededLocks[:len(seededLocks)-1]
}
