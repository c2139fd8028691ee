// Package accesstest helps to test clients against real servers that require TLS and a login.
package accesstest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places/local"
)

// Certificates are the names of PEM files: a CA, and what it signed: a certificate for 127.0.0.1
// and one for a client. Each has a file with both the certificate and its key, too.
type Certificates struct {
	CA                    string
	Server, ServerKey     string
	Client, ClientKey     string
	ServerBoth, ClientPEM string

	authority *x509.Certificate
	key       *ecdsa.PrivateKey
	dir       string
}

// NewCertificates creates certificates that any user of this machine may read. client is the name
// of the client, and may be empty.
func NewCertificates(t *testing.T, client string) (c Certificates) {
	t.Helper()
	var err error
	c.dir, err = os.MkdirTemp("", "stalemate-certificates-")
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(c.dir) })
	must(t, os.Chmod(c.dir, 0o755))
	c.authority = &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test CA"}, NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}
	c.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	c.CA, _, _ = c.signAndWrite(t, "ca", c.authority, c.key)
	c.Server, c.ServerKey, c.ServerBoth = c.issueCertificate(t, "server", "localhost", net.IPv4(127, 0, 0, 1))
	c.Client, c.ClientKey, c.ClientPEM = c.issueCertificate(t, "client", client)
	return c
}

// Signed returns a file with the certificate and the key of another client.
func (c *Certificates) Signed(t *testing.T, client string) string {
	t.Helper()
	_, _, both := c.issueCertificate(t, "client-"+client, client)
	return both
}

func (c *Certificates) issueCertificate(t *testing.T, file, name string, at ...net.IP) (certificate, key, both string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	of := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name, Organization: []string{"test"}},
		NotAfter: c.authority.NotAfter, IPAddresses: at, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if name != "" {
		of.DNSNames = []string{name}
	}
	return c.signAndWrite(t, file, of, private)
}

// signAndWrite writes three files: the certificate, its key, and both.
func (c *Certificates) signAndWrite(t *testing.T, name string, of *x509.Certificate, private *ecdsa.PrivateKey) (certificate, key, both string) {
	t.Helper()
	der, err := x509.CreateCertificate(rand.Reader, of, c.authority, &private.PublicKey, c.key)
	must(t, err)
	hidden, err := x509.MarshalPKCS8PrivateKey(private)
	must(t, err)
	shown := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	secret := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: hidden})
	path := filepath.Join(c.dir, name)
	for end, text := range map[string][]byte{".crt": shown, ".key": secret, ".pem": append(secret, shown...)} {
		must(t, os.WriteFile(path+end, text, 0o644))
	}
	return path + ".crt", path + ".key", path + ".pem"
}

// Addresses returns free addresses of this machine.
func Addresses(t *testing.T, n int) []string {
	t.Helper()
	ports, err := local.ReservePorts(n)
	must(t, err)
	defer ports.Release()
	return xslices.ConvertAll(ports.Numbers, func(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) })
}

// Port returns the port of an address.
func Port(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return port
}

// Start runs a server until the test ends, and waits until it accepts connections at the
// address.
func Start(t *testing.T, address string, c local.Command) {
	t.Helper()
	c.Log = filepath.Join(t.TempDir(), "server.log")
	p, err := local.Start(c)
	must(t, err)
	t.Cleanup(func() {
		_ = p.Close()
		if t.Failed() {
			t.Logf("%s:\n%s", c.Path, local.Tail(c.Log, 30))
		}
	})
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			_ = conn.Close()
			return
		}
		select {
		case <-p.Done():
			t.Fatalf("%s ended: %v", c.Path, p.Err())
		default:
		}
		if time.Now().After(end) {
			t.Fatal(fmt.Errorf("%s does not listen: %w", c.Path, err))
		}
	}
}

// File creates a file that only its owner may read.
func File(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
