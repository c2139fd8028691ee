package signal

import (
	"os"
	"runtime"
	"slices"
	"syscall"
)

// A seededHandler takes one signal of a node. Without a channel, it ignores the signal.
type seededHandler struct {
	process runtime.Process
	signal  os.Signal
	channel chan<- os.Signal
}

// The lock of handlers guards seededHandlers too.
var seededHandlers []seededHandler

func init() { runtime.SeededHooks.Signal = seededDeliver }

func seededNotify(c chan<- os.Signal, signals []os.Signal) {
	handlers.Lock()
	defer handlers.Unlock()
	for number := range numSig {
		h := seededHandler{runtime.SeededProcess(), syscall.Signal(number), c}
		if h.isAmong(signals) && !slices.Contains(seededHandlers, h) {
			seededHandlers = append(seededHandlers, h)
		}
	}
}

func (h seededHandler) isAmong(signals []os.Signal) bool {
	return len(signals) == 0 || slices.Contains(signals, h.signal)
}

// seededCancel removes the caller's handlers of some signals, for one channel or with nil for all.
func seededCancel(c chan<- os.Signal, signals []os.Signal) {
	handlers.Lock()
	defer handlers.Unlock()
	seededHandlers = slices.DeleteFunc(seededHandlers, func(h seededHandler) bool {
		return h.process == runtime.SeededProcess() && h.isAmong(signals) && (c == nil || h.channel == c)
	})
}

func seededDeliver(p runtime.Process, number int) (handled bool) {
	handlers.Lock()
	defer handlers.Unlock()
	for _, h := range seededHandlers {
		if h.process == p && h.signal == syscall.Signal(number) {
			handled = true
			select {
			case h.channel <- h.signal:
			default:
			}
		}
	}
	return handled
}
