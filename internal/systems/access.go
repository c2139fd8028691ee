package systems

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
)

// Access are the settings with which clients reach a cluster that somebody else runs: with or
// without TLS, and as which user. A password is never the value of a flag, which other users of
// the machine can see.
type Access struct {
	// TLS is one of the constants below, or empty for what the others imply. CA, Cert and Key
	// are PEM files: whom to trust, and what clients present.
	TLS, CA, Cert, Key string
	// User and PasswordFile are by default in the environment variables UserIn and PasswordIn,
	// where the system's own command-line client looks for them.
	User, PasswordFile string
	UserIn, PasswordIn string
}

// The values of Access.TLS, in PostgreSQL's words: the certificates and the names of servers
// are checked, only the certificates, or neither; or there is no TLS.
const (
	VerifyFull = "verify-full"
	VerifyCA   = "verify-ca"
	RequireTLS = "require"
	DisableTLS = "disable"
)

// Settings lists what can be set.
func (a *Access) Settings() []Setting {
	user, password := "user to log in as", "`file` that contains only the user's password"
	if a.UserIn != "" {
		user += " (default: the user in " + a.UserIn + ")"
	}
	if a.PasswordIn != "" {
		password += " (default: the password in " + a.PasswordIn + ")"
	}
	all := []Setting{
		{Name: "user", To: &a.User, Usage: user},
		{Name: "password-file", To: &a.PasswordFile, Usage: password},
		{Name: "tls", To: &a.TLS, Of: []string{VerifyFull, VerifyCA, RequireTLS, DisableTLS}, Usage: "`mode` of TLS: verify-full (check certificates and host names), " +
			"verify-ca (check only certificates), require (check nothing) or disable (default: verify-full with --tls-ca or --tls-cert)"},
		{Name: "tls-ca", To: &a.CA, Usage: "PEM `file` with the CA certificates to trust (default: this machine's certificates)"},
		{Name: "tls-cert", To: &a.Cert, Usage: "PEM `file` with the client's certificate"},
		{Name: "tls-key", To: &a.Key, Usage: "PEM `file` with the client's key (default: the file of --tls-cert)"},
	}
	for i := range all {
		all[i].Places, all[i].Group = []Place{Connected}, GroupConnection
	}
	return all
}

// Check returns which settings contradict each other.
func (a *Access) Check() error {
	switch {
	case strings.Contains(a.User, ":"): // as etcdctl and curl take it, but a run would store the password
		return errors.New("--user: expected only a name, without a colon; give the password with --password-file")
	case a.Key != "" && a.Cert == "":
		return errors.New("--tls-key needs --tls-cert, the certificate that belongs to the key")
	case a.TLS == DisableTLS && (a.CA != "" || a.Cert != ""):
		return errors.New("--tls disable contradicts --tls-ca and --tls-cert")
	}
	return nil
}

// Credentials are what clients need to reach a cluster. Nil is for servers that require
// nothing.
type Credentials struct {
	TLS            *tls.Config // nil for plain connections
	User, Password string
	from           Access
	pace           *serverLatencies // nil unless they are from Access.Credentials
}

// Credentials reads the files and variables that the settings name.
func (a *Access) Credentials() (*Credentials, error) {
	c := &Credentials{User: cmp.Or(a.User, os.Getenv(a.UserIn)), Password: os.Getenv(a.PasswordIn), from: *a, pace: &serverLatencies{fastest: map[string]time.Duration{}}}
	if a.PasswordFile != "" {
		text, err := os.ReadFile(a.PasswordFile)
		if err != nil {
			return nil, fmt.Errorf("--password-file: %w", err)
		}
		if c.Password = strings.TrimRight(string(text), "\r\n"); c.Password == "" {
			return nil, fmt.Errorf("--password-file %s: expected a password, found nothing", a.PasswordFile)
		}
	}
	mode := a.TLS
	if mode == "" && (a.CA != "" || a.Cert != "") {
		mode = VerifyFull
	}
	if mode == "" || mode == DisableTLS {
		return c, nil
	}
	var texts [3][]byte
	for i, file := range []string{a.CA, a.Cert, cmp.Or(a.Key, a.Cert)} {
		if file == "" {
			continue
		}
		var err error
		if texts[i], err = ReadPEM(file, i > 0); err != nil {
			return nil, err
		}
	}
	var err error
	c.TLS, err = TLSConfig(mode, texts[0], texts[1], texts[2])
	return c, err
}

// CheckFiles returns the error of Credentials.
func (a *Access) CheckFiles() error {
	_, err := a.Credentials()
	return err
}

// ReadPEM reads a PEM file. If it has another format, the error says how to convert it; key
// reports whether the file should contain a client's key or certificate.
func ReadPEM(file string, key bool) ([]byte, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if block, _ := pem.Decode(text); block == nil {
		convert := "keytool -list -rfc -keystore " + file + " > ca.pem"
		if key {
			convert = "keytool -importkeystore -srckeystore " + file + " -destkeystore client.p12 -deststoretype PKCS12 && openssl pkcs12 -in client.p12 -nodes -out client.pem"
		}
		return nil, fmt.Errorf("%s is not a PEM file; convert it with: %s", file, convert)
	}
	return text, nil
}

