package kafka

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"fmt"
	"unicode/utf16"

	"golang.org/x/text/encoding/charmap"
)

// This file makes the Go libraries for JKS and PKCS#12 key stores treat passwords as Java does, so
// that a store which works with Kafka's own tools works here too.

// withJKSPassword calls open with the password in Latin-1 and, if that fails, in UTF-8. The library
// treats each byte as one character. So stores that Java wrote need Latin-1, and stores that the
// library wrote need UTF-8.
func withJKSPassword(password string, open func(encoded []byte) error) error {
	if latin1, err := charmap.ISO8859_1.NewEncoder().Bytes([]byte(password)); err == nil && open(latin1) == nil {
		return nil
	}
	return open([]byte(password))
}

// wrongJKSPasswordError returns the error for a JKS store that the password in a setting does not
// open. A password with characters outside Latin-1 may be right and still fail, so the error then
// names that limitation, and does not call the password wrong.
func (s clientSettings) wrongJKSPasswordError(setting string) error {
	if _, err := charmap.ISO8859_1.NewEncoder().String(s[setting]); err != nil {
		return fmt.Errorf("for JKS, only Latin-1 is supported in %s; convert the file with keytool -importkeystore -deststoretype pkcs12", setting)
	}
	return s.wrongPasswordError(setting)
}

// pkcs12File is the PFX structure of RFC 7292.
type pkcs12File struct {
	Version int
	Safe    struct {
		Type    asn1.ObjectIdentifier
		Content []byte `asn1:"tag:0,explicit"`
	}
	Checksum struct {
		MAC struct {
			Algorithm pkix.AlgorithmIdentifier
			Digest    []byte
		}
		Salt []byte
	} `asn1:"optional"`
}

var sha256ID = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 2, 1}

// withChecksum adds a checksum (MAC) to a PKCS#12 file that has none, since the library refuses a
// password for such a file. It returns any other content unchanged.
func withChecksum(content []byte, password string) []byte {
	var file pkcs12File
	if _, err := asn1.Unmarshal(content, &file); err != nil || file.Checksum.MAC.Digest != nil {
		return content
	}
	mac := hmac.New(sha256.New, checksumKey(password))
	mac.Write(file.Safe.Content)
	file.Checksum.MAC.Algorithm.Algorithm = sha256ID
	file.Checksum.MAC.Digest = mac.Sum(nil)
	completed, err := asn1.Marshal(file)
	if err != nil {
		return content
	}
	return completed
}

// checksumKey derives the MAC key as in appendix B.2 of RFC 7292, with one iteration and no salt.
func checksumKey(password string) []byte {
	const purposeMAC = 3
	var encoded []byte
	for _, unit := range utf16.Encode([]rune(password + "\x00")) {
		encoded = binary.BigEndian.AppendUint16(encoded, unit)
	}
	input := bytes.Repeat([]byte{purposeMAC}, sha256.BlockSize)
	// Append the password, repeated as needed to fill a whole number of blocks.
	for i := 0; i < len(encoded) || i%sha256.BlockSize != 0; i++ {
		input = append(input, encoded[i%len(encoded)])
	}
	key := sha256.Sum256(input)
	return key[:]
}
