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

	"github.com/stalemate-io/stalemate/systems"
)

// The library has no SASL, and does not know the error with which a server demands a login. This file
// speaks the few requests that both take.

// The types of requests, and the errors of answers.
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

// login says how clients log in. The zero value is for servers that require nothing.
type login struct {
	*systems.Credentials
	// requiresSASL is set if they use SASL with DIGEST-MD5, and not the scheme digest.
	requiresSASL bool
	// acceptsSASL is set if they use both, since a server knows their user for SASL without requiring a login.
	// An ACL may then name either.
	acceptsSASL bool
}

// chooseLogin returns how a server lets clients in, or a DeniedError. SASL is tried in a session of its
// own, since a server closes the connection of a user that it knows only for the scheme digest.
func chooseLogin(ctx context.Context, access *systems.Credentials, address string) (login, error) {
	err := trySession(ctx, access, address, func(rawConn) error { return nil })
	if !errors.Is(err, errLoginRequired) {
		return login{Credentials: access, acceptsSASL: err == nil && acceptsSASL(ctx, access, address)}, err
	}
	if access.User == "" {
		return login{}, &systems.DeniedError{Err: err, Advice: "set --user NAME, and ZOOKEEPER_PASSWORD or --password-file; for SASL, the server's JAAS file has them as user_NAME"}
	}
	err = trySession(ctx, access, address, func(w rawConn) error { return w.logInWithSASL(access) })
	switch {
	case errors.Is(err, errWrongPassword):
		return login{}, &systems.DeniedError{Err: err, Advice: access.Login()}
	case !errors.Is(err, errNoDigestMD5) && !errors.Is(err, errLoginRequired):
		return login{Credentials: access, requiresSASL: true}, err
	}
	err = trySession(ctx, access, address, func(w rawConn) error { return w.logInWithDigest(access) })
	if errors.Is(err, errLoginRequired) {
		return login{}, &systems.DeniedError{Err: errNoDigestMD5}
	}
	return login{Credentials: access}, err
}

// acceptsSASL reports whether a server that requires no login knows the user for SASL.
func acceptsSASL(ctx context.Context, access *systems.Credentials, address string) bool {
	if access == nil || access.User == "" {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout/3)
	defer cancel()
	return trySession(ctx, access, address, func(w rawConn) error { return w.logInWithSASL(access) }) == nil
}

// awaitLogin is like chooseLogin for the first of some servers that answers. They may be in an election.
func awaitLogin(ctx context.Context, access *systems.Credentials, addresses []string) (chosen login, err error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	err = systems.Patiently(ctx, func() error {
		return systems.OnAny(ctx, addresses, func(ctx context.Context, address string) (err error) {
			chosen, err = chooseLogin(ctx, access, address)
			return err
		})
	})
	if denied, ok := errors.AsType[*systems.DeniedError](err); ok { // without the errors of servers that are down
		return chosen, denied
	}
	return chosen, err
}

// trySession returns nil if a server answers a request in a new session, after logIn.
func trySession(ctx context.Context, access *systems.Credentials, address string, logIn func(rawConn) error) error {
	conn, err := access.Dial(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	w := rawConn{conn}
	if err := w.beginSession(); err != nil {
		return fmt.Errorf("no session with %s: %w", address, access.Explain(err))
	}
	if err := logIn(w); err != nil {
		return err
	}
	const noWatch = 0
	if _, err := w.call(opExists, append(withLength([]byte("/")), noWatch)); err != nil {
		return err
	}
	_, _ = w.call(opClose, nil) // or else the session expires
	return nil
}

// rawConn is a connection on which nobody else sends requests.
type rawConn struct{ net.Conn }

// withLength returns bytes after their number, as packets, strings and buffers are sent.
func withLength(b []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...)
}

// readPacket returns the content of the next packet, which has at least as many bytes as a header.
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

// responseHeaderSize is the size of the id of the request, the zxid and the error. The answer to a request for a
// session begins with as many bytes: a version, the timeout and the session's id.
const responseHeaderSize = 16

func (w rawConn) beginSession() error {
	const timeout = 10 * time.Second
	request := make([]byte, 4+8) // the version, and the last zxid
	request = binary.BigEndian.AppendUint32(request, uint32(timeout.Milliseconds()))
	request = binary.BigEndian.AppendUint64(request, 0)        // the session's id
	request = append(request, withLength(make([]byte, 16))...) // its password
	if _, err := w.Write(withLength(request)); err != nil {
		return err
	}
	_, err := w.readPacket()
	return err
}

// call sends a request, and returns the body of its answer. Only a refusal of the login is an error of the server.
func (w rawConn) call(op int32, body []byte) ([]byte, error) {
	const id = 0 // which the library does not begin with
	request := binary.BigEndian.AppendUint32(nil, id)
	request = binary.BigEndian.AppendUint32(request, uint32(op))
	if _, err := w.Write(withLength(append(request, body...))); err != nil {
		return nil, err
	}
	response, err := w.readPacket()
	if err != nil {
		return nil, err
	}
	switch int32(binary.BigEndian.Uint32(response[responseHeaderSize-4:])) {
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

// exchangeSASLToken sends a token of SASL, and returns that of the server.
func (w rawConn) exchangeSASLToken(token string) (string, error) {
	body, err := w.call(opSASL, withLength([]byte(token)))
	return string(body[min(4, len(body)):]), err
}

// saslSocket logs in between the server's grant of a session and the library's reading of it. So each
// connection of a session is logged in before its first request.
type saslSocket struct {
	net.Conn
	access    *systems.Credentials
	onRefused func(error)
	// unread is nil before the grant. Afterwards it has the grant, and then what the server sends.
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
