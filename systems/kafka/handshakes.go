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

// A broker does the work of a TLS handshake in the threads that serve its other connections. Many at once
// keep a small broker from answering anybody, so clients take turns. To resume sessions would hardly help:
// each of these threads accepts only its own tickets.

// roundTripPerHandshake is the round trip for which one more handshake at a time is allowed. Those with a
// distant broker spend their time on the way.
const roundTripPerHandshake = 20 * time.Millisecond

// maxConcurrentHandshakes returns how many connections to one broker may be set up at the same time.
func (a *Access) maxConcurrentHandshakes() int {
	if a == nil || a.tls == nil {
		return math.MaxInt
	}
	return 1 + int(a.pace.roundTrip/roundTripPerHandshake)
}

// handshakeLimiter are those that the clients of a cluster have in progress.
type handshakeLimiter struct {
	mu         sync.Mutex
	semaphores map[string]chan struct{} // by address, with an element for each
}

// semaphoreFor returns those with one broker.
func (h *handshakeLimiter) semaphoreFor(address string, limit int) chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.semaphores == nil {
		h.semaphores = map[string]chan struct{}{}
	}
	if cap(h.semaphores[address]) != limit { // the first are from before the pace was known
		h.semaphores[address] = make(chan struct{}, limit)
	}
	return h.semaphores[address]
}

// startTLS begins TLS on a connection to the broker that advertises an address.
func (a *Access) startTLS(ctx context.Context, conn net.Conn, address string) (net.Conn, error) {
	semaphore := a.handshakes.semaphoreFor(address, a.maxConcurrentHandshakes())
	select {
	case semaphore <- struct{}{}:
		defer func() { <-semaphore }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	config := a.tls.Clone()
	config.ServerName, _, _ = net.SplitHostPort(address) // it was dialled
	if !config.InsecureSkipVerify {
		config.InsecureSkipVerify = true // the chain and the name are checked here instead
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

// verifyName checks a certificate's name as Kafka's own clients do. Unlike Go, they take the common name if
// there is no alternative DNS name. It never stands for an IP address.
func verifyName(certificate x509.Certificate, host string) error {
	if len(certificate.DNSNames) == 0 {
		certificate.DNSNames = []string{certificate.Subject.CommonName}
	}
	return certificate.VerifyHostname(host)
}
