package ssh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/nodeclock"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

// requestTimeout limits a request to a helper that waits for no server.
const requestTimeout = 30 * time.Second

// Hosts are some hosts with their helpers. Several runs can use them, one at a time.
type Hosts struct {
	choice Choice
	asRoot bool
	all    []*host
}

type host struct {
	name, destination string
	*connection       // nil until it is connected
}

// Connect starts a helper on each host, and changes nothing else. Faults need asRoot. The caller must call Close.
func Connect(ctx context.Context, choice Choice, asRoot bool) (*Hosts, error) {
	h := newHosts(choice, asRoot)
	if err := h.reconnect(ctx); err != nil {
		h.Close()
		return nil, err
	}
	return h, nil
}

func newHosts(choice Choice, asRoot bool) *Hosts {
	h := &Hosts{choice: choice, asRoot: asRoot}
	for i, name := range choice.Names() {
		h.all = append(h.all, &host{name: name, destination: choice.Destinations[i]})
	}
	return h
}

// reconnect connects to the hosts that have no helper. It logs in to one at a time, since ssh may ask questions.
func (h *Hosts) reconnect(ctx context.Context) (err error) {
	lacking := slices.DeleteFunc(slices.Clone(h.all), func(one *host) bool { return one.hasHelper() })
	for _, one := range lacking {
		if one.connection, err = logIn(ctx, one.destination, h.asRoot); err != nil {
			return fmt.Errorf("ssh %s: %w", one.destination, err)
		}
	}
	return onEach(lacking, func(one *host) error { return one.startHelper(ctx) })
}

func (h *host) hasHelper() bool { return h.connection != nil && h.Client != nil && !h.Ended() }

// onEach calls do for some hosts in parallel, and puts the name of each before its error.
func onEach(hosts []*host, do func(*host) error) error {
	return errors.Join(background.Map(hosts, func(h *host) error {
		if err := do(h); err != nil {
			return fmt.Errorf("%s: %w", h.name, err)
		}
		return nil
	})...)
}

// Close ends the helpers, and returns once their files are removed.
func (h *Hosts) Close() {
	background.Each(h.all, func(one *host) {
		if one.connection != nil {
			one.disconnect()
		}
	})
}

// claim makes sure that no other run injects faults into a host. The helper of a lost connection may still have to
// notice its end.
func (h *host) claim(ctx context.Context) error {
	for end := time.Now().Add(helper.Lease); !h.isClaimed; {
		h.isClaimed = h.Claim(ctx) == nil
		if !h.isClaimed && (time.Now().After(end) || !sleep.For(ctx, time.Second)) {
			return cmp.Or(context.Cause(ctx), errors.New("another run injects faults into it; wait until that has ended"))
		}
	}
	return nil
}

// hostView is what is known about a host before its role in a cluster is.
type hostView struct {
	helper.Host
	name string
	// clockOffset is how far its wall clock is ahead of ours.
	clockOffset time.Duration
}

// survey returns a view of each host, in their order.
func (h *Hosts) survey(ctx context.Context) ([]hostView, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	views := make([]hostView, len(h.all))
	err := onEach(h.all, func(one *host) (err error) {
		view := &views[slices.Index(h.all, one)]
		view.name = one.name
		if view.Host, err = one.Survey(ctx); err != nil {
			return err
		}
		view.clockOffset, err = nodeclock.WallOffset(ctx, one.ReadClock)
		return err
	})
	if err != nil {
		return nil, err
	}
	return withOwnAddresses(views)
}

// withOwnAddresses leaves out the addresses that several hosts have, such as that of Docker's bridge.
func withOwnAddresses(views []hostView) ([]hostView, error) {
	own := slices.Clone(views)
	for i, view := range views {
		var twin string
		own[i].Addresses = slices.DeleteFunc(slices.Clone(view.Addresses), func(address netip.Addr) bool {
			other := slices.IndexFunc(views, func(v hostView) bool { return v.name != view.name && slices.Contains(v.Addresses, address) })
			if other >= 0 {
				twin = views[other].name
			}
			return other >= 0
		})
		if len(own[i].Addresses) == 0 && twin != "" {
			return nil, fmt.Errorf("%s and %s have the same IP addresses, so they seem to be one machine; name it only once", view.name, twin)
		}
	}
	return own, nil
}

// resolve returns all addresses that a name has on the hosts. A host often has a loopback address for its own name.
func (h *Hosts) resolve(name string) []netip.Addr {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	return slices.Concat(background.Map(h.all, func(one *host) []netip.Addr {
		addresses, _ := one.Resolve(ctx, name) // another host may know it
		return addresses
	})...)
}
