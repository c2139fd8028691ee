package html

import (
	"fmt"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// laggingRun has a node n1 that is cut off at 1 s and serves stale reads until 3 s. Each node logs a
// request so many times in 10 ms, and n1 logs some unusual lines at 3.02 s.
func laggingRun(t *testing.T, requests int, unusual ...string) Input {
	r := record(t)
	r.op(100, 101, wrote(0, "k", "old", 1))
	r.fault(1000, "start-isolate-node", "n1")
	r.op(2000, 2001, wrote(0, "k", "new", 2))
	for at := 2099.0; at < 3000; at += 100 {
		r.op(at, at+1, read(1, "n1", "k", "old", 1))
	}
	r.fault(3500, "stop-isolate-node", "n1")
	r.op(19_000, 19_001, read(1, "n1", "k", "new", 2))
	var log []byte
	for at := time.Duration(0); at < 20*time.Second; at += 10 * time.Millisecond {
		for i := range 2 * requests {
			text := fmt.Sprintf("request %d of session 0x%x was served from the cache of the replica, without any trouble at all", i, int(at)*(i+7))
			log = serverlog.Line{At: at, Node: fmt.Sprint("n", 1+i%2), Text: text}.Append(log)
		}
		for _, text := range unusual {
			if at == 3020*time.Millisecond {
				log = serverlog.Line{At: at, Node: "n1", Text: text}.Append(log)
			}
		}
	}
	h := r.history()
	in := testInput(t, "lagging", h)
	in.Files = fstest.MapFS{runs.ServersFile: {Data: log}}
	return in
}
