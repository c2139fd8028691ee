package kafka

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// answersAt marks what a controller of KRaft sends from its address. It pushes nothing: brokers fetch
// its log, and these answers take the place of pushes.
func answersAt(address string) systems.Pattern {
	_, number, _ := net.SplitHostPort(address)
	port, _ := strconv.Atoi(number)
	return systems.Pattern{FromPort: port}
}

// Pushed lists the brokers, if their links can hold back a message.
func (a *adopted) Pushed() []string {
	if _, ok := a.Links().(systems.Intercepting); !ok || len(a.controllers) == 0 {
		return nil
	}
	return a.Adopted.Nodes()
}

// HoldPush implements systems.Pushing.
func (a *adopted) HoldPush(to string, d time.Duration) error {
	if !slices.Contains(a.Pushed(), to) {
		return fmt.Errorf("updates to %q cannot be delayed: expected one of %q", to, a.Pushed())
	}
	return a.pushes.set(a.Links().(systems.Intercepting), a.controllers, to, d)
}

// PushHeld implements systems.PushCounting.
func (a *adopted) PushHeld(to string) bool { return a.pushes.held(to) }