// TLSConfig returns the configuration of clients that check servers according to mode. The
// other arguments are PEM texts, and may be nil: the certificates to trust, and the client's own
// certificate with its key.
func TLSConfig(mode string, trusted, shown, key []byte) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if trusted != nil {
		if c.RootCAs = x509.NewCertPool(); !c.RootCAs.AppendCertsFromPEM(trusted) {
			return nil, errors.New("there is no certificate in what the client should trust")
		}
	}
	if strings.Contains(string(key), "ENCRYPTED") {
		return nil, errors.New("the client's key is encrypted, which is not supported; decrypt it with: openssl pkey -in FILE -out client.key")
	}
	if shown != nil {
		pair, err := tls.X509KeyPair(shown, key)
		if err != nil {
			return nil, fmt.Errorf("the client's certificate: %w", err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	c.InsecureSkipVerify = mode != VerifyFull
	if mode == VerifyCA { // only the check of the name is skipped: the rest is done here
		c.VerifyConnection = func(of tls.ConnectionState) error {
			o := x509.VerifyOptions{Roots: c.RootCAs, Intermediates: x509.NewCertPool()}
			for _, between := range of.PeerCertificates[1:] {
				o.Intermediates.AddCert(between)
			}
			_, err := of.PeerCertificates[0].Verify(o)
			return err
		}
	}
	return c, nil
}

// For returns the TLS configuration for a server's address; nil for a plain connection.
func (c *Credentials) For(address string) *tls.Config {
	if c == nil || c.TLS == nil {
		return nil
	}
	config := c.TLS.Clone()
	config.ServerName, _, _ = net.SplitHostPort(address)
	return config
}

// Dial connects to a server, with TLS if it is configured.
func (c *Credentials) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := inflight.Dial(ctx, network, address)
	config := c.For(address)
	if err != nil || config == nil {
		return conn, err
	}
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = conn.Close() // the failure is already reported
		return nil, c.Explain(err)
	}
	return secure, nil
}

// DeniedError reports that a server does not accept these clients, or that they do not trust
// the server. Another attempt does not help.
type DeniedError struct {
	Err error
	// Advice says what to do.
	Advice string
}

func (e *DeniedError) Error() string { return strings.TrimSuffix(e.Err.Error()+"; "+e.Advice, "; ") }
func (e *DeniedError) Unwrap() error { return e.Err }

// Explain adds advice to an error of a connection if its cause may be the settings. It is a
// DeniedError if that is certain.
func (c *Credentials) Explain(err error) error {
	var (
		denied  *DeniedError
		unknown x509.UnknownAuthorityError
		invalid x509.CertificateInvalidError
		name    x509.HostnameError
		plain   tls.RecordHeaderError
		refused *net.OpError
	)
	switch {
	case c == nil || err == nil || errors.As(err, &denied):
		return err
	case errors.As(err, &unknown):
		return &DeniedError{err, "name the file with its CA certificate with --tls-ca"}
	case errors.As(err, &name):
		return &DeniedError{err, "use a name from the certificate in --addr, or skip this check with --tls verify-ca"}
	case errors.As(err, &invalid):
		return &DeniedError{err, "the server needs another certificate"}
	case errors.As(err, &plain), errors.Is(err, http.ErrSchemeMismatch):
		return &DeniedError{err, "the server does not use TLS at this address: use another port, or omit the --tls flags"}
	case errors.As(err, &refused) && refused.Op == "remote error" && c.from.Cert == "":
		return &DeniedError{err, "the server may require a client certificate: set --tls-cert and --tls-key"}
	case errors.As(err, &refused) && refused.Op == "remote error":
		return &DeniedError{err, "the server does not accept the certificate from --tls-cert"}
	case c.TLS == nil && (errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)):
		return fmt.Errorf("%w; if the server requires TLS, set --tls-ca or --tls", err)
	}
	return err
}

// Login says as which user clients log in, and where that is set, for advice about a refusal.
func (c *Credentials) Login() string {
	if c.User == "" && c.Password == "" {
		return "clients did not log in; to do so, set --user and " + c.passwordFrom()
	}
	user := cmp.Or(c.User, "the default user")
	if c.Password == "" {
		return fmt.Sprintf("clients logged in as %s, without a password; to use one, set %s", user, c.passwordFrom())
	}
	return fmt.Sprintf("clients logged in as %s, with the password from %s", user, c.passwordFrom())
}

func (c *Credentials) passwordFrom() string {
	if c.from.PasswordFile != "" || c.from.PasswordIn == "" {
		return "--password-file"
	}
	return c.from.PasswordIn
}
