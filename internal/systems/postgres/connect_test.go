package postgres

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestForeignServersWithTLSAndUsers(t *testing.T) {
	needs.Declare(t, needs.Servers)
	in, err := Find(t.Context(), "")
	if err != nil {
		t.Skip(err)
	}
	dir, err := os.MkdirTemp("", "postgres-test-") // other users have to reach it
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	uid, gid, err := local.Nobody()
	if err == nil {
		err = os.Chown(dir, uid, gid)
	}
	if err != nil {
		t.Fatal(err)
	}
	data := filepath.Join(dir, "data")
	tell := func(name string, args ...string) error {
		_, err := places.Here().Run(t.Context(), in.command(dir, name, args...), dir)
		return err
	}
	if err := tell("initdb", "-D", data, "-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync"); err != nil {
		t.Fatal(err)
	}
	c, at := accesstest.NewCertificates(t, "alice"), accesstest.Addresses(t, 1)[0]
	write := func(name, text string, mode os.FileMode) string {
		t.Helper()
		path := filepath.Join(data, name)
		if err := os.WriteFile(path, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
		if err := os.Chown(path, uid, gid); err != nil {
			t.Fatal(err)
		}
		return path
	}
	key, err := os.ReadFile(c.ServerKey)
	if err != nil {
		t.Fatal(err)
	}
	write("server.key", string(key), 0o600) // PostgreSQL refuses keys that others may read
	write("pg_hba.conf", "local all all trust\nhostssl all all 127.0.0.1/32 scram-sha-256 clientcert=verify-ca\n", 0o600)
	server := in.command(dir, "postgres", "-D", data, "-p", accesstest.Port(at), "-c", "listen_addresses=127.0.0.1", "-c", "unix_socket_directories="+dir,
		"-c", "password_encryption=scram-sha-256", "-c", "ssl=on", "-c", "ssl_cert_file="+c.Server, "-c", "ssl_key_file=server.key", "-c", "ssl_ca_file="+c.CA, "-c", "dynamic_shared_memory_type=mmap")
	accesstest.Start(t, at, local.Command{Path: server.Path, Args: server.Args, Env: server.Env, NotRoot: true, Dir: data})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err = systems.Await(ctx, systems.Foreign{}, "the server to start", func() error {
		return tell("psql", "-h", dir, "-p", accesstest.Port(at), "-U", "postgres", "-c", "create user alice password 'secret'", "-c", "create user bob password 'secret'",
			"-c", "grant create on database postgres to alice")
	})
	if err != nil {
		t.Fatal(err)
	}

	as := func(user, password string) *System {
		s := NewSystem()
		s.Addresses = []string{at}
		s.Access.CA, s.Access.Cert, s.Access.User, s.Access.PasswordFile = c.CA, c.ClientPEM, user, accesstest.File(t, password)
		return s
	}
	t.Setenv("PGDATABASE", "postgres")
	if err := accesstest.Use(t, as("alice", "secret"), PathPrimary, PathAny); err != nil {
		t.Error(err)
	}
	accesstest.Refuse(t, as("alice", "wrong"), "clients logged in as alice, with the password from --password-file")
	accesstest.Refuse(t, as("bob", "secret"), "GRANT CREATE ON DATABASE postgres TO bob")
	anonymous := as("alice", "secret")
	anonymous.Access.Cert = ""
	accesstest.Refuse(t, anonymous, "set --tls-cert and --tls-key")
	other := as("alice", "secret")
	other.Access.CA = accesstest.NewCertificates(t, "bob").CA
	accesstest.Refuse(t, other, "--tls-ca")
}
