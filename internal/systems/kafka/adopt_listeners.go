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
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file finds a listener through which a run can use a Kafka in the user's containers. A broker
// may have several listeners, each on its own port. A client that connects to one is told the
// addresses that all brokers advertise for that listener, such as kafka1:9092 and kafka2:9092. A
// run must know which container is behind each of these addresses, so that its faults hit the right
// broker. A systems.Site answers that question.
//
// The search has three steps:
//
//  1. checkServesClients tests whether a port accepts a client with the user's TLS and login
//     settings, which are held in an Access.
//  2. checkListenerUsable tests whether the address that the broker advertises there leads back to
//     its container.
//  3. findCommonListener chooses one listener for all brokers.

// brokerAt returns a client for the broker at an address. The caller must close it.
func brokerAt(access *Access, address string) *broker {
	const name = "broker"
	return &broker{newRequests(map[protocol.ID]string{name: address}, access, watcherName), name, connectTimeout}
}

// clusterMetadata requests the list of brokers and the controller, without any topics.
func (b *broker) clusterMetadata(ctx context.Context) (*kmsg.MetadataResponse, error) {
	q := metadataRequest(metadataVersion)
	q.Topics = []kmsg.MetadataRequestTopic{} // nil would mean all
	return q.RequestWith(ctx, b)
}

// listenerInfo is what a client learns from a listener that accepts it.
type listenerInfo struct {
	advertised  map[int32]string  // the address of each broker, by id
	certificate *x509.Certificate // nil without TLS
}

// probeListener connects to the listener at an address and requests the cluster's metadata. The
// error explains why clients cannot use the listener.
func probeListener(ctx context.Context, access *Access, address string) (listenerInfo, error) {
	b := brokerAt(access, address)
	defer b.Close()
	supported, err := requestVersions(ctx, b)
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
		info.advertised[other.NodeID] = joinHostPort(other)
	}
	if secure, ok := b.lastUsed.Conn.(*tls.Conn); ok {
		info.certificate = secure.ConnectionState().PeerCertificates[0]
	}
	return info, nil
}

// checkServesClients implements systems.Adoption.Serves. It returns nil if the listener at an
// address accepts our clients. It caches the listener's response in k.greetings, so that
// checkListenerUsable need not connect again.
func (k *Existing) checkServesClients(ctx context.Context, address string) error {
	access, err := k.access()
	if err != nil {
		return err
	}
	// The broker's advertised name is not known yet, so its certificate cannot be checked against
	// that name. access.nameless has the same settings without this check.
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

// takeListenerInfo returns the answer that checkServesClients has cached for an address, and
// removes it from the cache. If there is none, it probes the listener again.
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

// checkListenerUsable implements systems.Adoption.Usable. It returns nil if exactly one of the
// addresses that the listener advertises leads back to its own container, and clients can connect
// to that address.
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
	// Clients will connect to the advertised address, own[0], and site.Reach says where that leads.
	// If it leads to another port than the one that was probed, probe that port too, as a client
	// would. If it leads to the same port, only the host name in the certificate is still
	// unchecked. Check it unless the user's settings turn that check off.
	checksHostName := access.tls != access.anyName // anyName is the TLS configuration without that check
	if route, _ := site.Reach(own[0]); route != address {
		_, err = probeListener(ctx, access.within(site), own[0])
	} else if checksHostName {
		host, _, _ := net.SplitHostPort(own[0])
		err = access.explainCertificate(verifyName(*info.certificate, host))
	}
	if err != nil {
		return fmt.Errorf("at %s, which it advertises: %w", own[0], err)
	}
	return nil
}

// findCommonListener chooses one listener for the whole cluster. Each node was tested by itself, so
// kafka1 may have been accepted with its internal listener, and kafka2 with its external one.
//
// It asks the nodes in turn, and takes the listener whose advertised addresses lead to the most
// containers. It returns these addresses by broker id, and the node that reported them. Host names
// in certificates are not checked.
func findCommonListener(ctx context.Context, access *Access, site systems.Site) (best map[int32]string, reportedBy string, err error) {
	bestCount := 0
	for _, node := range site.Nodes() {
		info, probeErr := probeListener(ctx, access.nameless(), site.ClientAddr(node))
		err = cmp.Or(err, probeErr)
		containers := map[string]bool{}
		for _, at := range info.advertised {
			containers[site.Locate(at)] = true
		}
		// Locate returns "" for an address that leads to no container.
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
