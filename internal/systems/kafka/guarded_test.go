package kafka

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// guarded is a listener that treats TLS and logins as a broker does. Its user is alice, with the password
// "right".
type guarded struct {
	tls        *tls.Config
	mechanisms []string
	answer     func(kmsg.Request) kmsg.Response
	// admit, if not nil, holds up each new connection until it is closed.
	admit       chan struct{}
	connections atomic.Int32
}

// serverTLS returns the configuration of a server. It requires the certificate of a client, if one is given.
func serverTLS(t *testing.T, certificate, key, client string) *tls.Config {
	pair, err := tls.X509KeyPair([]byte(certificate), []byte(key))
	must(t, err)
	config := &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: x509.NewCertPool()}
	if config.ClientCAs.AppendCertsFromPEM([]byte(client)) {
		config.ClientAuth = tls.RequireAndVerifyClientCert
	}
	return config
}

func (g *guarded) open(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			g.connections.Add(1)
			go g.serve(t, conn)
		}
	}()
	return l.Addr().String()
}

func (g *guarded) serve(t *testing.T, conn net.Conn) {
	defer conn.Close()
	if g.admit != nil {
		<-g.admit
	}
	if g.tls != nil {
		conn = tls.Server(conn, g.tls)
	}
	loggedIn := g.mechanisms == nil
	for {
		frame, err := protocol.ReadFrame(conn, 1<<20)
		if err != nil {
			return
		}
		allowed := true
		out := answered(t, frame, func(q kmsg.Request) kmsg.Response {
			switch q := q.(type) {
			case *kmsg.SASLHandshakeRequest:
				return g.shakeHands(q.Mechanism)
			case *kmsg.SASLAuthenticateRequest:
				if loggedIn = string(q.SASLAuthBytes) == "\x00alice\x00right"; loggedIn {
					return new(kmsg.SASLAuthenticateResponse)
				}
				return &kmsg.SASLAuthenticateResponse{ErrorCode: kerr.SaslAuthenticationFailed.Code}
			}
			allowed = loggedIn || q.Key() == kmsg.ApiVersions.Int16()
			return g.answer(q)
		})
		if !allowed {
			return
		}
		_, _ = conn.Write(out) // the next read fails too
	}
}

func (g *guarded) shakeHands(mechanism string) kmsg.Response {
	a := &kmsg.SASLHandshakeResponse{SupportedMechanisms: g.mechanisms}
	switch {
	case g.mechanisms == nil:
		a.ErrorCode = kerr.IllegalSaslState.Code
	case !slices.Contains(g.mechanisms, mechanism):
		a.ErrorCode = kerr.UnsupportedSaslMechanism.Code
	}
	return a
}

// loginWith returns the settings of alice.
func loginWith(password string) []string {
	return []string{"security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", "sasl.username=alice", "sasl.password=" + password}
}
