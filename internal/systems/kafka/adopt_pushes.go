package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file implements the fault late-push for a Kafka in the user's containers (the type adopted).
// A push is the UpdateMetadata request with which a ZooKeeper-based controller sends metadata to a
// broker. The fault holds one push back, so that later pushes overtake it. That is impossible if
// TLS hides the requests, so this file also reads a listener's protocol from a broker's settings.

// responsePattern matches everything that a KRaft controller sends from the port of its address.
// Such a controller pushes nothing. Brokers fetch its log, so its responses take the place of
// pushes.
func responsePattern(address string) systems.Pattern {
	_, number, _ := net.SplitHostPort(address)
	port, _ := strconv.Atoi(number)
	return systems.Pattern{FromPort: port}
}

// encryptsPushes reports whether a controller with ZooKeeper reaches a broker with these settings
// over TLS.
func encryptsPushes(config map[string]string) bool {
	listener := cmp.Or(config["control.plane.listener.name"], config["inter.broker.listener.name"], config["security.inter.broker.protocol"])
	return usesTLS(listenerSecurity(listener, config))
}

// controllerSecurity returns the security protocol, such as SSL, with which a KRaft node with these
// settings reaches the controllers.
func controllerSecurity(config map[string]string) string {
	listener, _, _ := strings.Cut(config["controller.listener.names"], ",")
	return listenerSecurity(strings.TrimSpace(listener), config)
}

func usesTLS(security string) bool { return security == "SSL" || security == "SASL_SSL" }

// listenerSecurity returns the security protocol of a listener, in upper case.
func listenerSecurity(listener string, config map[string]string) string {
	// A listener that is not in the map is named after its protocol.
	security := listener
	for entry := range strings.SplitSeq(config["listener.security.protocol.map"], ",") {
		name, value, _ := strings.Cut(entry, ":")
		if strings.EqualFold(strings.TrimSpace(name), listener) {
			security = strings.TrimSpace(value)
		}
	}
	return strings.ToUpper(security)
}

// errPushesEncrypted is returned by HoldPush if the controller reaches the brokers over TLS.
var errPushesEncrypted = errors.New("late-push is not possible: the brokers use TLS between them, which hides the controller's pushes")

// Pushed implements systems.ClusterAbilities.Pushed. It lists the brokers to which a push can be delayed: all of
// them, or none if the links cannot hold a message back or pushes cannot be recognised.
func (a *adopted) Pushed() []string {
	if systems.LinkAbilitiesOf(a.Links()).HoldMessage == nil || len(a.controllers) == 0 || a.pushesUseTLS {
		return nil
	}
	return a.Adopted.Nodes()
}

// HoldPush implements systems.ClusterAbilities.HoldPush. It delays the next push to the broker to by d. A d of 0
// cancels that.
func (a *adopted) HoldPush(to string, d time.Duration) error {
	if a.pushesUseTLS {
		return errPushesEncrypted
	}
	if !slices.Contains(a.Pushed(), to) {
		return fmt.Errorf("updates to %q cannot be delayed: expected one of %q", to, a.Pushed())
	}
	return a.pushHolds.holdNextPush(a.Links(), a.controllers, to, d)
}

// PushHeld implements systems.ClusterAbilities.PushHeld. It reports whether the last HoldPush for a broker
// caught a push.
func (a *adopted) PushHeld(to string) bool { return a.pushHolds.hasHeldPush(to) }
