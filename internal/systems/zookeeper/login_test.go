package zookeeper

import (
	"errors"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestTheExampleOfRFC2831(t *testing.T) {
	d := newDigestMD5(`realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",qop="auth",algorithm=md5-sess,charset=utf-8`, "chris", "secret")
	d.uri = "imap/elwood.innosoft.com"
	d.clientNonce = "OA6MHXh6VqTrRk"
	if !strings.Contains(d.response(), ",response=d388dad90d4bbd760a152321f2143af7,") || d.serverProof() != "rspauth=ea40f60335c427b5527b84dbabcdfffd" {
		t.Errorf("got %s and %s", d.response(), d.serverProof())
	}
}

// requiring starts a server that requires a login, and returns a function that describes its clients.
func requiring(t *testing.T, javaOptions ...string) func(user, password string) *System {
	at := accesstest.Addresses(t, 1)[0]
	startAlone(t, at, "clientPortAddress=127.0.0.1\nclientPort="+accesstest.Port(at), javaOptions...)
	return func(user, password string) *System {
		s := NewSystem()
		s.Addresses = []string{at}
		s.Access = systems.Access{User: user}
		if password != "" {
			s.Access.PasswordFile = accesstest.File(t, password)
		}
		return s
	}
}

var requireSASL = []string{
	"-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "-Dzookeeper.sessionRequireClientSASLAuth=true",
}

func TestAServerThatRequiresSASL(t *testing.T) {
	needs.Declare(t, needs.Slow)
	jaas := accesstest.File(t, `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_alice="sécret"; };`)
	as := requiring(t, append(requireSASL, "-Djava.security.auth.login.config="+jaas)...)
	if err := accesstest.Use(t, as("alice", "sécret"), PathGet, PathWrite, PathWatch); err != nil {
		t.Fatal(err)
	}
	accesstest.Refuse(t, as("", ""), "the server requires a login; set --user")
	accesstest.Refuse(t, as("alice", "wrong"), "does not accept this user or password")

	alice := as("alice", "sécret")
	access, err := alice.credentials()
	if err != nil {
		t.Fatal(err)
	}
	s, err := openSession(alice.Addresses, login{Credentials: access, requiresSASL: true}, nil, DefaultSession, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.disconnect()
	err = systems.Patiently(t.Context(), func() error {
		_, _, err := s.Children("/")
		return err
	})
	if err != nil {
		t.Errorf("on a new connection: %v", err)
	}
}

func TestAServerThatRequiresAnotherLogin(t *testing.T) {
	needs.Declare(t, needs.Long)
	as := requiring(t, "-Dzookeeper.enforce.auth.enabled=true", "-Dzookeeper.enforce.auth.schemes=digest")
	if err := accesstest.Use(t, as("alice", "secret"), PathGet); err != nil {
		t.Error(err)
	}
	as = requiring(t, requireSASL...) // which has no passwords
	if _, err := as("alice", "secret").Start(t.Context(), systems.Connected, "", systems.Needs{}); !errors.Is(err, errNoDigestMD5) {
		t.Errorf("got %v", err)
	}
}

func TestAServerThatOffersSASL(t *testing.T) {
	needs.Declare(t, needs.Long)
	jaas := accesstest.File(t, `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_alice="secret"; };`)
	as := requiring(t, requireSASL[0], "-Djava.security.auth.login.config="+jaas)
	if err := accesstest.Use(t, as("bob", "only for digest"), PathGet); err != nil {
		t.Fatal(err)
	}
	servers, err := as("alice", "secret").Inspect(t.Context(), inflight.New())
	if err != nil {
		t.Fatal(err)
	}
	s, err := servers.Open(t.Context(), servers.Servers()[0])
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for path, acl := range map[string][]zk.ACL{
		"/sasl":   {{Perms: zk.PermAll, Scheme: "sasl", ID: "alice"}},
		"/digest": zk.DigestACL(zk.PermAll, "alice", "secret"),
	} {
		if _, err := s.session.Create(path, nil, 0, acl); err != nil {
			t.Fatal(err)
		}
		if _, _, err := s.Get(path); err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
}
