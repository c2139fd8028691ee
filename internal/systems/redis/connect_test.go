package redis

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestForeignServersWithTLSAndUsers(t *testing.T) {
	needs.Declare(t, needs.Servers)
	program, _, err := Software.Find(t.Context(), "")
	if err != nil {
		t.Skip("no Redis to run: ", err)
	}
	c, at := accesstest.NewCertificates(t, "alice"), accesstest.Addresses(t, 1)[0]
	accesstest.Start(t, at, local.Command{Path: program.Path, Env: program.Env(), Dir: t.TempDir(), Args: []string{
		"--port", "0", "--tls-port", accesstest.Port(at), "--bind", "127.0.0.1", "--save", "",
		"--tls-cert-file", c.Server, "--tls-key-file", c.ServerKey, "--tls-ca-cert-file", c.CA,
		"--user", "default", "off",
		"--user", "alice", "on", ">secret", "~stalemate-*", "+@read", "+@write", "+@scripting", "+@connection", "+role", "+info", "+wait",
		"--user", "bob", "on", ">secret", "~*", "+@connection",
	}})
	as := func(user, password string) *System {
		s := NewSystem()
		s.foreign = []string{at}
		s.access = systems.Access{CA: c.CA, Cert: c.ClientPEM, User: user, PasswordFile: accesstest.File(t, password), PasswordIn: "REDISCLI_AUTH"}
		return s
	}
	if err := accesstest.Use(t, as("alice", "secret"), pathMaster, pathAny); err != nil {
		t.Error(err)
	}
	accesstest.Refuse(t, as("alice", "wrong"), "clients logged in as alice, with the password from --password-file")
	accesstest.Refuse(t, as("bob", "secret"), "ACL SETUSER")
	nobody := as("", "")
	nobody.access.PasswordFile = ""
	accesstest.Refuse(t, nobody, "; set REDISCLI_AUTH or --password-file")
	plain := as("alice", "secret")
	plain.access.CA, plain.access.Cert = "", ""
	accesstest.Refuse(t, plain, "if the server requires TLS, set --tls-ca or --tls")
}

// Sentinels name the servers, and promote another one while clients are connected.
func TestForeignServersBehindSentinels(t *testing.T) {
	needs.Declare(t, needs.Servers)
	program, _, err := Software.Find(t.Context(), "")
	if err != nil {
		t.Skip("no Redis to run: ", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	at := accesstest.Addresses(t, 3)
	start := func(address string, args ...string) {
		accesstest.Start(t, address, local.Command{Path: program.Path, Env: program.Env(), Dir: t.TempDir(), Args: append(args, "--port", accesstest.Port(address), "--bind", "127.0.0.1")})
	}
	start(at[0], "--save", "", "--requirepass", "secret", "--masterauth", "secret")
	start(at[1], "--save", "", "--requirepass", "secret", "--masterauth", "secret", "--replicaof", "127.0.0.1", accesstest.Port(at[0]))
	start(at[2], accesstest.File(t, "sentinel monitor any 127.0.0.1 "+accesstest.Port(at[0])+` 1
sentinel auth-pass any secret
sentinel down-after-milliseconds any 1000
`), "--sentinel")
	s := NewSystem()
	s.foreign, s.access.PasswordFile = at[2:], accesstest.File(t, "secret")
	s.wait = 2
	accesstest.Refuse(t, s, "--wait 2: expected 0 to")
	s.wait = 0
	d := &directory{}
	err = systems.Await(ctx, systems.Foreign{}, "the Sentinel to know the replica", func() error {
		if known, err := d.info(ctx, at[2], "sentinel", "master0"); err != nil || !strings.Contains(known, "slaves=1") {
			return fmt.Errorf("it knows %q: %w", known, err)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := accesstest.Use(t, s, pathMaster, pathReplica, pathAny); err != nil {
		t.Fatal(err)
	}

	running, err := s.Start(ctx, systems.Connected, "", systems.Needs{})
	if err != nil {
		t.Fatal(err)
	}
	keys := running.Abilities().Registers("test", "")
	defer keys.Close()
	if o := keys.Create(ctx, keys.Nodes()[0], "k", histories.Int(0)); o.Err != nil {
		t.Fatal(o.Err)
	}
	writer, err := keys.Open(ctx, at[0], "")
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	d.access, err = s.access.Credentials()
	if err != nil {
		t.Fatal(err)
	}
	_, _ = d.ask(ctx, at[0], "SHUTDOWN", "NOSAVE") // there is no answer
	err = systems.Await(ctx, systems.Foreign{}, "a write at the new master", func() error {
		o := writer.Invoke(ctx, systems.Op{F: "write", Key: "k", Value: histories.Int(1)})
		return o.Err
	})
	if err == nil {
		err = keys.Remove(ctx)
	}
	if err != nil {
		t.Error(err)
	}
}
