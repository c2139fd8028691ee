package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// guarded starts a server that accepts only clients with a certificate, and returns its address.
func guarded(t *testing.T, c accesstest.Certificates) string {
	at := accesstest.Addresses(t, 1)[0]
	startAlone(t, at, fmt.Sprintf(`secureClientPortAddress=127.0.0.1
secureClientPort=%s
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
ssl.keyStore.location=%s
ssl.trustStore.location=%s
ssl.trustStore.type=PEM
`, accesstest.Port(at), c.ServerBoth, c.CA))
	return at
}

// startAlone starts a server with some lines of zoo.cfg, which let it listen at an address.
func startAlone(t *testing.T, at, settings string, javaOptions ...string) {
	needServers(t)
	in, err := Find(t.Context(), "", "")
	if err != nil {
		t.Skip(err)
	}
	// Debian's package does not name this part of Netty, which TLS needs.
	codec, err := filepath.Glob(filepath.Join(filepath.Dir(in.ClassPath[0]), "netty-codec.jar"))
	if err != nil {
		t.Fatal(err)
	}
	in.ClassPath = append(in.ClassPath, codec...)
	dir := t.TempDir()
	config := filepath.Join(dir, "zoo.cfg")
	text := "dataDir=" + dir + "\nadmin.enableServer=false\n" + settings
	o, err := Options{Dir: dir}.withDefaults()
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"zoo.cfg": text, "logback.xml": logbackXML, "log4j.properties": log4jProperties} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	args := javaArguments(o, in, dir)
	args[len(args)-1] = config
	accesstest.Start(t, at, local.Command{Path: in.Java, Args: append(javaOptions, args...)})
}

// TestAForeignEnsembleWithTLSAndUsers does what a run does, and everything that can be wrong.
func TestAForeignEnsembleWithTLSAndUsers(t *testing.T) {
	needs.Declare(t, needs.Slow)
	certificates, others := accesstest.NewCertificates(t, "alice"), accesstest.NewCertificates(t, "bob")
	at := guarded(t, certificates)
	as := func(user, path string) *System {
		s := NewSystem()
		s.Addresses = []string{at + path}
		s.Access.CA, s.Access.Cert = certificates.CA, certificates.ClientPEM
		if user != "" {
			s.Access.User, s.Access.PasswordFile = user, accesstest.File(t, user+"'s password\n")
		}
		return s
	}
	session := func(user string) *Session {
		t.Helper()
		access, err := as(user, "").Access.Credentials()
		if err != nil {
			t.Fatal(err)
		}
		s, err := OpenSession([]string{at}, access, time.Minute, nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := s.ready(ctx); err != nil {
			t.Fatal(err)
		}
		return s
	}
	alice, nobody := session("alice"), session("")
	if _, err := alice.Create("/hers", nil, 0, zk.DigestACL(zk.PermAll, "alice", "alice's password")); err != nil {
		t.Fatal(err)
	}

	if err := accesstest.Use(t, as("alice", "/hers"), PathGet, PathSync, PathWrite, PathCheck, PathWatch); err != nil {
		t.Error(err)
	}
	running, err := as("alice", "/hers").Start(t.Context(), systems.Connected, "", systems.Needs{})
	if err != nil {
		t.Fatal(err)
	}
	registers := running.Abilities().Registers("run", "")
	if o := registers.Create(t.Context(), at, "k0", histories.Int(0)); o.Err != nil {
		t.Fatal(o.Err)
	}
	writer, err := registers.Open(t.Context(), at, PathWrite) // has a znode of its own
	if err != nil {
		t.Fatal(err)
	}
	root := "/hers/stalemate-run"
	children, _, err := alice.Children(root)
	if err != nil || len(children) < 2 {
		t.Errorf("the run has the znodes %v: %v", children, err)
	}
	for _, child := range append(children, "") {
		znode := strings.TrimSuffix(root+"/"+child, "/")
		if _, _, err := nobody.Get(znode); !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("others may read %s: %v", znode, err)
		}
		if _, err := nobody.Set(znode, nil, -1); !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("others may write %s: %v", znode, err)
		}
	}
	if err := errors.Join(writer.Close(), registers.(*Registers).Remove(t.Context()), registers.Close()); err != nil {
		t.Error(err)
	}
	if left, _, err := alice.Children("/hers"); err != nil || len(left) > 0 {
		t.Errorf("the run left %v: %v", left, err)
	}

	for _, c := range []struct {
		rule, want string
		system     *System
		change     func(*systems.Access)
	}{
		{"a CA that did not sign the server's certificate", "--tls-ca", as("alice", ""), func(a *systems.Access) { a.CA = others.CA }},
		{"no client certificate", "--tls-cert and --tls-key", as("alice", ""), func(a *systems.Access) { a.Cert = "" }},
		{"a client certificate of another CA", "does not accept the certificate from --tls-cert", as("alice", ""), func(a *systems.Access) { a.Cert = others.ClientPEM }},
		{"no password", "set ZOOKEEPER_PASSWORD or --password-file", as("alice", ""), func(a *systems.Access) { a.PasswordFile = "" }},
		{"a path that does not exist", "create the path /none first", as("alice", "/none"), nil},
		{"a user without permission", "clients logged in as bob, with the password from --password-file. The ACL of /hers", as("bob", "/hers"), nil},
		{"no user", "clients did not log in", as("", "/hers"), nil},
		{"a certificate as the only login", "", as("", ""), nil},
	} {
		t.Run(c.rule, func(t *testing.T) {
			if c.change != nil {
				c.change(&c.system.Access)
			}
			if c.want != "" {
				accesstest.Refuse(t, c.system, c.want)
			} else if err := accesstest.Use(t, c.system); err != nil {
				t.Error(err)
			}
		})
	}
}
