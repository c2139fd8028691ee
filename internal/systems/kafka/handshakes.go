package kafka

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"math"
	"net"
	"sync"
	"time"
)

// This file performs TLS handshakes with brokers, and limits how many run at once.
//
// A broker does the work of a handshake in the network threads that also serve its other
// connections, so many handshakes at once keep a small broker from answering anybody. TLS session
// resumption would hardly help, because each of these threads accepts only its own tickets.
//
// An Access has the TLS and login settings for a cluster. Its field pace has the measured latency
// of the brokers, and anyName is a TLS configuration that verifies a certificate's chain, but not
// its host name.

// roundTripPerHandshake scales the limit with the distance to the broker: each 20 ms of round-trip
// time allows one more concurrent handshake. A handshake with a distant broker spends most of its
// time in the network, and not in the broker.
const roundTripPerHandshake = 20 * time.Millisecond

// maxConcurrentHandshakes returns how many connections to one broker may be set up at the same
// time. There is no limit without TLS.
func (a *Access) maxConcurrentHandshakes() int {
	if a == nil || a.tls == nil {
		return math.MaxInt
	}
	return 1 + int(a.pace.roundTrip/roundTripPerHandshake)
}

// handshakeLimiter limits the concurrent handshakes of all clients of a cluster.
type handshakeLimiter struct {
	mu         sync.Mutex
	semaphores map[string]chan struct{} // by broker address
}

// semaphoreFor returns the semaphore for one broker. It holds one element for each handshake in
// progress.
func (h *handshakeLimiter) semaphoreFor(address string, limit int) chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.semaphores == nil {
		h.semaphores = map[string]chan struct{}{}
	}
	// The limit changes once the round-trip time has been measured.
	if cap(h.semaphores[address]) != limit {
		h.semaphores[address] = make(chan struct{}, limit)
	}
	return h.semaphores[address]
}

// startTLS performs the TLS handshake on a new connection. address is the one that the broker
// advertises, and its host is checked against the certificate.
func (a *Access) startTLS(ctx context.Context, conn net.Conn, address string) (net.Conn, error) {
	semaphore := a.handshakes.semaphoreFor(address, a.maxConcurrentHandshakes())
	select {
	case semaphore <- struct{}{}:
		defer func() { <-semaphore }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	config := a.tls.Clone()
	config.ServerName, _, _ = net.SplitHostPort(address) // valid, since it was dialled
	if !config.InsecureSkipVerify {
		// Replace Go's verification, whose check of the host name is stricter than Kafka's.
		config.InsecureSkipVerify = true
		config.VerifyConnection = func(state tls.ConnectionState) error {
			if err := a.anyName.VerifyConnection(state); err != nil {
				return err
			}
			return verifyName(*state.PeerCertificates[0], config.ServerName)
		}
	}
	secure := tls.Client(conn, config)
	return secure, secure.HandshakeContext(ctx)
}

// verifyName checks a certificate's host name as Kafka's own clients do. Unlike Go, they fall back
// to the common name if the certificate has no DNS name among its subject alternative names. The
// common name never matches an IP address.
func verifyName(certificate x509.Certificate, host string) error {
	if len(certificate.DNSNames) == 0 {
		certificate.DNSNames = []string{certificate.Subject.CommonName}
	}
	return certificate.VerifyHostname(host)
}
