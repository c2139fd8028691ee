package nats

import (
	"fmt"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestForeignServersWithTLSAndUsers(t *testing.T) {
	needs.Declare(t, needs.Servers)
	program, _, err := Software.Find(t.Context(), "")
	if err != nil {
		t.Skip("no NATS to run: ", err)
	}
	c, at := accesstest.NewCertificates(t, "alice"), accesstest.Addresses(t, 1)[0]
	config := accesstest.File(t, fmt.Sprintf(`
listen: "%s"
jetstream { store_dir: "%s" }
tls { cert_file: "%s", key_file: "%s", ca_file: "%s", verify: true }
accounts { TEST { jetstream: enabled, users: [{ user: alice, password: secret }] }, OTHER { users: [{ user: bob, password: secret }] } }
`, at, t.TempDir(), c.Server, c.ServerKey, c.CA))
	accesstest.Start(t, at, local.Command{Path: program.Path, Env: program.Env(), Args: []string{"-c", config}})
	as := func(user, password string) *System {
		s := NewSystem()
		s.foreign = []string{at}
		s.access = systems.Access{CA: c.CA, Cert: c.ClientPEM, User: user, PasswordFile: accesstest.File(t, password), PasswordIn: "NATS_PASSWORD"}
		return s
	}
	if err := accesstest.Use(t, as("alice", "secret"), pathGet, pathLeader, pathWatch); err != nil {
		t.Error(err)
	}
	accesstest.Refuse(t, as("alice", "wrong"), "clients logged in as alice, with the password from --password-file")
	accesstest.Refuse(t, as("bob", "secret"), "needs JetStream")
	anonymous := as("alice", "secret")
	anonymous.access.Cert = ""
	accesstest.Refuse(t, anonymous, "set --tls-cert and --tls-key")
	plain := as("alice", "secret")
	plain.access.CA, plain.access.Cert = "", ""
	accesstest.Refuse(t, plain, "--tls-ca")
}
