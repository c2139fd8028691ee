package zookeeper

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file logs in to ZooKeeper. The client library, go-zookeeper, supports no SASL, and does not
// know the error code with which a server demands a login. So this file sends the few requests that
// are needed over a raw connection. It first probes which kind of login a server wants, and then
// adds SASL to the library's connections if necessary.

// Opcodes and error codes of ZooKeeper's protocol.
const (
	opExists = 3
	opAuth   = 100
	opSASL   = 102
	opClose  = -11

	codeAuthFailed    = -115
	codeLoginRequired = -124
)

var (
	errLoginRequired = errors.New("the server requires a login")
	errWrongPassword = errors.New("the server does not accept this user or password for SASL")
	errNoDigestMD5   = errors.New("the server requires a login, but takes no password: it lacks a JAAS file or zookeeper.fips-mode=false, or uses Kerberos, which is not supported")
)

// login says how clients log in. With credentials and neither flag, they use ZooKeeper's auth
// scheme "digest". The zero value is for servers that require nothing.
type login struct {
	*systems.Credentials
	// requiresSASL is set if clients must use SASL with DIGEST-MD5 instead of the scheme "digest".
	requiresSASL bool
	// acceptsSASL is set if the server requires no login, but knows the user for SASL. Clients then
	// log in both ways, since an ACL may name either identity.
	acceptsSASL bool
	// refusesPassword is set if such a server has refused the password for SASL.
	refusesPassword bool
}

// chooseLogin finds out how the server at an address accepts clients. It tries no login, then SASL,
// and then the scheme "digest". If none works, it returns a systems.DeniedError with advice.
//
// Each attempt has its own session, since a server closes the connection after a failed SASL login,
// even if it knows the user for "digest". An error that has nothing to do with the login, such as a
// timeout, ends the search and is returned as it is.
func chooseLogin(ctx context.Context, access *systems.Credentials, address string) (login, error) {
	err := trySession(ctx, access, address, func(rawConn) error { return nil })
	if err == nil {
		return chooseOptionalLogin(ctx, access, address), nil
	}
	if !errors.Is(err, errLoginRequired) {
		return login{Credentials: access}, err
	}
	if access.User == "" {
		return login{}, &systems.DeniedError{Err: err, Advice: "set --user NAME, and ZOOKEEPER_PASSWORD or --password-file; for SASL, the server's JAAS file has them as user_NAME"}
	}
	err = trySession(ctx, access, address, func(w rawConn) error { return w.logInWithSASL(access) })
	needsOtherLogin := errors.Is(err, errNoDigestMD5) || errors.Is(err, errLoginRequired)
	switch {
	case errors.Is(err, errWrongPassword):
		return login{}, &systems.DeniedError{Err: err, Advice: access.Login()}
	case !needsOtherLogin:
		return login{Credentials: access, requiresSASL: true}, err
	}
	err = trySession(ctx, access, address, func(w rawConn) error { return w.logInWithDigest(access) })
	if errors.Is(err, errLoginRequired) {
		return login{}, &systems.DeniedError{Err: errNoDigestMD5}
	}
	return login{Credentials: access}, err
}

// chooseOptionalLogin tries SASL at a server that requires no login.
func chooseOptionalLogin(ctx context.Context, access *systems.Credentials, address string) login {
	if access == nil || access.User == "" {
		return login{Credentials: access}
	}
	// This login is optional, so it may use only a part of the time for connecting.
	ctx, cancel := context.WithTimeout(ctx, connectTimeout/3)
	defer cancel()
	err := trySession(ctx, access, address, func(w rawConn) error { return w.logInWithSASL(access) })
	return login{Credentials: access, acceptsSASL: err == nil, refusesPassword: errors.Is(err, errWrongPassword)}
}

// awaitLogin calls chooseLogin for the servers until one of them answers. It retries for a while,
// since they may be in an election.
func awaitLogin(ctx context.Context, access *systems.Credentials, addresses []string) (chosen login, err error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	err = systems.Patiently(ctx, func() error {
		return systems.OnAny(ctx, addresses, func(ctx context.Context, address string) (err error) {
			chosen, err = chooseLogin(ctx, access, address)
			return err
		})
	})
	if denied, ok := errors.AsType[*systems.DeniedError](err); ok { // drops the errors of servers that are down
		return chosen, denied
	}
	return chosen, err
}

// trySession opens a session, calls logIn, and returns nil if the server then answers a request.
func trySession(ctx context.Context, access *systems.Credentials, address string, logIn func(rawConn) error) error {
	conn, err := access.Dial(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	w := rawConn{conn}
	const timeoutMillis = 10_000
	if _, err := w.beginSession(timeoutMillis); err != nil {
		return fmt.Errorf("no session with %s: %w", address, access.Explain(err))
	}
	if err := logIn(w); err != nil {
		return err
	}
	const noWatch = 0
	if _, err := w.call(opExists, append(withLength([]byte("/")), noWatch)); err != nil {
		return err
	}
	_, _ = w.call(opClose, nil) // if this fails, the session expires by itself
	return nil
}

// rawConn speaks ZooKeeper's protocol directly, one request at a time. The library must not use the
// connection meanwhile.
type rawConn struct{ net.Conn }

// withLength prefixes b with its length, which is how the protocol encodes packets, strings and
// buffers.
func withLength(b []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...)
}

