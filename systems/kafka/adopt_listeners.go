package kafka

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// A broker has several listeners, and each tells clients the addresses that all brokers advertise for
// it. This file finds a listener whose addresses lead to the containers.

// brokerAt returns the broker at an address. It has to be closed.
func brokerAt(access *Access, address string) *broker {
	const name = "broker"
	return &broker{newRequests(map[protocol.ID]string{name: address}, access, watcherName), name, connectTimeout}
}

// clusterMetadata asks a broker about the cluster, and about no topic.
func (b *broker) clusterMetadata(ctx context.Context) (*kmsg.MetadataResponse, error) {
	q := kmsg.NewPtrMetadataRequest()
	q.Version = metadataVersion
	q.Topics = []kmsg.MetadataRequestTopic{} // nil would mean all
	return q.RequestWith(ctx, b)
}

// listenerInfo is what a listener tells a client that it accepts.
type listenerInfo struct {
	advertised  map[int32]string  // by the ids of the brokers
	certificate *x509.Certificate // nil without TLS
}

// probeListener returns the greeting of the listener at an address, or why clients cannot use it.
func probeListener(ctx context.Context, access *Access, address string) (listenerInfo, error) {
	b := brokerAt(access, address)
	defer b.Close()
	supported, err := b.versions(ctx)
	if err != nil {
		return listenerInfo{}, access.explainBrokerFailure(ctx, address, err)
	}
	if isControllerListener(supported) {
		return listenerInfo{}, errControllerListener
	}
	if err := checkVersion(supported); err != nil {
		return listenerInfo{}, &systems.DeniedError{Err: fmt.Errorf("the broker %w", err), Advice: "use a newer image"}
	}
	r, err := b.clusterMetadata(ctx)
	if err != nil {
		return listenerInfo{}, access.explainBrokerFailure(ctx, address, err)
	}
	info := listenerInfo{advertised: map[int32]string{}}
	for _, other := range r.Brokers {
		info.advertised[other.NodeID] = net.JoinHostPort(other.Host, strconv.Itoa(int(other.Port)))
	}
	if secure, ok := b.lastUsed.Conn.(*tls.Conn); ok {
		info.certificate = secure.ConnectionState().PeerCertificates[0]
	}
	return info, nil
}

// checkServesClients returns nil if a broker's listener accepts the clients.
func (k *Existing) checkServesClients(ctx context.Context, address string) error {
	access, err := k.access()
	if err != nil {
		return err
	}
	info, err := probeListener(ctx, access.nameless(), address)
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.greetings == nil {
		k.greetings = map[string]listenerInfo{}
	}
	k.greetings[address] = info
	return nil
}

// takeListenerInfo returns the greeting that serves has just got at an address, or else a new one.
func (k *Existing) takeListenerInfo(ctx context.Context, access *Access, address string) (listenerInfo, error) {
	k.mu.Lock()
	info, known := k.greetings[address]
	delete(k.greetings, address)
	k.mu.Unlock()
	if known {
		return info, nil
	}
	return probeListener(ctx, access.nameless(), address)
}

// checkListenerUsable returns nil if a listener advertises exactly one address that leads back to its container, and
// clients can use that.
func (k *Existing) checkListenerUsable(ctx context.Context, site systems.Site, container, address string) error {
	access, err := k.access()
	if err != nil {
		return err
	}
	info, err := k.takeListenerInfo(ctx, access, address)
	if err != nil {
		return err
	}
	if len(info.advertised) == 0 {
		return errors.New("the broker has not joined its cluster")
	}
	all := slices.Sorted(maps.Values(info.advertised))
	own := slices.DeleteFunc(slices.Clone(all), func(at string) bool { return site.Locate(at) != container })
	if len(own) != 1 {
		return fmt.Errorf("its listener advertises %s, of which %d lead to this container instead of one; in advertised.listeners, give each broker the name of its container, or localhost and its published port",
			strings.Join(all, ", "), len(own))
	}
	if route, _ := site.Reach(own[0]); route != address {
		_, err = probeListener(ctx, access.within(site), own[0])
	} else if access.tls != access.anyName {
		host, _, _ := net.SplitHostPort(own[0])
		err = explainCertificate(verifyName(*info.certificate, host))
	}
	if err != nil {
		return fmt.Errorf("at %s, which it advertises: %w", own[0], err)
	}
	return nil
}

// findCommonListener returns the addresses of the brokers, by their ids, and the node that has
// told them. The nodes may have been found at different listeners, so it chooses the one that leads to most
// containers. The names in certificates are not checked.
func findCommonListener(ctx context.Context, access *Access, site systems.Site) (best map[int32]string, reportedBy string, err error) {
	bestCount := 0
	for _, node := range site.Nodes() {
		info, probeErr := probeListener(ctx, access.nameless(), site.ClientAddr(node))
		err = cmp.Or(err, probeErr)
		containers := map[string]bool{}
		for _, at := range info.advertised {
			containers[site.Locate(at)] = true
		}
		delete(containers, "")
		if len(containers) > bestCount {
			best = info.advertised
			reportedBy = node
			bestCount = len(containers)
		}
		if bestCount >= len(site.Nodes()) {
			break
		}
	}
	if best == nil {
		return nil, "", cmp.Or(err, errors.New("no broker advertises an address of its container"))
	}
	return best, reportedBy, nil
}
