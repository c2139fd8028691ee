package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// closeWait is how long a session may take to close in an orderly way before its
// connection is dropped.
const closeWait = 500 * time.Millisecond

// packetSize limits a request and an answer. Registers are small, and the library
// otherwise allocates 3 MB for every session.
const packetSize = 64 << 10

// Session is one ZooKeeper session with one server, or with any of several. It adds to the
// library's Conn what the library leaves to its users: it always ends in bounded time, even
// while its server is stopped or gone; it does not keep the socket of an expired session;
// and waiting for it takes a context.
type Session struct {
	*zk.Conn
	access login
	hosts  *hosts
	done   <-chan zk.Event // closed once the library's loop has ended
	// answerLimit is the size of the largest answer; 0 for any.
	answerLimit int
	// saslRefused is set once a server has refused the SASL that another one offered.
	saslRefused atomic.Bool
	// wrapper, if it is set, stands between the library and each socket.
	wrapper interface{ wrap(net.Conn) net.Conn }

	mu     sync.Mutex
	socket net.Conn
	failed error // why the last connection failed
	closed bool
	denied chan struct{} // closed once a server does not accept the client
	deny   sync.Once
	first  chan struct{} // closed at the first StateHasSession
	once   sync.Once     // for first
	end    sync.Once     // for Close
}

// OpenSession starts a session with the servers at the addresses, which need not be
// running yet. access may be nil. events is called for every event, from the library's own
// goroutines: it must not block.
func OpenSession(addresses []string, access *systems.Credentials, timeout time.Duration, events func(zk.Event)) (*Session, error) {
	return openSession(addresses, login{Credentials: access}, nil, timeout, events)
}

// openSession is like OpenSession, for a session that takes turns with others. shared may be nil.
func openSession(addresses []string, access login, shared *reconnectLimiter, timeout time.Duration, events func(zk.Event)) (*Session, error) {
	s := newSession(addresses, access)
	if shared != nil {
		s.hosts.turns = shared
	}
	if err := s.connect(timeout, events); err != nil {
		return nil, err
	}
	return s, nil
}

func newSession(addresses []string, access login) *Session {
	return &Session{access: access, hosts: newHosts(addresses...), answerLimit: packetSize, first: make(chan struct{}), denied: make(chan struct{})}
}

func (s *Session) connect(timeout time.Duration, events func(zk.Event)) error {
	addresses := s.hosts.addresses
	observe := func(e zk.Event) {
		if e.State == zk.StateHasSession {
			s.once.Do(func() { close(s.first) })
		}
		if events != nil {
			events(e)
		}
	}
	conn, done, err := zk.Connect(addresses, timeout,
		zk.WithHostProvider(s.hosts),
		zk.WithDialer(s.dial),
		zk.WithEventCallback(observe),
		zk.WithLogger(silent{}),
		zk.WithLogInfo(false),
		zk.WithMaxBufferSize(s.answerLimit),
		zk.WithMaxConnBufferSize(packetSize),
	)
	if err != nil {
		return fmt.Errorf("session with %s: %w", strings.Join(addresses, ", "), err)
	}
	s.Conn, s.done = conn, done
	return nil
}

// roundTripsOfTLS is how many times as long as TCP a handshake may take, with some room for a slow server.
const roundTripsOfTLS = 5

// dial opens the next socket and closes the previous one, which the library leaves
// open when it learns that its session expired.
func (s *Session) dial(network, address string, timeout time.Duration) (net.Conn, error) {
	if s.access.For(address) != nil { // the library allows one second, which is meant for TCP alone
		timeout *= roundTripsOfTLS
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	socket, err := s.access.Dial(ctx, network, address)
	if err != nil {
		s.fail(err)
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		_ = socket.Close()
		return nil, net.ErrClosed
	}
	if s.socket != nil {
		_ = s.socket.Close()
	}
	s.socket = socket
	if s.access.requiresSASL {
		socket = &saslSocket{Conn: socket, access: s.access.Credentials, onRefused: s.fail}
	}
	if s.access.acceptsSASL && !s.saslRefused.Load() {
		socket = &saslSocket{Conn: socket, access: s.access.Credentials, onRefused: func(error) { s.saslRefused.Store(true) }}
	}
	if s.wrapper != nil {
		return s.wrapper.wrap(socket), nil
	}
	return socket, nil
}

// fail notes why a connection has failed.
func (s *Session) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failed = err
	if _, denied := errors.AsType[*systems.DeniedError](err); denied {
		s.deny.Do(func() { close(s.denied) })
	}
}

// ready waits until the session is established for the first time, and logs in. The library
// repeats the login after each new connection.
func (s *Session) ready(ctx context.Context) error {
	select {
	case <-s.first:
	case <-s.denied:
		return s.why()
	case <-ctx.Done():
		return fmt.Errorf("no session with %s yet (%v): is the server up, and part of a quorum?", strings.Join(s.hosts.addresses, ", "), s.why())
	}
	if s.access.Credentials == nil || s.access.User == "" || s.access.requiresSASL {
		return nil
	}
	_, err := await(ctx, func(ctx context.Context) (struct{}, error) {
		err := zk.ErrConnectionClosed
		for errors.Is(err, zk.ErrConnectionClosed) && ctx.Err() == nil {
			err = s.AddAuth("digest", []byte(s.access.User+":"+s.access.Password))
		}
		return struct{}{}, err
	})
	if err != nil {
		return fmt.Errorf("login at %s: %w", strings.Join(s.hosts.addresses, ", "), err)
	}
	return nil
}

// why returns why there is no session.
func (s *Session) why() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed != nil {
		return s.failed
	}
	return errors.New(s.State().String())
}

// Close ends the session: in an orderly way if the server answers, otherwise by
// dropping the connection. The library's own Close limits its wait for the server but
// not for its connection loop, which holds all resources; this Close returns when
// both have ended.
func (s *Session) Close() error {
	s.end.Do(func() {
		goodbye := make(chan struct{})
		go func() {
			s.Conn.Close()
			close(goodbye)
		}()
		if !s.loopEnds(closeWait) {
			s.Abandon()
			for range s.done {
			}
		}
		<-goodbye
	})
	return nil
}

// loopEnds waits for the library's loop, and reports whether it ended in time.
func (s *Session) loopEnds(within time.Duration) bool {
	timer := time.NewTimer(within)
	defer timer.Stop()
	for {
		select {
		case _, open := <-s.done:
			if !open {
				return true
			}
		case <-timer.C:
			return false
		}
	}
}

// Abandon closes the connection without telling the server, and prevents new ones. The
// session still has to be closed.
func (s *Session) Abandon() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.disconnect()
	s.hosts.release()
}

// disconnect closes the socket.
func (s *Session) disconnect() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.socket != nil {
		_ = s.socket.Close()
	}
}

// silent is a logger that discards everything, since the library must not write into
// our output.
type silent struct{}

func (silent) Printf(string, ...any) {}

// await runs f, which blocks in the library, and waits for it until ctx is over. f
// then continues until the library returns, at the latest when the session is closed;
// its result is dropped, so what it did stays unknown. f gets ctx so that it can
// check it between two steps.
func await[T any](ctx context.Context, f func(context.Context) (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	results := make(chan result, 1)
	go func() {
		value, err := f(ctx)
		results <- result{value, err}
	}()
	select {
	case r := <-results:
		return r.value, r.err
	case <-ctx.Done():
		var none T
		return none, ended(ctx)
	}
}
