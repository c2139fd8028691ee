package zookeeper

import (
	"crypto/md5"
	"crypto/rand"
	"fmt"
	"regexp"
	"strings"

	"golang.org/x/text/encoding/charmap"
)

// digestMD5 is the client's side of one SASL login with DIGEST-MD5 (RFC 2831), which ZooKeeper uses
// for passwords. The server sends a challenge, the client answers with response, and the server
// must then send serverProof.
type digestMD5 struct {
	user, password, realm, uri string
	serverNonce, clientNonce   string
}

// quotedDirective matches one directive of a challenge, such as nonce="OA6MG9tEQGm2hh".
var quotedDirective = regexp.MustCompile(`(\w+)="([^"]*)"`)

func newDigestMD5(challenge, user, password string) digestMD5 {
	directives := map[string]string{}
	for _, match := range quotedDirective.FindAllStringSubmatch(challenge, -1) {
		directives[match[1]] = match[2]
	}
	return digestMD5{
		user: user, password: password, realm: directives["realm"], uri: "zookeeper/zk-sasl-md5",
		serverNonce: directives["nonce"], clientNonce: rand.Text(),
	}
}

// response returns the client's answer to the challenge.
func (d digestMD5) response() string {
	user := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(d.user)
	return fmt.Sprintf(`charset=utf-8,username="%s",realm="%s",nonce="%s",nc=00000001,cnonce="%s",digest-uri="%s",response=%s,qop=auth`,
		user, d.realm, d.serverNonce, d.clientNonce, d.uri, d.hash("AUTHENTICATE"))
}

// serverProof returns the answer of a server that knows the password too.
func (d digestMD5) serverProof() string { return "rspauth=" + d.hash("") }

// hash computes the response value of section 2.1.2.1 of the RFC. method is "AUTHENTICATE" for the
// client's value, and empty for the server's.
func (d digestMD5) hash(method string) string {
	secret := md5.Sum([]byte(toLatin1(d.user) + ":" + d.realm + ":" + toLatin1(d.password)))
	a1 := md5.Sum(fmt.Appendf(secret[:], ":%s:%s", d.serverNonce, d.clientNonce))
	a2 := md5.Sum([]byte(method + ":" + d.uri))
	return fmt.Sprintf("%x", md5.Sum(fmt.Appendf(nil, "%x:%s:00000001:%s:auth:%x", a1, d.serverNonce, d.clientNonce, a2)))
}

// toLatin1 converts a text to ISO 8859-1, as the RFC requires for user names and passwords. It
// returns the text unchanged if some character does not fit.
func toLatin1(text string) string {
	converted, err := charmap.ISO8859_1.NewEncoder().String(text)
	if err != nil {
		return text
	}
	return converted
}
