package kafka

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/text/bom"
)

func TestTLSIsNeverOverlooked(t *testing.T) {
	for _, text := range []string{
		"# in C:\\certs\\\nsecurity.protocol=SSL", "! a\\\r\nsecurity.protocol=SSL\r\n", "a=b\rsecurity.protocol=SSL\r", "a=C:\\\\\nsecurity.protocol=SSL",
		"\ufeffsecurity.protocol=SSL", "security.\\\n  protocol \\\r\n = SSL \t", "\\\nsecurity.protocol:\\u0053SL\\", "a=b\\\n\nsecurity.protocol SSL",
		"\xff\xfe" + strings.Join(strings.Split("security.protocol=SSL", ""), "\x00") + "\x00",
	} {
		if a, err := ReadAccess(accesstest.File(t, text), nil); err != nil || a.tls == nil {
			t.Errorf("%q: no TLS, %v", text, err)
		}
	}
}

func TestPasswordsAreReadAsJavaReadsThem(t *testing.T) {
	for written, want := range map[string]string{
		`'a "b";'`: `a "b";`, `"gr\u00fcn"`: "grün", "\"gr\xfcn\"": "grün", `"grün"`: "grÃ¼n", `"\ud83d\uDE00"`: "😀", `"a\tb\\tc\\101\\\\"`: "a\tb\tcA\\",
		`"${HOME}"`: "${HOME}", `word`: "word", `"a" /* password="b" */`: "a", `"//a" x='password="b"'`: "//a", `""`: "",
	} {
		s := clientSettings{}
		file := "sasl.jaas.config=a.Module required \\\r\n username='u' password=" + written + ";"
		must(t, s.parseProperties(bom.DecodeLatin1([]byte(file))))
		if got, err := s.jaasOptions(); err != nil || got["password"] != want || got["username"] != "u" {
			t.Errorf("%s: %q, %v; want %q", written, got, err, want)
		}
	}
}

func TestEachFileHasTheEncodingThatKafkaExpects(t *testing.T) {
	provided := func(text string) string {
		path := filepath.ToSlash(accesstest.File(t, text))
		return "config.providers=f\nconfig.providers.f.class=org.apache.kafka.common.config.provider.FileConfigProvider\n" +
			plainLogin + "sasl.username=u\nsasl.password=${f:" + path + ":p}"
	}
	for _, c := range []struct{ name, file, want string }{
		{"Latin-1", plainLogin + "sasl.username=u\nsasl.password=gr\xfcn", "grün"},
		{"UTF-8 without a mark", plainLogin + "sasl.username=u\nsasl.password=grün", "grÃ¼n"},
		{"UTF-8 with a mark", "\ufeff" + plainLogin + "sasl.username=u\nsasl.password=grün", "grün"},
		{"a provider's file", provided("p=grün"), "grün"},
	} {
		if got := passwordIn(t, c.file); got != c.want {
			t.Errorf("%s: %q; want %q", c.name, got, c.want)
		}
	}
	_, err := ReadAccess(accesstest.File(t, provided("a=b\np=gr\xfcn")), nil)
	if want := "line 2: expected UTF-8"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("a provider's file in Latin-1: %v; want %q", err, want)
	}
}

const plainLogin = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"

// passwordIn returns the password that the user u sends with the settings in a file.
func passwordIn(t *testing.T, file string) string {
	t.Helper()
	access, err := ReadAccess(accesstest.File(t, file), nil)
	must(t, err)
	return strings.TrimPrefix(firstMessage(t, access), "\x00u\x00")
}

func TestPEMWithinAFile(t *testing.T) {
	certificate, key := certified(t, "alice")
	for _, between := range []string{" \\\n  ", "\\\r\n", `\n`, "\\n\\\n", " "} {
		in := func(pem string) string { return strings.ReplaceAll(strings.TrimSpace(pem), "\n", between) + "\n" }
		a, err := ReadAccess(accesstest.File(t, "security.protocol=SSL\nssl.truststore.certificates="+in(certificate)+
			"ssl.keystore.certificate.chain="+in(certificate+certificate)+"ssl.keystore.key="+in(key)), nil)
		if err != nil || len(a.tls.Certificates[0].Certificate) != 2 {
			t.Errorf("with %q between lines: %v", between, err)
		}
	}
}

func TestErrorsShowNoPassword(t *testing.T) {
	for text, want := range map[string]string{
		"security.protocol=SASL_SSL\\\nsasl.password=hunter":                              "line 1 ends in",
		"a=b\nssl.ca.location=C:\\\nsecurity.protocol=SSL":                                "line 2 ends in",
		"security.protocol=SASL_SSL sasl.password=hunter":                                 "expected PLAINTEXT",
		"security.protocol=SASL_SSL\nsasl.mechanism=PLAIN password=hunter":                "is not supported",
		"security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM":                          "AWS_MSK_IAM is not supported",
		"security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.password=hunter":          "expected a user",
		"security.protocol=SASL_SSL\nsasl.jaas.config=M required password=\"a\"hunter\";": "option 2",
		"security.protocol=SSL\nssl.key.location=-----BEGIN hunter":                       "name of a file",
		"sasl.password\n=hunter":                                                          "line 2",
		"sasl.password=\\uhunter":                                                         "line 1",
		"a=b\n\ufeffsecurity.protocol=SSL":                                                "invisible",
		"\xa0security.protocol=SSL":                                                       "invisible",
		"\u00a0security.protocol=SSL":                                                     "invisible",
	} {
		_, err := ReadAccess(accesstest.File(t, text), nil)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(strings.ToLower(err.Error()), "hunter") {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	if _, err := ReadAccess("", []string{"sasl.password:hunter"}); err == nil || strings.Contains(err.Error(), "hunter") {
		t.Error(err)
	}
}

func TestConnectionsShareAToken(t *testing.T) {
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if asked.Add(1) == 1 {
			http.Error(w, "hunter is wrong", http.StatusUnauthorized)
			return
		}
		fmt.Fprint(w, `{"access_token": "abc", "expires_in": 86400}`)
	}))
	defer server.Close()
	a, err := ReadAccess("", []string{"security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER", "sasl.oauthbearer.client.id=a", "sasl.oauthbearer.token.endpoint.url=" + server.URL})
	must(t, err)
	for i := range 4 {
		if _, _, err := a.login.Authenticate(t.Context(), ""); (err != nil) != (i == 0) || strings.Contains(fmt.Sprint(err), "hunter") {
			t.Errorf("login %d: %v", i, err)
		}
	}
	if asked.Load() != 2 {
		t.Errorf("%d requests for tokens, want 2", asked.Load())
	}
}
