package conformance

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
)

// listen accepts clients with TLS if config is not nil, and returns its address.
func listen(t *testing.T, config *tls.Config) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				if config != nil {
					conn = tls.Server(conn, config)
				}
				_, _ = conn.Write([]byte("welcome"))
				_, _ = conn.Read(make([]byte, 1))
			}()
		}
	}()
	return l.Addr().String()
}

func TestWhomClientsTrustAndWhoTrustsThem(t *testing.T) {
	ours, others := accesstest.NewCertificates(t, "alice"), accesstest.NewCertificates(t, "bob")
	pair, err := tls.LoadX509KeyPair(ours.Server, ours.ServerKey)
	if err != nil {
		t.Fatal(err)
	}
	ca, err := os.ReadFile(ours.CA)
	if err != nil {
		t.Fatal(err)
	}
	clients := x509.NewCertPool()
	clients.AppendCertsFromPEM(ca)
	open := listen(t, &tls.Config{Certificates: []tls.Certificate{pair}})
	closed := listen(t, &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: clients, ClientAuth: tls.RequireAndVerifyClientCert})
	other, err := tls.LoadX509KeyPair(ours.Client, ours.ClientKey)
	if err != nil {
		t.Fatal(err)
	}
	elsewhere := listen(t, &tls.Config{Certificates: []tls.Certificate{other}}) // its address is not in the certificate
	for _, c := range []struct {
		rule   string
		at     string
		access systems.Access
		want   string // in the error
	}{
		{"a trusted CA", open, systems.Access{CA: ours.CA}, ""},
		{"another CA", open, systems.Access{CA: others.CA}, "--tls-ca"},
		{"the CAs of this machine", open, systems.Access{TLS: systems.VerifyFull}, "--tls-ca"},
		{"another CA, but only the CA is checked", open, systems.Access{CA: others.CA, TLS: systems.VerifyCA}, "--tls-ca"},
		{"another CA, but nothing is checked", open, systems.Access{CA: others.CA, TLS: systems.RequireTLS}, ""},
		{"another name", elsewhere, systems.Access{CA: ours.CA}, "--tls verify-ca"},
		{"another name, but only the CA is checked", elsewhere, systems.Access{CA: ours.CA, TLS: systems.VerifyCA}, ""},
		{"a client certificate and its key", closed, systems.Access{CA: ours.CA, Cert: ours.Client, Key: ours.ClientKey}, ""},
		{"both in one file", closed, systems.Access{CA: ours.CA, Cert: ours.ClientPEM}, ""},
		{"no client certificate", closed, systems.Access{CA: ours.CA}, "set --tls-cert and --tls-key"},
		{"a client certificate of another CA", closed, systems.Access{CA: ours.CA, Cert: others.ClientPEM}, "does not accept the certificate from --tls-cert"},
		{"a certificate without its key", open, systems.Access{CA: ours.CA, Cert: ours.Client}, "the client's certificate"},
		{"a server without TLS", listen(t, nil), systems.Access{CA: ours.CA}, "does not use TLS"},
		{"a file that is none", open, systems.Access{CA: "missing.pem"}, "missing.pem"},
	} {
		t.Run(c.rule, func(t *testing.T) {
			err := read(t, &c.access, c.at)
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v: want %q", err, c.want)
			}
		})
	}
}

// read connects to a server and reads what it says.
func read(t *testing.T, a *systems.Access, address string) error {
	access, err := a.Credentials()
	if err != nil {
		return err
	}
	conn, err := access.Dial(t.Context(), "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.Read(make([]byte, 7)) // a server refuses a certificate after the handshake
	return access.Explain(err)
}

func TestWherePasswordsComeFrom(t *testing.T) {
	t.Setenv("TEST_USER", "alice")
	t.Setenv("TEST_PASSWORD", "in the environment")
	a := systems.Access{UserIn: "TEST_USER", PasswordIn: "TEST_PASSWORD"}
	for _, c := range []struct{ user, file, wantUser, wantPassword string }{
		{"", "", "alice", "in the environment"},
		{"bob", "", "bob", "in the environment"},
		{"", accesstest.File(t, "in a file \n"), "alice", "in a file "},
	} {
		a.User, a.PasswordFile = c.user, c.file
		got, err := a.Credentials()
		if err != nil || got.User != c.wantUser || got.Password != c.wantPassword {
			t.Errorf("%+v: %+v, %v", c, got, err)
		}
	}
	a.PasswordFile = accesstest.File(t, "\n")
	if _, err := a.Credentials(); err == nil {
		t.Error("an empty file is no password")
	}
}

func TestSettingsThatContradictEachOther(t *testing.T) {
	for _, a := range []systems.Access{{Key: "key.pem"}, {TLS: systems.DisableTLS, CA: "ca.pem"}} {
		if a.Check() == nil {
			t.Errorf("%+v is accepted", a)
		}
	}
}
