package etcd

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// TestWhatAnAnswerMeans has one member answer in every way that leaves something open or
// does not.
func TestWhatAnAnswerMeans(t *testing.T) {
	for _, c := range []struct {
		name   string
		status int
		body   string
		write  histories.Type
		read   histories.Type
	}{
		{"success", 200, `{"header":{"member_id":"7","revision":"12"},"succeeded":true,"kvs":[{"key":"aw==","value":"NQ==","mod_revision":"9"}]}`, histories.OK, histories.OK},
		{"a condition that is not met, and no such key", 200, `{"header":{"revision":"12"}}`, histories.Fail, histories.Fail},
		{"a refusal", 400, `{"code":3,"message":"etcdserver: request is too large"}`, histories.Fail, histories.Fail},
		{"no space, which may be noticed after the write", 429, `{"error":"etcdserver: mvcc: database space exceeded","code":8,"message":"etcdserver: mvcc: database space exceeded"}`, histories.Info, histories.Fail},
		{"a timeout in the cluster", 503, `{"code":14,"message":"etcdserver: request timed out, possibly due to previous leader failure"}`, histories.Info, histories.Fail},
		{"an answer that is no JSON", 200, `<html>`, histories.Info, histories.Fail},
		{"an error of a proxy", 502, `Bad Gateway`, histories.Info, histories.Fail},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(c.status)
				fmt.Fprint(w, c.body)
			}))
			defer server.Close()
			client := clientOf(t, strings.TrimPrefix(server.URL, "http://"))
			wrote := client.Invoke(t.Context(), systems.Op{F: "write", Key: "k", Value: histories.Int(5)})
			read := client.Invoke(t.Context(), systems.Op{F: "read", Key: "k", Path: pathLinearizable})
			if wrote.Type != c.write || read.Type != c.read {
				t.Errorf("a write is %v (%v), a read %v (%v): want %v and %v", wrote.Type, wrote.Err, read.Type, read.Err, c.write, c.read)
			}
			if c.read == histories.OK && (read.Value != histories.Int(5) || read.Version != histories.At(9) || wrote.Version != histories.At(12)) {
				t.Errorf("read %v at %v and wrote version %v", read.Value, read.Version, wrote.Version)
			}
		})
	}
	t.Run("a member that is not there took nothing", func(t *testing.T) {
		server := httptest.NewServer(nil)
		server.Close()
		o := clientOf(t, strings.TrimPrefix(server.URL, "http://")).Invoke(t.Context(), systems.Op{F: "write", Key: "k", Value: histories.Int(5)})
		if o.Type != histories.Fail {
			t.Errorf("the write is %v: %v", o.Type, o.Err)
		}
	})
	t.Run("a member that is silent may have taken it", func(t *testing.T) {
		release := make(chan struct{})
		server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-release }))
		defer server.Close()
		defer close(release)
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		o := clientOf(t, strings.TrimPrefix(server.URL, "http://")).Invoke(ctx, systems.Op{F: "write", Key: "k", Value: histories.Int(5)})
		if o.Type != histories.Info || !strings.Contains(o.Err.Error(), "timeout") {
			t.Errorf("the write is %v: %v", o.Type, o.Err)
		}
	})
}

func clientOf(t *testing.T, address string) systems.Client {
	r := &registers{names: []string{"e1"}, address: func(string) string { return address }, prefix: "p/"}
	c := r.client("e1", "")
	t.Cleanup(func() { c.Close() })
	return c
}

// TestAWatchGoesOnWhereItEnded has a member end each watch after two changes, or in the middle
// of the answer that tells of a third.
func TestAWatchGoesOnWhereItEnded(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var asked watchRequest
		if err := json.NewDecoder(r.Body).Decode(&asked); err != nil {
			t.Error(err)
		}
		for revision := asked.Create.Start; revision < asked.Create.Start+2; revision++ {
			fmt.Fprintf(w, `{"result":{"events":[{"kv":{"key":"cC8z","value":"%s","mod_revision":"%d"}}]}}`, base64.StdEncoding.EncodeToString(fmt.Append(nil, revision)), revision)
		}
		fmt.Fprint(w, `{"result":{"events":[{"kv":{"key":`)
	}))
	defer server.Close()
	r := &registers{names: []string{"e1"}, address: func(string) string { return strings.TrimPrefix(server.URL, "http://") }, prefix: "p/", first: 7}
	client, err := (&changes{registers: r, keys: 5}).Open(t.Context(), "e1", systems.Reader)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	next := int64(7)
	for begin := time.Now(); next < 13 && time.Since(begin) < 20*time.Second; {
		d := client.Do(t.Context(), true, nil)
		if d.Err != nil {
			t.Fatal(d.Err)
		}
		for _, m := range d.Polled {
			value := next
			if next/2%5 != 3 {
				value = -next // it is told as a change of key 3, to which nobody sent it
			}
			if want := (systems.Message{Value: value, Offset: histories.At(next)}); m != want {
				t.Fatalf("told %v, want %v", m, want)
			}
			next++
		}
	}
	if next < 13 {
		t.Errorf("the watch ended before revision %d", next)
	}
}

