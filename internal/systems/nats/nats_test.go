package nats

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestWhatAnErrorMeansForAWrite(t *testing.T) {
	for _, c := range []struct {
		err  error
		want histories.Type
	}{
		{fmt.Errorf("%w: 12", jetstream.ErrKeyRevisionMismatch), histories.Fail},
		{nats.ErrReconnectBufExceeded, histories.Fail},
		{context.DeadlineExceeded, histories.Info},
		{jetstream.ErrNoStreamResponse, histories.Info},
		{nats.ErrConnectionClosed, histories.Info},
		{nats.ErrDisconnected, histories.Info},
		{errors.New("anything else"), histories.Info},
	} {
		if got := writeType(c.err); got != c.want {
			t.Errorf("%v: %v, want %v", c.err, got, c.want)
		}
	}
}

func TestServersWhoseLeaderIsKilled(t *testing.T) {
	needs.Declare(t, needs.Servers)
	if _, _, err := Software.Find(t.Context(), ""); err != nil {
		t.Skip("no NATS to run: ", err)
	}
	killLeader(t, systems.Processes)
}

func TestContainedServersWhoseLeaderIsKilled(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dockertest.Need(t)
	killLeader(t, systems.Containers)
}

// killLeader writes before and after the leader was killed, and reads along every path.
func killLeader(t *testing.T, place systems.Place) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	running, err := NewSystem().Start(ctx, place, t.TempDir(), systems.Needs{})
	if err != nil {
		t.Fatal(err)
	}
	defer running.Close()
	c := running.(*cluster)
	listServers(t, c)
	keys := c.Registers("test", "cas-register")
	if o := keys.Create(ctx, keys.Nodes()[0], "k", histories.Int(0)); o.Err != nil {
		t.Fatal(o.Err)
	}
	open := func(node, path string) systems.Client {
		t.Helper()
		client, err := keys.Open(ctx, node, path)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { client.Close() })
		return client
	}
	one, other := open("n1", ""), open("n2", "")
	late := systems.Op{F: "cas", Key: "k", Value: histories.Int(9), Conditional: true}
	if err := one.Prepare(ctx, &late); err != nil || late.Expected != histories.Int(0) {
		t.Fatalf("expected is %v, want 0; %v", late.Expected, err)
	}
	if o := other.Invoke(ctx, systems.Op{F: "write", Key: "k", Value: histories.Int(1)}); o.Type != histories.OK || o.Version != histories.At(2) {
		t.Fatalf("a write is %+v", o)
	}
	if o := one.Invoke(ctx, late); o.Type != histories.Fail {
		t.Errorf("a write on an old version is %+v", o)
	}

	leader, err := c.Leader(ctx)
	if err != nil {
		t.Fatal(err)
	}
	questions := c.Leadership()
	awaitRoles(ctx, t, c, questions)
	if err := c.Kill(ctx, leader); err != nil {
		t.Fatal(err)
	}
	survivor := c.Nodes()[0]
	if survivor == leader {
		survivor = c.Nodes()[1]
	}
	writer, value := open(survivor, ""), int64(1)
	err = systems.Await(ctx, c, "a write without the old leader", func() error {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		value++
		return writer.Invoke(ctx, systems.Op{F: "write", Key: "k", Value: histories.Int(value)}).Err
	})
	if err != nil {
		t.Fatal(err)
	}
	open(survivor, pathWatch) // a watch must start although a server is down
	if err := c.Start(ctx, leader); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{pathGet, pathLeader, pathWatch} {
		for _, node := range c.Nodes() {
			reader := open(node, path)
			err := systems.Await(ctx, c, "the last value", func() error {
				ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
				defer cancel()
				if o := reader.Invoke(ctx, systems.Op{F: "read", Key: "k", Path: path}); o.Value != histories.Int(value) {
					return fmt.Errorf("%s by %s gives %v (%v), want %d", path, node, o.Value, o.Err, value)
				}
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		}
	}
	awaitRoles(ctx, t, c, questions)
	if err := keys.Close(); err != nil {
		t.Error(err)
	}
	log, err := c.Log("test")
	if err != nil {
		t.Fatal(err)
	}
	if n := len(log.Writes); !log.Complete || n < 3 || log.Writes[0].Value != histories.Int(0) || log.Writes[n-1].Value != histories.Int(value) {
		t.Errorf("the log is %+v, want one from 0 to %d", log, value)
	}
}

// awaitRoles waits until the leader says that it leads, and all others that they do not.
func awaitRoles(ctx context.Context, t *testing.T, c *cluster, questions systems.Leadership) {
	t.Helper()
	err := systems.Await(ctx, c, "each server to tell its role", func() error {
		leader, err := c.Leader(ctx)
		for _, node := range questions.Nodes {
			role, err := questions.Roles(ctx, node)
			if err != nil || role[0] != (systems.OwnRole{Known: true, Leads: node == leader}) {
				return fmt.Errorf("%s leads, and %s says %+v, %v", leader, node, role, err)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
