// Package keyvalue is a small replicated key-value store that speaks HTTP, for trying out
// experiment files and clients.
//
// This package serves the stalemate command, and is not meant to be imported. Its requests are:
//
//	GET /KEY    returns the value of a key, or 404
//	PUT /KEY    sets it to the body
//	GET /?role  returns leader if the node has followers, and otherwise follower
//
// A node with followers sends them every write, in order. So reads of followers may be
// behind, but never go back. Everything is in memory: a node that is killed forgets what it
// acknowledged.
package keyvalue

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Options describe a node.
type Options struct {
	Host string // the address to listen at
	Port int
	// Followers are the host:port of the nodes that get every write.
	Followers []string
	// Reorder sends each write after a random delay, so that an older value may arrive
	// last.
	Reorder bool
}

// version is the header that contains how often a key was written.
const version = "Version"

// pushed is the header that marks writes from another node.
const pushed = "Pushed"

type entry struct {
	value   string
	version int
}

type node struct {
	Options
	mu     sync.Mutex
	data   map[string]entry
	queues []chan *http.Request
}

// Serve runs a node until ctx is done.
func Serve(ctx context.Context, o Options) error {
	l, err := net.Listen("tcp", net.JoinHostPort(o.Host, strconv.Itoa(o.Port)))
	if err != nil {
		return err
	}
	n := &node{Options: o, data: map[string]entry{}}
	for range o.Followers {
		queue := make(chan *http.Request, 1<<16)
		n.queues = append(n.queues, queue)
		go func() {
			for r := range queue {
				push(ctx, r)
			}
		}()
	}
	server := &http.Server{Handler: n}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func (n *node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	key := r.URL.Path
	if key == "/" && r.URL.Query().Has("role") {
		fmt.Fprint(w, n.role())
		return
	}
	switch r.Method {
	case http.MethodGet:
		n.mu.Lock()
		e, ok := n.data[key]
		n.mu.Unlock()
		if !ok {
			http.NotFound(w, r)
			return
		}
		w.Header().Set(version, strconv.Itoa(e.version))
		fmt.Fprint(w, e.value)
	case http.MethodPut:
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		w.Header().Set(version, strconv.Itoa(n.write(key, string(body), r.Header)))
	default:
		http.Error(w, "expected GET or PUT", http.StatusMethodNotAllowed)
	}
}

func (n *node) role() string {
	if len(n.Followers) > 0 {
		return "leader"
	}
	return "follower"
}

// write sets a key and returns its version.
func (n *node) write(key, value string, h http.Header) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	e := entry{value, n.data[key].version + 1}
	if h.Get(pushed) != "" {
		e.version, _ = strconv.Atoi(h.Get(version))
	}
	n.data[key] = e
	for i, to := range n.Followers {
		r, err := http.NewRequest(http.MethodPut, "http://"+to+key, strings.NewReader(value))
		if err != nil {
			continue // the key is not valid in a URL
		}
		r.Header.Set(pushed, "yes")
		r.Header.Set(version, strconv.Itoa(e.version))
		if n.Reorder {
			time.AfterFunc(rand.N(100*time.Millisecond), func() { push(context.Background(), r) })
			continue
		}
		n.queues[i] <- r
	}
	return e.version
}

// push sends a write until it is answered. It sets no timeout: a request that was given up
// might still arrive, after newer ones.
func push(ctx context.Context, r *http.Request) {
	for ctx.Err() == nil {
		again := r.Clone(ctx)
		again.Body, _ = r.GetBody()
		answer, err := http.DefaultClient.Do(again)
		if err == nil {
			_, _ = io.Copy(io.Discard, answer.Body)
			answer.Body.Close()
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}
