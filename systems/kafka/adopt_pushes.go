package kafka

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// updateMetadata marks the request with which a controller pushes metadata: its key follows its length.
var updateMetadata = systems.Pattern{Offset: 4, Bytes: []byte{0, keyUpdateMetadata}}

// answersAt marks what a controller of KRaft sends from its address. It pushes nothing: brokers fetch
// its log, and these answers take the place of pushes.
func answersAt(address string) systems.Pattern {
	_, number, _ := net.SplitHostPort(address)
	port, _ := strconv.Atoi(number)
	return systems.Pattern{FromPort: port}
}

// heldPushes are the latest calls of HoldMessage, by the broker that they are for.
type heldPushes struct {
	mu      sync.Mutex
	counts  map[string][]func() int
	cancels map[string][]func()
}

// Pushed lists the brokers, if their links can hold back a message.
func (a *adopted) Pushed() []string {
	if _, ok := a.Links().(systems.Intercepting); !ok || len(a.controllers) == 0 {
		return nil
	}
	return a.Adopted.Nodes()
}

// HoldPush implements systems.Pushing for whichever node is the controller by then. The controller's end
// of the connection is reset, so it goes on at once, and not after controller.socket.timeout.ms.
func (a *adopted) HoldPush(to string, d time.Duration) error {
	links, ok := a.Links().(systems.Intercepting)
	if !ok || !slices.Contains(a.Pushed(), to) {
		return fmt.Errorf("updates to %q cannot be delayed: expected one of %q", to, a.Pushed())
	}
	p := &a.pushes
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.counts == nil {
		p.counts = map[string][]func() int{}
		p.cancels = map[string][]func(){}
	}
	for _, cancel := range p.cancels[to] {
		cancel()
	}
	if d == 0 {
		return nil
	}
	delete(p.counts, to)
	delete(p.cancels, to)
	for from, pattern := range a.controllers {
		if from == to {
			continue
		}
		held, cancel, err := links.HoldMessage(from, to, pattern, d)
		if err != nil {
			return err
		}
		p.counts[to] = append(p.counts[to], held)
		p.cancels[to] = append(p.cancels[to], cancel)
	}
	return nil
}

// PushHeld implements systems.PushCounting.
func (a *adopted) PushHeld(to string) bool {
	a.pushes.mu.Lock()
	defer a.pushes.mu.Unlock()
	return slices.ContainsFunc(a.pushes.counts[to], func(held func() int) bool { return held() > 0 })
}
