package zookeeper

import (
	"crypto/md5"
	"crypto/rand"
	"fmt"
	"regexp"
	"strings"
	"unicode"
)

// digestMD5 is the client's side of one login by RFC 2831.
type digestMD5 struct {
	user, password, realm, uri string
	serverNonce, clientNonce   string
}

// quotedDirective matches a part of a challenge, such as nonce="OA6MG9tEQGm2hh".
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

func (d digestMD5) response() string {
	user := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(d.user)
	return fmt.Sprintf(`charset=utf-8,username="%s",realm="%s",nonce="%s",nc=00000001,cnonce="%s",digest-uri="%s",response=%s,qop=auth`,
		user, d.realm, d.serverNonce, d.clientNonce, d.uri, d.hash("AUTHENTICATE"))
}

// serverProof is what a server answers that knows the password too.
func (d digestMD5) serverProof() string { return "rspauth=" + d.hash("") }

func (d digestMD5) hash(method string) string {
	secret := md5.Sum([]byte(toLatin1(d.user) + ":" + d.realm + ":" + toLatin1(d.password)))
	a1 := md5.Sum(fmt.Appendf(secret[:], ":%s:%s", d.serverNonce, d.clientNonce))
	a2 := md5.Sum([]byte(method + ":" + d.uri))
	return fmt.Sprintf("%x", md5.Sum(fmt.Appendf(nil, "%x:%s:00000001:%s:auth:%x", a1, d.serverNonce, d.clientNonce, a2)))
}

// toLatin1 converts a text to ISO 8859-1, if that has all its characters.
func toLatin1(text string) string {
	var converted []byte
	for _, r := range text {
		if r > unicode.MaxLatin1 {
			return text
		}
		converted = append(converted, byte(r))
	}
	return string(converted)
}
