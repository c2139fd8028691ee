package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// lockedStore has registers behind HTTP. On its second node, reads hang after some have succeeded.
type lockedStore struct {
	values         sync.Map // by path
	reads, blocked atomic.Int32
	goodReads      int32
	unlocked       chan struct{}
}

func (s *lockedStore) serve(hangs bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			body, _ := io.ReadAll(r.Body)
			s.values.Store(r.URL.Path, string(body))
			return
		}
		if hangs && s.reads.Add(1) > s.goodReads {
			s.blocked.Add(1)
			<-s.unlocked // also after the client has hung up
		}
		value, _ := s.values.LoadOrStore(r.URL.Path, "0")
		fmt.Fprint(w, value)
	}
}

func TestACanaryBlocksOneHandlerOfANodeThatHangs(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for _, goodReads := range []int32{0, 5} {
		t.Run(fmt.Sprint("after ", goodReads, " reads"), func(t *testing.T) {
			t.Parallel()
			store := &lockedStore{goodReads: goodReads, unlocked: make(chan struct{})}
			var addresses []string
			for _, hangs := range []bool{false, true} {
				server := httptest.NewServer(store.serve(hangs))
				defer server.Close()
				addresses = append(addresses, server.Listener.Addr().String())
			}
			defer close(store.unlocked)
			dir := t.TempDir()
			write(t, dir, "store.yaml", fmt.Sprintf("addresses: {n1: %q, n2: %q}\nreads: {get: linearizable}\nclient:\n  read: GET /${key}\n  write: PUT /${key}\n", addresses[0], addresses[1]))
			out, code := stalemate(t, "", "watch", filepath.Join(dir, "store.yaml"), "--time=4s", "--rate=50", "--op-timeout=300ms")
			if code != exitUndecided || !strings.Contains(out, "no answer from n2") {
				t.Errorf("exit code %d: %s", code, out)
			}
			if blocked := store.blocked.Load(); blocked != 1 {
				t.Errorf("%d handlers are blocked:\n%s", blocked, out)
			}
		})
	}
}
