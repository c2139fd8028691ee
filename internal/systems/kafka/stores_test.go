package kafka

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

func pairOf(t *testing.T, name string) tls.Certificate {
	certificate, key := certified(t, name)
	pair, err := tls.X509KeyPair([]byte(certificate), []byte(key))
	must(t, err)
	return pair
}

// writeStores writes stores with the password "store" into the current folder.
func writeStores(t *testing.T, authority *x509.Certificate, own tls.Certificate) {
	write := func(name string, content []byte, err error) {
		must(t, err)
		must(t, os.WriteFile(name, content, 0o600))
	}
	jks := keystore.New()
	writeJKS := func(name string) {
		var content bytes.Buffer
		err := jks.Store(&content, []byte("store"))
		write(name, content.Bytes(), err)
	}
	must(t, jks.SetTrustedCertificateEntry("ca", keystore.TrustedCertificateEntry{Certificate: keystore.Certificate{Type: "X.509", Content: authority.Raw}}))
	writeJKS("trust.jks")
	key, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	must(t, err)
	entry := keystore.PrivateKeyEntry{PrivateKey: key, CertificateChain: []keystore.Certificate{{Type: "X.509", Content: own.Leaf.Raw}}}
	must(t, jks.SetPrivateKeyEntry("own", entry, []byte("key")))
	writeJKS("key.jks")
	content, err := pkcs12.Modern2023.EncodeTrustStore([]*x509.Certificate{authority}, "store")
	write("trust.p12", content, err)
	content, err = pkcs12.Modern2023.Encode(own.PrivateKey, authority, []*x509.Certificate{own.Leaf}, "store") // its own is not the first
	write("key.p12", content, err)
	var unchecked struct {
		Version int
		Safe    asn1.RawValue
	}
	_, err = asn1.Unmarshal(content, &unchecked)
	must(t, err)
	content, err = asn1.Marshal(unchecked)
	write("no-checksum.p12", content, err)
	var umlaut bytes.Buffer
	err = jks.Store(&umlaut, []byte("gr\xfcn")) // the characters as Java has them
	write("umlaut.jks", umlaut.Bytes(), err)
	write("text", []byte("nothing"), nil)
}

func TestStoresOfJava(t *testing.T) {
	t.Chdir(t.TempDir())
	authority := pairOf(t, "authority").Leaf
	own := pairOf(t, "alice")
	writeStores(t, authority, own)
	for _, test := range []struct{ store, file, password, keyPassword, err string }{
		{trustStore, "trust.jks", "store", "", ""},
		{trustStore, "trust.jks", "", "", ""},
		{trustStore, "key.jks", "store", "", ""},
		{trustStore, "trust.p12", "store", "", ""},
		{trustStore, "key.p12", "store", "", ""},
		{keyStore, "key.jks", "store", "key", ""},
		{keyStore, "key.p12", "store", "", ""},
		{trustStore, "trust.jks", "hunter2", "", "the password in ssl.truststore.password is wrong"},
		{trustStore, "trust.p12", "", "", "add ssl.truststore.password="},
		{keyStore, "key.p12", "hunter2", "", "the password in ssl.keystore.password is wrong"},
		{keyStore, "key.jks", "store", "", "add ssl.key.password="},
		{keyStore, "key.jks", "store", "hunter2", "the password in ssl.key.password is wrong"},
		{keyStore, "trust.jks", "store", "", "no private key"},
		{keyStore, "trust.p12", "store", "", "no private key"},
		{keyStore, "no-checksum.p12", "store", "", ""},
		{keyStore, "umlaut.jks", "grün", "key", ""},
		{keyStore, "umlaut.jks", "€", "key", "only Latin-1"},
		{keyStore, "text", "", "", "PEM, JKS or PKCS#12"},
		{trustStore, "missing", "", "", "ssl.truststore.location: open missing"},
	} {
		access, err := ReadAccess("", []string{
			"security.protocol=SSL", test.store + ".location=" + test.file, test.store + ".password=" + test.password, "ssl.key.password=" + test.keyPassword,
		})
		switch {
		case err != nil || test.err != "":
			if text := fmt.Sprint(err); test.err == "" || !strings.Contains(text, test.err) || strings.Contains(text, "hunter2") {
				t.Errorf("%+v: got %v", test, err)
			}
		case test.store == trustStore:
			_, err := authority.Verify(x509.VerifyOptions{Roots: access.tls.RootCAs})
			must(t, err)
		case !access.tls.Certificates[0].Leaf.Equal(own.Leaf):
			t.Errorf("%+v: the client has another certificate", test)
		}
	}
}
