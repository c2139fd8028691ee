package etcd

import (
	"errors"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestForeignMembersWithTLSAndUsers(t *testing.T) {
	needs.Declare(t, needs.Servers)
	program, _, err := Software.Find(t.Context(), "")
	if err != nil {
		t.Skip("no etcd to run: ", err)
	}
	c, at := accesstest.NewCertificates(t, ""), accesstest.Addresses(t, 2)
	accesstest.Start(t, at[0], local.Command{Path: program.Path, Env: program.Env(), Args: []string{
		"--data-dir=" + t.TempDir(), "--listen-client-urls=https://" + at[0], "--advertise-client-urls=https://" + at[0],
		"--listen-peer-urls=http://" + at[1], "--initial-advertise-peer-urls=http://" + at[1], "--initial-cluster=default=http://" + at[1],
		"--cert-file=" + c.Server, "--key-file=" + c.ServerKey, "--trusted-ca-file=" + c.CA, "--client-cert-auth",
		"--bcrypt-cost=4", "--unsafe-no-fsync", // or a login takes seconds on a busy machine
	}})
	as := func(user, password string) *System {
		s := NewSystem()
		s.foreign = at[:1]
		s.access = systems.Access{CA: c.CA, Cert: c.ClientPEM, User: user, PasswordIn: "ETCDCTL_PASSWORD"}
		if password != "" {
			s.access.PasswordFile = accesstest.File(t, password)
		}
		return s
	}
	if err := accesstest.Use(t, as("", ""), pathLinearizable); err != nil { // a cluster without users
		t.Fatal(err)
	}
	access, err := as("", "").access.Credentials()
	if err != nil {
		t.Fatal(err)
	}
	m := newMember("admin", at[0], access)
	defer m.close()
	addUsers(t, m)
	if err := accesstest.Use(t, as("alice", "secret"), pathLinearizable, pathSerializable, pathWatch); err != nil {
		t.Error(err)
	}
	accesstest.Refuse(t, as("alice", "wrong"), "clients logged in as alice, with the password from --password-file")
	accesstest.Refuse(t, as("bob", "secret"), "etcdctl role grant-permission")
	accesstest.Refuse(t, as("", ""), "clients did not log in; to do so, set --user and ETCDCTL_PASSWORD")
	anonymous := as("alice", "secret")
	anonymous.access.Cert = ""
	accesstest.Refuse(t, anonymous, "set --tls-cert and --tls-key")

	named := as("alice", "secret")
	named.access.Cert = c.Signed(t, "alice")
	accesstest.Refuse(t, named, "without a common name")

	// A login ends, and the client begins another one.
	if access, err = as("alice", "secret").access.Credentials(); err != nil {
		t.Fatal(err)
	}
	client := newMember("alice", at[0], access)
	defer client.close()
	ask := func() error {
		return client.call(t.Context(), "kv/range", rangeRequest{Key: []byte("stalemate-")}, &rangeResponse{})
	}
	err = ask()
	first := client.token
	root, rootErr := as("root", "secret").access.Credentials()
	if rootErr != nil {
		t.Fatal(rootErr)
	}
	admin := newMember("root", at[0], root)
	defer admin.close()
	ended := admin.call(t.Context(), "auth/user/changepw", some{"name": "alice", "password": "secret"}, &some{})
	err = errors.Join(err, ended, ask())
	if err != nil || client.token == first {
		t.Errorf("the token %s became %s: %v", first, client.token, err)
	}
}

type some = map[string]any

// addUsers adds root, alice with the role from docs/test-a-cluster.md, and bob without one.
func addUsers(t *testing.T, m *member) {
	t.Helper()
	for _, order := range []struct {
		what string
		some
	}{
		{"auth/user/add", some{"name": "root", "password": "secret"}}, {"auth/user/grant", some{"user": "root", "role": "root"}},
		{"auth/user/add", some{"name": "alice", "password": "secret"}}, {"auth/user/add", some{"name": "bob", "password": "secret"}},
		{"auth/role/add", some{"name": "test"}}, {"auth/user/grant", some{"user": "alice", "role": "test"}},
		{"auth/role/grant", some{"name": "test", "perm": some{"permType": "READWRITE", "key": []byte("stalemate-"), "range_end": []byte("stalemate.")}}},
		{"auth/enable", some{}},
	} {
		if err := m.call(t.Context(), order.what, order.some, &some{}); err != nil {
			t.Fatalf("%s: %v", order.what, err)
		}
	}
}
