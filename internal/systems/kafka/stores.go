package kafka

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

// This file reads the trust store and the key store that a Kafka client's settings name. Java
// accepts them as PEM, JKS or PKCS#12, and this file converts all three to PEM for crypto/tls.

// The prefixes of the settings for the two stores.
const (
	trustStore = "ssl.truststore"
	keyStore   = "ssl.keystore"
)

// The first bytes of a file in each binary format.
var (
	jksMagic    = []byte{0xfe, 0xed, 0xfe, 0xed}
	pkcs12Magic = []byte{0x30} // a sequence of ASN.1
)

// readStoreAsPEM reads the file that a setting names, and returns its content as PEM. The format is
// detected from the content. store is trustStore or keyStore.
func (s clientSettings) readStoreAsPEM(store, setting string) ([]byte, error) {
	file := s[setting]
	content, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w; expected a path on this machine, from the current folder", setting, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", setting, err)
	}
	block, _ := pem.Decode(content)
	switch {
	case bytes.HasPrefix(content, jksMagic):
		content, err = s.convertJKS(store, content)
	case block != nil: // it is PEM already
	case bytes.HasPrefix(content, pkcs12Magic):
		content, err = s.convertPKCS12(store, content)
	default:
		err = errors.New("expected a file in the format PEM, JKS or PKCS#12")
	}
	if err != nil {
		return nil, fmt.Errorf("%s=%s: %w", setting, file, err)
	}
	return content, nil
}

// wrongPasswordError returns the error for a store or a key that the password in a setting does not
// open.
func (s clientSettings) wrongPasswordError(setting string) error {
	if s[setting] == "" {
		return fmt.Errorf("it needs a password: add %s=PASSWORD to the file of --command-config", setting)
	}
	return fmt.Errorf("the password in %s is wrong, or the file is damaged", setting)
}

// convertJKS converts a JKS file to PEM. A trust store gives its trusted certificates, and a key
// store gives its first private key, followed by that key's certificate chain.
func (s clientSettings) convertJKS(store string, content []byte) ([]byte, error) {
	password := s[store+".password"]
	jks := keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases())
	err := withJKSPassword(password, func(encoded []byte) error { return jks.Load(bytes.NewReader(content), encoded) })
	// A trust store needs its password only for the checksum at the end of the file. Like Java,
	// skip that check if no password is set.
	unchecked := store == trustStore && password == "" && len(jks.Aliases()) > 0
	if err != nil && !unchecked {
		return nil, s.wrongJKSPasswordError(store + ".password")
	}
	if store == trustStore {
		return trustedCertificates(jks), nil
	}
	for _, alias := range jks.Aliases() {
		if !jks.IsPrivateKeyEntry(alias) {
			continue
		}
		var entry keystore.PrivateKeyEntry
		err := withJKSPassword(cmp.Or(s["ssl.key.password"], password), func(encoded []byte) (err error) {
			entry, err = jks.GetPrivateKeyEntry(alias, encoded)
			return err
		})
		if err != nil {
			return nil, s.wrongJKSPasswordError("ssl.key.password")
		}
		text := keyAsPEM(entry.PrivateKey)
		for _, certificate := range entry.CertificateChain {
			text = append(text, certificateAsPEM(certificate.Content)...)
		}
		return text, nil
	}
	return nil, errNoKey
}

var errNoKey = errors.New("it has no private key; certificates to trust belong in ssl.truststore.location")

// trustedCertificates returns, as PEM, what Java trusts in a store: its certificate entries, and
// the first certificate in the chain of each private key.
func trustedCertificates(jks keystore.KeyStore) []byte {
	text := []byte{} // nil would stand for the certificates of this machine
	for _, alias := range jks.Aliases() {
		if entry, err := jks.GetTrustedCertificateEntry(alias); err == nil {
			text = append(text, certificateAsPEM(entry.Certificate.Content)...)
		}
		if chain, _ := jks.GetPrivateKeyEntryCertificateChain(alias); len(chain) > 0 {
			text = append(text, certificateAsPEM(chain[0].Content)...)
		}
	}
	return text
}

// convertPKCS12 converts a PKCS#12 file to PEM. A trust store gives all its certificates, and a key
// store gives its private key, followed by the certificates.
func (s clientSettings) convertPKCS12(store string, content []byte) ([]byte, error) {
	password := s[store+".password"]
	// The library refuses a password for a file without a checksum, so add one if it is missing.
	content = withChecksum(content, password)
	trusted, err := pkcs12.DecodeTrustStore(content, password)
	switch {
	case errors.Is(err, pkcs12.ErrIncorrectPassword), errors.Is(err, pkcs12.ErrDecryption):
		return nil, s.wrongPasswordError(store + ".password")
	case err == nil && store == keyStore:
		return nil, errNoKey
	case err == nil:
		return certificatesAsPEM(trusted), nil
	}
	// The file is not a pure trust store, so it should have a private key.
	key, first, others, err := pkcs12.DecodeChain(content, password)
	if err != nil {
		return nil, fmt.Errorf("it cannot be read as PKCS#12 (%s); convert it to PEM with openssl", strings.TrimPrefix(err.Error(), "pkcs12: "))
	}
	certificates := slices.Insert(others, 0, first)
	if store == trustStore {
		return certificatesAsPEM(certificates), nil
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	text := keyAsPEM(encoded)
	// The certificate that belongs to the key has to come first.
	for i, own := range certificates {
		if _, err := tls.X509KeyPair(certificateAsPEM(own.Raw), text); err == nil {
			return slices.Concat(text, certificateAsPEM(own.Raw), certificatesAsPEM(slices.Delete(certificates, i, i+1))), nil
		}
	}
	return nil, errors.New("none of its certificates belongs to its key")
}

func keyAsPEM(pkcs8 []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8})
}

func certificateAsPEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func certificatesAsPEM(certificates []*x509.Certificate) []byte {
	text := []byte{} // nil would stand for the certificates of this machine
	for _, certificate := range certificates {
		text = append(text, certificateAsPEM(certificate.Raw)...)
	}
	return text
}
