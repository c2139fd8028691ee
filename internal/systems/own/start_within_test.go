package own

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/preflight"
	"github.com/stalemate-io/stalemate/internal/systems"
)

const plainRequests = "read: GET /\nwrite: PUT /"

func TestStartWithinCoversTheFirstWrite(t *testing.T) {
	defer func(usual time.Duration) { beginTime = usual }(beginTime)
	beginTime = beginPause // the pause after the first refusal uses it up
	var requests atomic.Int32
	r := served(t, "register", plainRequests, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) <= 2 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	r.startWithin = time.Minute
	must(t, r.Create(t.Context(), "a", "k", preflight.Sample).Err)
}

func TestAShortStartWithinDoesNotShortenTheFirstWrite(t *testing.T) {
	for _, within := range []time.Duration{0, time.Millisecond} {
		if got := (&file{startWithin: within}).beginLimit(); got != beginTime {
			t.Errorf("with start-within %v the limit is %v, want %v", within, got, beginTime)
		}
	}
}

func TestAFirstWriteThatStaysRefusedSuggestsReady(t *testing.T) {
	t.Parallel()
	r := served(t, "register", plainRequests, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	err := r.Create(t.Context(), "a", "k", preflight.Sample).Err
	if !errors.As(err, new(*PreflightError)) || !containsAll(err.Error(), "raise start-within", "under ready") {
		t.Errorf("got %v", err)
	}
}

func TestOnlyATryThatFailsKeepsItsLogs(t *testing.T) {
	for node, fails := range map[string]bool{aNode: false, "processes:\n  n1: echo the cause; seq 30; exit 1\n": true} {
		s, err := read(t, node+aClient+aRead)
		must(t, err)
		s.startWithin = time.Minute
		temporary := t.TempDir()
		t.Setenv("TMPDIR", temporary)
		err = s.TryWith(t.Context(), systems.Processes, "register", Preflight{}, io.Discard)
		kept, _ := filepath.Glob(filepath.Join(temporary, "stalemate-try-*"))
		if (err != nil) != fails || (len(kept) > 0) != fails {
			t.Fatalf("kept %q after the error %v", kept, err)
		}
		if !fails {
			continue
		}
		log := filepath.Join(kept[0], "n1", "server.log")
		if text, _ := os.ReadFile(log); !strings.Contains(err.Error(), log) || !strings.Contains(string(text), "the cause") {
			t.Errorf("the log has %q, and the error is: %v", text, err)
		}
	}
}
