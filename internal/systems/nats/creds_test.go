package nats

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nkeys"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

type claims = map[string]any

// signed returns a token about a key, as "nsc" creates them. Its maker signs it.
func signed(t *testing.T, maker, about nkeys.KeyPair, expires time.Time, of claims) string {
	t.Helper()
	of["version"] = 2
	all := claims{"jti": "test", "iat": time.Now().Unix(), "iss": public(t, maker), "sub": public(t, about), "nats": of}
	if !expires.IsZero() {
		all["exp"] = expires.Unix()
	}
	body, err := json.Marshal(all)
	must(t, err)
	encode := base64.RawURLEncoding.EncodeToString
	text := encode([]byte(`{"typ":"JWT","alg":"ed25519-nkey"}`)) + "." + encode(body)
	signature, err := maker.Sign([]byte(text))
	must(t, err)
	return text + "." + encode(signature)
}

func public(t *testing.T, k nkeys.KeyPair) string {
	t.Helper()
	name, err := k.PublicKey()
	must(t, err)
	return name
}

func made(t *testing.T, create func() (nkeys.KeyPair, error)) nkeys.KeyPair {
	t.Helper()
	k, err := create()
	must(t, err)
	return k
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The users of these servers are known by their keys, which are in files of credentials.
func TestForeignServersWithCredentials(t *testing.T) {
	needs.Declare(t, needs.Servers)
	program, _, err := Software.Find(t.Context(), "")
	if err != nil {
		t.Skip("no NATS to run: ", err)
	}
	operator, account, other, stranger := made(t, nkeys.CreateOperator), made(t, nkeys.CreateAccount), made(t, nkeys.CreateAccount), made(t, nkeys.CreateAccount)
	limits := claims{"subs": -1, "data": -1, "payload": -1, "imports": -1, "exports": -1, "wildcards": true, "conn": -1, "leaf": -1}
	without := signed(t, operator, other, time.Time{}, claims{"type": "account", "limits": limits})
	for _, name := range []string{"mem_storage", "disk_storage", "streams", "consumer"} { // for JetStream
		limits[name] = -1
	}
	at := accesstest.Addresses(t, 1)[0]
	config := accesstest.File(t, fmt.Sprintf(`
listen: "%s"
jetstream { store_dir: "%s" }
operator: %s
system_account: %s
resolver: MEMORY
resolver_preload { %s: %s, %s: %s }
`, at, t.TempDir(), signed(t, operator, operator, time.Time{}, claims{"type": "operator"}), public(t, other),
		public(t, account), signed(t, operator, account, time.Time{}, claims{"type": "account", "limits": limits}), public(t, other), without))
	accesstest.Start(t, at, local.Command{Path: program.Path, Env: program.Env(), Args: []string{"-c", config}})
	as := func(account nkeys.KeyPair, expires time.Time) *System {
		user := made(t, nkeys.CreateUser)
		seed, err := user.Seed()
		must(t, err)
		s := NewSystem()
		s.foreign = []string{at}
		s.creds = accesstest.File(t, fmt.Sprintf("-----BEGIN NATS USER JWT-----\n%s\n------END NATS USER JWT------\n\n-----BEGIN USER NKEY SEED-----\n%s\n------END USER NKEY SEED------\n",
			signed(t, account, user, expires, claims{"type": "user", "subs": -1, "data": -1, "payload": -1}), seed))
		return s
	}
	if err := accesstest.Use(t, as(account, time.Time{}), pathGet, pathLeader, pathWatch); err != nil {
		t.Error(err)
	}
	accesstest.Refuse(t, as(other, time.Time{}), "needs JetStream")
	accesstest.Refuse(t, as(stranger, time.Time{}), "these servers do not know their account")
	accesstest.Refuse(t, as(account, time.Now().Add(-time.Hour)), "may have expired")
	nobody := NewSystem()
	nobody.foreign = []string{at}
	accesstest.Refuse(t, nobody, "--creds names a file with credentials")
	nobody.creds = "missing.creds"
	accesstest.Refuse(t, nobody, "no such file")
	nobody.creds = accesstest.File(t, "alice:secret")
	accesstest.Refuse(t, nobody, "expected a file from nsc")
}
