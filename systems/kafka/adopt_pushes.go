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

	"github.com/stalemate-io/stalemate/systems"
)

// responsePattern marks what a controller of KRaft sends from its address. It pushes nothing: brokers fetch
// its log, and these answers take the place of pushes.
func responsePattern(address string) systems.Pattern {
	_, number, _ := net.SplitHostPort(address)
	port, _ := strconv.Atoi(number)
	return systems.Pattern{FromPort: port}
}

// encryptsPushes reports whether a controller with ZooKeeper reaches a broker with these settings over TLS.
func encryptsPushes(config map[string]string) bool {
	listener := cmp.Or(config["control.plane.listener.name"], config["inter.broker.listener.name"], config["security.inter.broker.protocol"])
	return usesTLS(listenerSecurity(listener, config))
}

// controllerSecurity returns the protocol with which a node of KRaft with these settings reaches the controllers.
func controllerSecurity(config map[string]string) string {
	listener, _, _ := strings.Cut(config["controller.listener.names"], ",")
	return listenerSecurity(strings.TrimSpace(listener), config)
}

func usesTLS(security string) bool { return security == "SSL" || security == "SASL_SSL" }

// listenerSecurity returns the protocol of a listener.
func listenerSecurity(listener string, config map[string]string) string {
	security := listener // a listener that the map lacks has the name of its protocol
	for entry := range strings.SplitSeq(config["listener.security.protocol.map"], ",") {
		name, value, _ := strings.Cut(entry, ":")
		if strings.EqualFold(strings.TrimSpace(name), listener) {
			security = strings.TrimSpace(value)
		}
	}
	return strings.ToUpper(security)
}

// errPushesEncrypted is why no push of such a controller can be held back.
var errPushesEncrypted = errors.New("late-push is not possible: the brokers use TLS between them, which hides the controller's pushes")

// Pushed lists the brokers, if their links can hold back a message.
func (a *adopted) Pushed() []string {
	if systems.LinkAbilitiesOf(a.Links()).HoldMessage == nil || len(a.controllers) == 0 || a.pushesUseTLS {
		return nil
	}
	return a.Adopted.Nodes()
}

// HoldPush implements systems.Pushing.
func (a *adopted) HoldPush(to string, d time.Duration) error {
	if a.pushesUseTLS {
		return errPushesEncrypted
	}
	if !slices.Contains(a.Pushed(), to) {
		return fmt.Errorf("updates to %q cannot be delayed: expected one of %q", to, a.Pushed())
	}
	return a.pushHolds.holdNextPush(a.Links(), a.controllers, to, d)
}

// PushHeld implements systems.PushCounting.
func (a *adopted) PushHeld(to string) bool { return a.pushHolds.hasHeldPush(to) }