// readPacket reads the next packet, and returns it without its length. The result has at least
// responseHeaderSize bytes.
func (w rawConn) readPacket() ([]byte, error) {
	var size uint32
	if err := binary.Read(w, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size < responseHeaderSize || size > packetSize {
		return nil, fmt.Errorf("a packet of %d bytes is no answer of ZooKeeper", size)
	}
	content := make([]byte, size)
	_, err := io.ReadFull(w, content)
	return content, err
}

// responseHeaderSize covers the request id, the zxid and the error code. The response to a connect
// request begins with just as many bytes: the protocol version, the timeout and the session id.
const responseHeaderSize = 16

// grantedSession is a server's response to the request for a session.
type grantedSession struct {
	id      uint64
	timeout time.Duration
}

// beginSession requests a new session with a timeout.
func (w rawConn) beginSession(milliseconds int32) (grantedSession, error) {
	request := make([]byte, 4+8) // the version, and the last zxid
	request = binary.BigEndian.AppendUint32(request, uint32(milliseconds))
	request = binary.BigEndian.AppendUint64(request, 0)        // the session's id
	request = append(request, withLength(make([]byte, 16))...) // its password
	if _, err := w.Write(withLength(request)); err != nil {
		return grantedSession{}, err
	}
	response, err := w.readPacket()
	if err != nil {
		return grantedSession{}, err
	}
	timeout := time.Duration(binary.BigEndian.Uint32(response[4:])) * time.Millisecond
	return grantedSession{id: binary.BigEndian.Uint64(response[8:]), timeout: timeout}, nil
}

// call sends a request, and returns the body of the response. It returns errLoginRequired if the
// server demands or rejects a login, and ignores all other error codes.
func (w rawConn) call(op int32, body []byte) ([]byte, error) {
	const id = 0 // the library's own ids begin at 1
	request := binary.BigEndian.AppendUint32(nil, id)
	request = binary.BigEndian.AppendUint32(request, uint32(op))
	if _, err := w.Write(withLength(append(request, body...))); err != nil {
		return nil, err
	}
	response, err := w.readPacket()
	if err != nil {
		return nil, err
	}
	errorCode := int32(binary.BigEndian.Uint32(response[responseHeaderSize-4:]))
	switch errorCode {
	case codeLoginRequired, codeAuthFailed:
		return nil, errLoginRequired
	}
	return response[responseHeaderSize:], nil
}

func (w rawConn) logInWithDigest(access *systems.Credentials) error {
	body := make([]byte, 4) // a type, which servers ignore
	body = append(body, withLength([]byte("digest"))...)
	body = append(body, withLength([]byte(access.User+":"+access.Password))...)
	_, err := w.call(opAuth, body)
	return err
}

// logInWithSASL performs a DIGEST-MD5 login, and verifies that the server knows the password too.
// It returns errNoDigestMD5 if the server does not offer that mechanism.
func (w rawConn) logInWithSASL(access *systems.Credentials) error {
	challenge, err := w.exchangeSASLToken("")
	switch {
	case errors.Is(err, errLoginRequired), err == nil && challenge == "":
		return errNoDigestMD5
	case err != nil:
		return err
	}
	d := newDigestMD5(challenge, access.User, access.Password)
	proof, err := w.exchangeSASLToken(d.response())
	if errors.Is(err, errLoginRequired) || (err == nil && proof != d.serverProof()) {
		return errWrongPassword
	}
	return err
}

// exchangeSASLToken sends one SASL token, and returns the server's token.
func (w rawConn) exchangeSASLToken(token string) (string, error) {
	body, err := w.call(opSASL, withLength([]byte(token)))
	return string(body[min(4, len(body)):]), err // without the token's length
}

// saslSocket adds a SASL login to a connection of the library. Its first Read intercepts the
// server's connect response, logs in, and only then passes that response on. So every connection of
// a session is logged in before the library sends its first request.
type saslSocket struct {
	net.Conn
	access *systems.Credentials
	// onRefused is called if the server rejects the password or the mechanism.
	onRefused func(error)
	// unread is nil until the connect response has arrived. It then yields that response, followed
	// by the rest of the connection.
	unread io.Reader
}

func (s *saslSocket) Read(b []byte) (int, error) {
	if s.unread == nil {
		if err := s.logIn(); err != nil {
			return 0, err
		}
	}
	return s.unread.Read(b)
}

func (s *saslSocket) logIn() error {
	w := rawConn{s.Conn}
	connectResponse, err := w.readPacket()
	if err != nil {
		return err
	}
	s.unread = io.MultiReader(bytes.NewReader(withLength(connectResponse)), s.Conn)
	if sessionID := binary.BigEndian.Uint64(connectResponse[responseHeaderSize-8:]); sessionID == 0 { // the session has expired
		return nil
	}
	err = w.logInWithSASL(s.access)
	if errors.Is(err, errWrongPassword) || errors.Is(err, errNoDigestMD5) {
		s.onRefused(&systems.DeniedError{Err: err, Advice: s.access.Login()})
	}
	return err
}
