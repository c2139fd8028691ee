package kafka

import (
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file holds back a push on the network links between containers, for the fault late-push. A
// push is the UpdateMetadata request with which a ZooKeeper-based controller sends metadata to a
// broker.

// updateMetadataPattern matches an UpdateMetadata request by its API key, which follows the four
// bytes of the request's length.
var updateMetadataPattern = systems.Pattern{Offset: 4, Bytes: []byte{0, keyUpdateMetadata}}

// pushHolds tracks the holds that are set on links. A hold keeps back a matching message, and
// resets the controller's end of the connection. So the controller reconnects and goes on at once,
// and not only after controller.socket.timeout.ms.
type pushHolds struct {
	mu sync.Mutex
	// byBroker has the holds of the latest holdNextPush for each receiving broker.
	byBroker map[string][]linkHold
}

// linkHold is a hold on one link, as returned by systems.LinkAbilities.HoldMessage. held returns how
// many messages it has caught.
type linkHold struct {
	held   func() int
	cancel func()
}

// holdNextPush delays the next push to the broker to by d, and cancels any earlier holds for that
// broker. A d of 0 only cancels. The controller may change before the push is sent, so it sets a
// hold on the link from every node in controllers, which maps each possible controller to the
// pattern of its pushes.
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

// hasHeldPush reports whether the latest holds for a broker have caught a push.
func (t *pushHolds) hasHeldPush(to string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.byBroker[to], func(one linkHold) bool { return one.held() > 0 })
}
