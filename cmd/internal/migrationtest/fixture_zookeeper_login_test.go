package migrationtest

import (
	"bytes"
	"crypto/md5"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"regexp"
	"time"
)

// The ZooKeeper library has no SASL, so this file adds a login with DIGEST-MD5 (RFC 2831). It does not
// share the product's login, because the fixture has to confirm states independently of the product.

// dialZooKeeperAsKafka returns a connection that logs in as kafkaZooKeeperUser.
func dialZooKeeperAsKafka(network, address string, timeout time.Duration) (net.Conn, error) {
	conn, err := net.DialTimeout(network, address, timeout)
	if err != nil {
		return nil, err
	}
	return &saslConn{Conn: conn}, nil
}

// saslConn holds back the server's first packet, which grants the session, until it has logged in.
// The library sends no request before it has read that packet, so none can precede the login.
type saslConn struct {
	net.Conn
	// afterLogin is nil until the login. Then it yields the first packet and the rest of the connection.
	afterLogin io.Reader
}

func (s *saslConn) Read(buffer []byte) (int, error) {
	if s.afterLogin == nil {
		grant, err := readPacket(s.Conn)
		if err != nil {
			return 0, err
		}
		// The session id follows the version and the timeout. It is 0 if the session has expired.
		hasSession := len(grant) >= 16 && binary.BigEndian.Uint64(grant[8:]) != 0
		if hasSession {
			if err := logInWithDigestMD5(s.Conn, kafkaZooKeeperUser); err != nil {
				return 0, err
			}
		}
		s.afterLogin = io.MultiReader(bytes.NewReader(withLength(grant)), s.Conn)
	}
	return s.afterLogin.Read(buffer)
}

var noncePattern = regexp.MustCompile(`nonce="([^"]*)"`)

func logInWithDigestMD5(conn net.Conn, u user) error {
	const (
		realm = "zk-sasl-md5"
		uri   = "zookeeper/" + realm
	)
	challenge, err := exchangeSASLToken(conn, "")
	if err != nil {
		return err
	}
	match := noncePattern.FindSubmatch(challenge)
	if match == nil {
		return fmt.Errorf("the challenge %q has no nonce", challenge)
	}
	serverNonce := match[1]
	clientNonce := rand.Text()

	secret := md5.Sum([]byte(u.name + ":" + realm + ":" + u.password))
	a1 := md5.Sum(fmt.Appendf(secret[:], ":%s:%s", serverNonce, clientNonce))
	a2 := md5.Sum([]byte("AUTHENTICATE:" + uri))
	proof := md5.Sum(fmt.Appendf(nil, "%x:%s:00000001:%s:auth:%x", a1, serverNonce, clientNonce, a2))
	response := fmt.Sprintf(`charset=utf-8,username="%s",realm="%s",nonce="%s",nc=00000001,cnonce="%s",digest-uri="%s",response=%x,qop=auth`,
		u.name, realm, serverNonce, clientNonce, uri, proof)
	_, err = exchangeSASLToken(conn, response)
	return err
}

// exchangeSASLToken sends a token, and returns the body of the server's response.
func exchangeSASLToken(conn net.Conn, token string) ([]byte, error) {
	const (
		requestID = 0
		saslOp    = 102
		// A response begins with the request's id, a zxid and an error code.
		errorCodeOffset = 12
		headerSize      = 16
	)
	request := binary.BigEndian.AppendUint32(nil, requestID)
	request = binary.BigEndian.AppendUint32(request, saslOp)
	request = append(request, withLength([]byte(token))...)
	if _, err := conn.Write(withLength(request)); err != nil {
		return nil, err
	}
	response, err := readPacket(conn)
	if err != nil {
		return nil, err
	}
	if len(response) < headerSize {
		return nil, fmt.Errorf("the SASL response has only %d bytes", len(response))
	}
	if code := int32(binary.BigEndian.Uint32(response[errorCodeOffset:])); code != 0 {
		return nil, fmt.Errorf("ZooKeeper refused the login with error %d", code)
	}
	return response[headerSize:], nil
}

func withLength(content []byte) []byte {
	length := binary.BigEndian.AppendUint32(nil, uint32(len(content)))
	return append(length, content...)
}

func readPacket(conn net.Conn) ([]byte, error) {
	var length uint32
	if err := binary.Read(conn, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	content := make([]byte, length)
	_, err := io.ReadFull(conn, content)
	return content, err
}