func TestMembersUnderFaults(t *testing.T) {
	needs.Declare(t, needs.Servers)
	if _, _, err := Software.Find(t.Context(), ""); err != nil {
		t.Skip("no etcd to run: ", err)
	}
	breakAndRead(t, systems.Processes)
}

func TestContainedMembersUnderFaults(t *testing.T) {
	dockertest.Need(t)
	breakAndRead(t, systems.Containers)
}

// breakAndRead cuts the leader off from the others, pauses it and kills it.
func breakAndRead(t *testing.T, place systems.Place) {
	s := NewSystem()
	s.Bear(500 * time.Millisecond)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	running, err := s.Start(ctx, place, t.TempDir(), systems.Needs{})
	if err != nil {
		t.Fatal(err)
	}
	defer running.Close()
	if running.Links() == nil {
		t.Skip("links cannot be broken here")
	}
	keys := running.Abilities().Registers("test", "cas-register")
	if o := keys.Create(ctx, keys.Nodes()[0], "k", histories.Int(0)); o.Err != nil {
		t.Fatal(o.Err)
	}
	open := func(node, path string) systems.Client {
		c, err := keys.Open(ctx, node, path)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return c
	}
	written := int64(0)
	// write and read try until they succeed, or the time is up.
	try := func(c systems.Client, op systems.Op, within time.Duration) (o systems.Outcome) {
		ctx, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		for ctx.Err() == nil {
			if o = c.Invoke(ctx, op); o.Type == histories.OK {
				return o
			}
			time.Sleep(20 * time.Millisecond)
		}
		return o
	}
	write := func(node string) {
		t.Helper()
		written++
		if o := try(open(node, ""), systems.Op{F: "write", Key: "k", Value: histories.Int(written)}, 20*time.Second); o.Err != nil {
			t.Fatalf("writing through %s: %v", node, o.Err)
		}
	}
	// others gives the leader, and two members that are not.
	others := func() (leader, other, third string) {
		t.Helper()
		err := systems.Await(ctx, running, "a leader", func() (err error) {
			leader, err = running.Leader(ctx)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range running.Nodes() {
			if name != leader {
				other, third = name, other
			}
		}
		return leader, other, third
	}

	write("e1")
	leader, other, third := others()
	open(leader, pathWatch)
	for _, to := range []string{other, third} {
		if err := running.Links().Cut(leader, to); err != nil {
			t.Fatal(err)
		}
		if err := running.Links().Cut(to, leader); err != nil {
			t.Fatal(err)
		}
	}
	write(other)
	read := systems.Op{F: "read", Key: "k", Path: pathSerializable}
	if o := try(open(leader, pathSerializable), read, 5*time.Second); o.Value != histories.Int(written-1) || o.Node != leader {
		t.Errorf("the leader that is cut off answers %v (%v) as %s: want what it had, %d", o.Value, o.Err, o.Node, written-1)
	}
	read.Path = pathLinearizable
	if o := try(open(leader, pathLinearizable), read, time.Second); o.Type == histories.OK {
		t.Errorf("the leader that is cut off answers a linearizable read: %v", o.Value)
	}
	for _, to := range []string{other, third} {
		if err := running.Links().Heal(leader, to); err != nil {
			t.Fatal(err)
		}
		if err := running.Links().Heal(to, leader); err != nil {
			t.Fatal(err)
		}
	}

	leader, other, _ = others()
	if err := running.Pause(ctx, leader); err != nil {
		t.Fatal(err)
	}
	write(other)
	if err := running.Resume(ctx, leader); err != nil {
		t.Fatal(err)
	}
	leader, other, _ = others()
	if err := running.Kill(ctx, leader); err != nil {
		t.Fatal(err)
	}
	write(other)
	if err := running.Start(ctx, leader); err != nil {
		t.Fatal(err)
	}

	for _, path := range []string{pathLinearizable, pathSerializable, pathAny, pathWatch} {
		for _, node := range running.Nodes() {
			c, read := open(node, path), systems.Op{F: "read", Key: "k", Path: path}
			err := systems.Await(ctx, running, "the last value", func() error {
				if o := c.Invoke(ctx, read); o.Value != histories.Int(written) {
					return fmt.Errorf("%s by %s gives %v (%v): want %d", path, node, o.Value, o.Err, written)
				}
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		}
	}
	if err := keys.Close(); err != nil {
		t.Error(err)
	}
	if err := running.Close(); err != nil {
		t.Error(err)
	}
	log, err := running.Abilities().RegisterLog("test")
	if err != nil || !log.Complete || int64(len(log.Writes)) < written+1 {
		t.Fatalf("the log of %d writes is %+v, %v", written+1, log, err)
	}
	if last := log.Writes[len(log.Writes)-1]; last.Value != histories.Int(written) || last.Key != histories.String("k") {
		t.Errorf("the last write of the log is %+v", last)
	}
}
