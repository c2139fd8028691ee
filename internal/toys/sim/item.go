package sim

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// item is something that will happen. Items of messages are reused. Those of timers and
// timeouts are not, since other parts keep pointers to them.
type item struct {
	kind   kind
	state  state
	pooled bool
	// host is where it happens, or nil. If host.life is no longer boot, the node has
	// crashed since, and nothing happens.
	host *host
	boot uint32
	// run is what happens. Requests and answers do not use it.
	run func()

	// Messages only.
	from    *host
	message node.Message
	id      uint64
	call    *call // nil if the sender expects no answer
	conn    *conn
	store   *storeConn     // of messages to and from the store
	number  int            // position among the messages in the same direction of that connection
	err     error          // of an answer
	last    *time.Duration // of a message that is held back: when the one before it arrives

	// local is the time on the host's clock at which a timer fires.
	local time.Duration

	next *item // in the list of free items
}

type kind uint8

const (
	worldEvent  kind = iota // of the world itself
	callback                // something inside a host's process: disk, store, timeout
	timer                   // an Env.After
	timeout                 // a call has waited too long
	request                 // a message to a machine
	answer                  // the answer to a call
	storeLetter             // a message to a server of the store
	storeReply              // a message from there
)

type state uint8

const (
	idle      state = iota
	scheduled       // on the agenda
	queued          // waiting for a host that is paused or busy
	cancelled
)

// Stop makes an item of kind timer a node.Timer.
func (it *item) Stop() {
	if it.state == scheduled {
		it.host.world.agenda.cancel(it)
		return
	}
	it.state = cancelled
}
