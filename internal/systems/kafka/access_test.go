package kafka

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAFileOfJavasPropertiesIsRead(t *testing.T) {
	s := clientSettings{}
	must(t, s.parseProperties([]byte(`# a comment
! another = one
security.protocol=SASL_SSL
sasl.mechanism : PLAIN
  ssl.truststore.type   PEM
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
    username="alice" \
    password="a\\"b=c";
empty=
path=C:\\pem
`)))
	want := clientSettings{
		"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", "ssl.truststore.type": "PEM", "empty": "", "path": `C:\pem`,
		"sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="a\"b=c";`,
	}
	if d := cmp.Diff(want, s); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

func TestWhatIsWrongWithSettings(t *testing.T) {
	jks := filepath.Join(t.TempDir(), "store.jks")
	must(t, os.WriteFile(jks, []byte{0xfe, 0xed, 0xfe, 0xed}, 0o600))
	for want, settings := range map[string][]string{
		"":                              {"security.protocol=sasl_plaintext", "sasl.mechanisms=PLAIN", "sasl.username=alice", "sasl.password=secret"},
		"expected key=value":            {"security.protocol"},
		"security.protocol=TLS":         {"security.protocol=tls"},
		"ssl.truststore.password":       {"security.protocol=SSL", "ssl.truststore.location=" + jks},
		"ssl.keystore.password":         {"security.protocol=SSL", "ssl.keystore.location=" + jks},
		"no such file":                  {"security.protocol=SSL", "ssl.ca.location=" + jks + "s"},
		"no certificate in":             {"security.protocol=SSL", "ssl.ca.pem=nothing"},
		"the client's certificate":      {"security.protocol=SSL", "ssl.certificate.pem=nothing"},
		"is encrypted":                  {"security.protocol=SSL", "ssl.key.pem=-----BEGIN ENCRYPTED PRIVATE KEY-----"},
		"GSSAPI is not supported":       {"security.protocol=SASL_SSL"},
		"expected a user":               {"security.protocol=SASL_SSL", "sasl.mechanism=PLAIN"},
		"token.endpoint.url":            {"security.protocol=SASL_SSL", "sasl.mechanism=OAUTHBEARER"},
		"there are settings for a logi": {"sasl.username=alice"},
	} {
		_, err := ReadAccess("", settings)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", settings, err, want)
		}
	}
}

// certified returns a certificate for a name that signs itself, and its key, both as
// PEM.
func certified(t *testing.T, name string) (certificate, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	form := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, form, form, &private.PublicKey, private)
	must(t, err)
	hidden, err := x509.MarshalPKCS8PrivateKey(private)
	must(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: hidden}))
}

// doorman answers logins, and keeps what he was told.
type doorman struct {
	mu     sync.Mutex
	takes  string
	refuse bool
	told   []string
}

func (d *doorman) answer(q kmsg.Request) kmsg.Response {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch q := q.(type) {
	case *kmsg.SASLHandshakeRequest:
		a := kmsg.NewPtrSASLHandshakeResponse()
		if a.SupportedMechanisms = []string{d.takes}; q.Mechanism != d.takes {
			a.ErrorCode = kerr.UnsupportedSaslMechanism.Code
		}
		return a
	case *kmsg.SASLAuthenticateRequest:
		d.told = append(d.told, string(q.SASLAuthBytes))
		a := kmsg.NewPtrSASLAuthenticateResponse()
		if d.refuse {
			a.ErrorCode, a.ErrorMessage = kerr.SaslAuthenticationFailed.Code, kmsg.StringPtr("who are you?")
		}
		return a
	}
	return kmsg.NewPtrApiVersionsResponse()
}

func TestLogins(t *testing.T) {
	server, serverKey := certified(t, "localhost")
	client, clientKey := certified(t, "alice")
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id, secret, _ := r.BasicAuth(); id != "alice" || secret != "a+b/c=" || r.FormValue("grant_type") != "client_credentials" || r.FormValue("scope") != "kafka" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = w.Write([]byte(`{"access_token": "abc", "expires_in": 3600}`))
	}))
	defer tokens.Close()
	privateTokens := httptest.NewTLSServer(tokens.Config.Handler)
	defer privateTokens.Close()
	authority := filepath.Join(t.TempDir(), "ca.pem")
	must(t, os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: privateTokens.Certificate().Raw}), 0o600))
	trust, show := "ssl.ca.pem="+server, []string{"ssl.keystore.certificate.chain=" + client, "ssl.keystore.key=" + clientKey}
	plain := []string{"security.protocol=SASL_SSL", trust, show[0], show[1], "sasl.mechanism=PLAIN",
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="a b";`}
	token := []string{"security.protocol=SASL_SSL", trust, show[0], show[1], "sasl.mechanism=OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url=" + tokens.URL,
		"sasl.oauthbearer.client.id=alice", "sasl.oauthbearer.scope=kafka"}
	withSecret := func(more ...string) []string {
		return slices.Concat(token, []string{"sasl.oauthbearer.client.secret=a+b/c="}, more)
	}
	private := "sasl.oauthbearer.token.endpoint.url=" + privateTokens.URL
	const bearer = "n,,\x01auth=Bearer abc\x01"
	for _, tt := range []struct {
		name     string
		host     string
		settings []string
		takes    string
		refuse   bool
		told     string
		err      string
	}{
		{"a certificate", "localhost", append([]string{"security.protocol=SSL", trust}, show...), "", false, "", ""},
		{"no certificate", "localhost", []string{"security.protocol=SSL", trust}, "", false, "", "certificate required"},
		{"a server that nobody vouches for", "localhost", append([]string{"security.protocol=SSL"}, show...), "", false, "", "unknown authority"},
		{"a server of another name", "127.0.0.1", append([]string{"security.protocol=SSL", trust}, show...), "", false, "", "127.0.0.1"},
		{"which may be allowed", "127.0.0.1", append([]string{"security.protocol=SSL", trust, "ssl.endpoint.identification.algorithm="}, show...), "", false, "", ""},
		{"but not who vouches for it", "127.0.0.1", append([]string{"security.protocol=SSL", "ssl.endpoint.identification.algorithm="}, show...), "", false, "", "unknown authority"},
		{"a password", "localhost", plain, "PLAIN", false, "\x00alice\x00a b", ""},
		{"a wrong password", "localhost", plain, "PLAIN", true, "\x00alice\x00a b", "who are you?"},
		{"another way to log in", "localhost", plain, "SCRAM-SHA-512", false, "", "supports SCRAM-SHA-512, not PLAIN"},
		{"a token", "localhost", withSecret(), "OAUTHBEARER", false, bearer + "\x01", ""},
		{"an encoded secret", "localhost", withSecret("sasl.oauthbearer.header.urlencode=true"), "OAUTHBEARER", false, "", "401"},
		{"extensions", "localhost", withSecret(`sasl.jaas.config=M required extension_logicalCluster="lkc-1";`, "sasl.oauthbearer.extensions=pool=p"),
			"OAUTHBEARER", false, bearer + "logicalCluster=lkc-1\x01pool=p\x01\x01", ""},
		{"a private token server", "localhost", withSecret(private, `sasl.jaas.config=M required ssl.truststore.location="`+authority+`";`),
			"OAUTHBEARER", false, bearer + "\x01", ""},
		{"one that nobody vouches for", "localhost", withSecret(private), "OAUTHBEARER", false, "", "token.endpoint.url returned no token"},
		{"no token", "localhost", token, "OAUTHBEARER", false, "", "401"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			pair, err := tls.X509KeyPair([]byte(server), []byte(serverKey))
			must(t, err)
			clients := x509.NewCertPool()
			clients.AppendCertsFromPEM([]byte(client))
			l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: clients})
			must(t, err)
			defer l.Close()
			door := &doorman{takes: tt.takes, refuse: tt.refuse}
			go serve(t, l, door.answer)
			access, err := ReadAccess("", tt.settings)
			must(t, err)
			_, port, err := net.SplitHostPort(l.Addr().String())
			must(t, err)
			b := newGatedNode(newGate(t), net.JoinHostPort(tt.host, port), access, time.Minute)
			defer b.Close()
			_, err = requestVersions(context.Background(), b)
			if (err == nil) != (tt.err == "") || err != nil && !strings.Contains(err.Error(), tt.err) {
				t.Errorf("%v, want %q", err, tt.err)
			}
			if got := strings.Join(door.told, "|"); got != tt.told {
				t.Errorf("told %q, want %q", got, tt.told)
			}
		})
	}
}
