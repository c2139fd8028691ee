package host

import (
	"context"
	"io"
	"net/http"
	"time"
)

// Store is the side of a node that clients see. Each channel gets at most one answer.
type Store interface {
	Get(key string) <-chan Answer
	// Put writes only if the key has the expected value, unless that is nil.
	Put(key, value string, expected *string) <-chan Answer
}

// Answer is the result of an operation, as HTTP has it.
type Answer struct {
	Status int
	Body   string
}

// The answers that mean the same in every store.
var (
	Done     = Answer{Status: http.StatusOK}
	Absent   = Answer{http.StatusNotFound, "no such key"}
	Mismatch = Answer{http.StatusPreconditionFailed, "another value"}
	Unknown  = Answer{http.StatusGatewayTimeout, "outcome unknown"}
)

// Await returns an answer, or Unknown if ctx is over first.
func Await(ctx context.Context, answer <-chan Answer) Answer {
	select {
	case a := <-answer:
		return a
	case <-ctx.Done():
		return Unknown
	}
}

// Handler serves a store to clients, who wait for at most timeout.
func Handler(s Store, timeout time.Duration) *http.ServeMux {
	reply := func(w http.ResponseWriter, r *http.Request, answer <-chan Answer) {
		ctx, cancel := context.WithTimeout(r.Context(), timeout)
		defer cancel()
		a := Await(ctx, answer)
		w.WriteHeader(a.Status)
		_, _ = io.WriteString(w, a.Body) // the client may have left
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /kv/{key}", func(w http.ResponseWriter, r *http.Request) { reply(w, r, s.Get(r.PathValue("key"))) })
	mux.HandleFunc("PUT /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		var expected *string
		if query := r.URL.Query(); query.Has("expected") {
			expected = new(query.Get("expected"))
		}
		reply(w, r, s.Put(r.PathValue("key"), string(value), expected))
	})
	return mux
}
