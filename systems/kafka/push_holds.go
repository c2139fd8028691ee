package kafka

import (
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// updateMetadataPattern marks the request with which a controller pushes metadata: its key follows its length.
var updateMetadataPattern = systems.Pattern{Offset: 4, Bytes: []byte{0, keyUpdateMetadata}}

// pushHolds hold back pushes between containers, whose links carry packets. The controller's end of the
// connection is then reset. So it goes on at once, and not after controller.socket.timeout.ms.
type pushHolds struct {
	mu       sync.Mutex
	byBroker map[string][]linkHold // by the broker that they are for
}

// linkHold is a call of systems.Intercepting.HoldMessage.
type linkHold struct {
	held   func() int
	cancel func()
}

// holdNextPush is like systems.Pushing.HoldPush. It covers every node that can be the controller by then, and
// controllers has the pattern of each one's pushes.
func (t *pushHolds) holdNextPush(links systems.Links, controllers map[string]systems.Pattern, to string, d time.Duration) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, earlier := range t.byBroker[to] {
		earlier.cancel()
	}
	delete(t.byBroker, to)
	for from, pattern := range controllers {
		if from == to || d == 0 {
			continue
		}
		held, cancel, err := systems.LinkAbilitiesOf(links).HoldMessage(from, to, pattern, d)
		if err != nil {
			return err
		}
		if t.byBroker == nil {
			t.byBroker = map[string][]linkHold{}
		}
		t.byBroker[to] = append(t.byBroker[to], linkHold{held, cancel})
	}
	return nil
}

// hasHeldPush reports whether a push to a broker was caught.
func (t *pushHolds) hasHeldPush(to string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.byBroker[to], func(one linkHold) bool { return one.held() > 0 })
}
