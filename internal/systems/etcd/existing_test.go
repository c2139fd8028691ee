package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// existingMember starts a cluster of one member, and returns it with a connection of its operator.
func existingMember(t *testing.T, flags ...string) (*cluster, *member) {
	t.Helper()
	needs.Declare(t, needs.Servers)
	program, _, err := Software.Find(t.Context(), "")
	if err != nil {
		t.Skip("no etcd to run: ", err)
	}
	at := accesstest.Addresses(t, 2)
	accesstest.Start(t, at[0], local.Command{Path: program.Path, Env: program.Env(), Args: append(flags,
		"--data-dir="+t.TempDir(), "--listen-client-urls=http://"+at[0], "--advertise-client-urls=http://"+at[0], "--bcrypt-cost=4",
		"--listen-peer-urls=http://"+at[1], "--initial-advertise-peer-urls=http://"+at[1], "--initial-cluster=default=http://"+at[1],
	)})
	c := &cluster{Hosts: systems.Foreign(at[:1]), access: &systems.Credentials{}}
	succeed(t, c.awaitAll(t.Context()))
	m := newMember(at[0], at[0], &systems.Credentials{})
	t.Cleanup(m.close)
	return c, m
}

func eventually(t *testing.T, what string, cond func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), launch.Timeout)
	defer cancel()
	succeed(t, systems.Await(ctx, systems.Foreign{}, what, cond))
}

func awaitCached(t *testing.T, c *cache, want int64) {
	t.Helper()
	eventually(t, fmt.Sprint("the cache to hold ", want), func() error {
		if o := c.read(t.Context(), "stalemate-test/0"); o.Value != histories.Int(want) {
			return fmt.Errorf("%v, %v", o.Value, o.Err)
		}
		return nil
	})
}

func TestForeignMembersAreNotFilled(t *testing.T) {
	c, operator := existingMember(t, "--quota-backend-bytes=100000")
	r := c.registers("test")
	var o systems.Outcome
	n := int64(0)
	for ; o.Err == nil; n++ {
		o = r.Create(t.Context(), operator.name, "0", histories.Int(n))
	}
	if n < 10 || o.Type != histories.Fail || !strings.Contains(fmt.Sprint(r.Remarks()), "etcdctl compact") {
		t.Fatalf("write %d: %v, %v; remarks %q", n, o.Type, o.Err, r.Remarks())
	}
	succeed(t, operator.call(t.Context(), "kv/put", putRequest{[]byte("theirs"), make([]byte, 10_000)}, &some{}))

	r.space = nil
	for o.Err = nil; o.Err == nil; n++ {
		o = r.Create(t.Context(), operator.name, "0", histories.Int(n))
	}
	if o.Type != histories.Info || !strings.Contains(o.Err.Error(), "space exceeded") {
		t.Errorf("the write that exceeds the quota is %v: %v", o.Type, o.Err)
	}
}

func TestForeignWatchesAfterCompaction(t *testing.T) {
	c, operator := existingMember(t)
	r := c.registers("test")
	for n := range int64(3) {
		succeed(t, r.Create(t.Context(), operator.name, "0", histories.Int(n)).Err)
	}
	succeed(t, operator.call(t.Context(), "kv/compaction", some{"revision": r.first + 3}, &some{}))
	cache := r.openCache(operator.name)
	defer cache.close()
	awaitCached(t, cache, 2)
	succeed(t, r.Create(t.Context(), operator.name, "0", histories.Int(3)).Err)
	awaitCached(t, cache, 3)

	f := (&changes{registers: r, keys: 1}).newFollower(operator.name)
	defer f.Close()
	patience.Receive(t, f.ended)
	if d := f.Do(t.Context(), true, nil); d.Type != histories.Fail || !errors.Is(d.Err, errCompacted) || len(r.Remarks()) != 1 {
		t.Errorf("a client that needs every change got %+v; remarks %q", d, r.Remarks())
	}
}

func TestForeignClientsLogInAgain(t *testing.T) {
	for _, tokens := range []string{"simple", "jwt,sign-method=HS256,priv-key=" + accesstest.File(t, "a key")} {
		c, operator := existingMember(t, "--auth-token="+tokens)
		addUsers(t, operator)
		operator.access, c.access = &systems.Credentials{User: "root", Password: "secret"}, &systems.Credentials{User: "alice", Password: "secret"}
		r := c.registers("test")
		writer, err := r.Open(t.Context(), operator.name, "")
		succeed(t, err)
		defer writer.Close()
		cache := r.openCache(operator.name)
		defer cache.close()
		for n := range int64(3) {
			succeed(t, writer.Invoke(t.Context(), systems.Op{F: "write", Key: "0", Value: histories.Int(n)}).Err)
			awaitCached(t, cache, n)
			// This ends simple tokens, and makes the revision in the others old.
			succeed(t, operator.call(t.Context(), "auth/user/changepw", authRequest{"alice", "secret"}, &some{}))
			cache.resume()
		}
	}
}
