package kafka

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestTheFirstLineOfARefusalNamesItsCause(t *testing.T) {
	server, serverKey := certified(t, "k1")
	client, clientKey := certified(t, "alice")
	secure := serverTLS(t, server, serverKey, "")
	mutual := serverTLS(t, server, serverKey, client)
	trusting := []string{"security.protocol=SSL", "ssl.ca.pem=" + server, "ssl.endpoint.identification.algorithm="}
	showing := func(certificate, key string) []string {
		return append([]string{"ssl.certificate.pem=" + certificate, "ssl.key.pem=" + key}, trusting...)
	}
	plain := []string{"PLAIN"}
	for _, test := range []struct {
		tls          *tls.Config
		mechanisms   []string
		settings     []string
		cause, write string
	}{
		{nil, plain, loginWith("right"), "", ""},
		{mutual, nil, showing(client, clientKey), "", ""},
		{nil, plain, nil, "needs a SASL login with PLAIN", "security.protocol=SASL_PLAINTEXT\n    sasl.mechanism=PLAIN"},
		{nil, plain, loginWith("hunter2"), "the password or the user is wrong", `password="PASSWORD"`},
		{nil, []string{"GSSAPI", "SCRAM-SHA-512"}, loginWith("hunter2"), "login with GSSAPI or SCRAM-SHA-512", "ScramLoginModule"},
		{nil, []string{"GSSAPI"}, nil, "GSSAPI, which is not supported", ""},
		{nil, nil, loginWith("hunter2"), "takes no SASL login", "security.protocol=PLAINTEXT"},
		{secure, nil, nil, "needs TLS", "security.protocol=SSL\n    ssl.truststore.location"},
		{secure, plain, nil, "needs TLS and a SASL login", "security.protocol=SASL_SSL"},
		{secure, plain, loginWith("hunter2"), "needs TLS;", "security.protocol=SASL_SSL"},
		{nil, nil, trusting, "does not use TLS", "security.protocol=PLAINTEXT"},
		{secure, nil, []string{"security.protocol=SSL", "ssl.endpoint.identification.algorithm="}, "does not trust", "ssl.truststore.location"},
		{mutual, nil, nil, "needs TLS and a client certificate", "ssl.keystore.location"},
		{mutual, nil, trusting, "needs a client certificate", "ssl.keystore.location"},
		{mutual, nil, showing(server, serverKey), "does not accept the client's TLS certificate", "ssl.keystore.location"},
	} {
		k := NewExisting()
		k.properties = test.settings
		address := (&guarded{tls: test.tls, mechanisms: test.mechanisms, answer: listener{}.answer}).open(t)
		found := k.checkServesClients(t.Context(), address)
		if test.cause == "" {
			must(t, found)
			continue
		}
		k.bootstrap = []string{"127.0.0.1:1", address}
		_, started := k.Start(t.Context(), systems.Connected, "", systems.Needs{})
		for _, err := range []error{found, started} {
			_, denied := errors.AsType[*systems.DeniedError](err)
			first, rest, _ := strings.Cut(fmt.Sprint(err), "\n")
			if !denied || !strings.Contains(first, test.cause) || !strings.Contains(rest, test.write) || strings.Contains(first+rest, "hunter2") {
				t.Errorf("got %v, want %q and %q", err, test.cause, test.write)
			}
		}
	}
}

func TestTheListenerOfAControllerDeniesNobody(t *testing.T) {
	certificate, key := certified(t, "k1")
	answer := listener{controller: true}.answer
	for _, g := range []*guarded{{answer: answer}, {answer: answer, mechanisms: []string{"PLAIN"}}, {answer: answer, tls: serverTLS(t, certificate, key, "")}} {
		k := NewExisting()
		k.properties = loginWith("wrong")
		if err := k.checkServesClients(t.Context(), g.open(t)); !errors.Is(err, errControllerListener) {
			t.Errorf("%v: got %v", g.mechanisms, err)
		}
	}
}

func TestAProbeTakesOneConnectionAndChecksTheAdvertisedName(t *testing.T) {
	for name, want := range map[string]string{"k1": "<nil>", "other": "is not for the name k1"} {
		certificate, key := certified(t, name)
		g := &guarded{tls: serverTLS(t, certificate, key, ""), answer: listener{advertised: []string{"k1:9092"}}.answer}
		address := g.open(t)
		k := NewExisting()
		k.properties = []string{"security.protocol=SSL", "ssl.ca.pem=" + certificate}
		must(t, k.checkServesClients(t.Context(), address))
		err := k.checkListenerUsable(t.Context(), containers{map[string]string{"k1": address}}, "k1", address)
		if !strings.Contains(fmt.Sprint(err), want) || g.connections.Load() != 1 {
			t.Errorf("%s: got %v after %d connections", name, err, g.connections.Load())
		}
	}
}

func TestTheFilesOfTheClientAreCheckedFirstAndReadOnce(t *testing.T) {
	k := NewExisting()
	k.bootstrap = []string{"broker1:9092"}
	k.commandConfig = filepath.Join(t.TempDir(), "client.properties")
	if err := k.Adoption().CheckFiles(); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("without the file: %v", err)
	}
	must(t, os.WriteFile(k.commandConfig, nil, 0o600))
	must(t, k.Adoption().CheckFiles())
	must(t, os.Remove(k.commandConfig))
	must(t, k.Adoption().CheckFiles())
}

func TestTheCommonNameCountsOnlyWithoutAnAlternative(t *testing.T) {
	for _, test := range []struct {
		common, alternative, host string
		fits                      bool
	}{
		{"k1", "", "k1", true}, {"*.example.com", "", "k1.example.com", true}, {"other", "k1", "k1", true},
		{"k2", "", "k1", false}, {"k1", "k2", "k1", false}, {"127.0.0.1", "", "127.0.0.1", false}, {"", "", "", false},
	} {
		certificate := x509.Certificate{Subject: pkix.Name{CommonName: test.common}, DNSNames: strings.Fields(test.alternative)}
		if err := verifyName(certificate, test.host); (err == nil) != test.fits {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
