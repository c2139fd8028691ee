// Command isr is a key-value store of Kafka's design: a controller, three brokers and one partition.
//
//	isr controller NAME PORT DIR BROKER=PORT...
//	isr broker     NAME PORT DIR controller=PORT BROKER=PORT...
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"
)

const (
	minISR     = 2
	session    = 400 * time.Millisecond // the controller waits this long for a heartbeat
	lease      = 300 * time.Millisecond // a broker trusts its session this long after sending one
	beatEvery  = 60 * time.Millisecond
	maxLag     = 500 * time.Millisecond // a follower that is behind for longer leaves the ISR
	fetchWait  = 100 * time.Millisecond
	rpcTimeout = 300 * time.Millisecond
	retryAfter = 20 * time.Millisecond
	checkpoint = 250 * time.Millisecond // how often the high watermark is written down
)

// identity tells the starts of a broker apart, and its disks.
type identity struct{ Boot, Disk int64 }

// metadata is what the controller decides. It is never changed in place.
type metadata struct {
	Version int // rises with every decision
	Epoch   int // rises with every election
	Leader  string
	ISR     []string
	Brokers map[string]identity
}

type heartbeat struct {
	From string
	ID   identity
}

// alterISR asks for a new ISR, on the basis of one version of the metadata.
type alterISR struct {
	From    string
	Version int
	ISR     []string
	Boots   map[string]int64 // of the brokers that join, when they caught up
}

var peers = map[string]string{}

func main() {
	log.SetFlags(log.Lmicroseconds | log.LUTC)
	if len(os.Args) < 6 || (planted != "" && !slices.Contains(bugs, planted)) {
		log.Fatalf("usage: [BUG=name] isr controller|broker NAME PORT DIR PEER=PORT...\nbugs: %v", bugs)
	}
	for _, arg := range os.Args[5:] {
		name, port, _ := strings.Cut(arg, "=")
		peers[name] = "http://127.0.0.1:" + port
	}
	listener, err := net.Listen("tcp", "127.0.0.1:"+os.Args[3])
	must(err)
	mux := http.NewServeMux()
	if os.Args[1] == "controller" {
		startController(mux, os.Args[4])
	} else {
		startBroker(mux, os.Args[2], os.Args[4])
	}
	must(http.Serve(listener, mux))
}

func must(err error) {
	if err != nil {
		log.Fatal("fatal: ", err)
	}
}

func call(ctx context.Context, peer, path string, request, reply any) error {
	ctx, cancel := context.WithTimeout(ctx, rpcTimeout)
	defer cancel()
	body, _ := json.Marshal(request)
	req, err := http.NewRequestWithContext(ctx, "POST", peers[peer]+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return errors.New(res.Status)
	}
	return json.NewDecoder(res.Body).Decode(reply)
}

func serve[Q, A any](mux *http.ServeMux, path string, handle func(Q) (A, bool)) {
	mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		var request Q
		if json.NewDecoder(r.Body).Decode(&request) != nil {
			w.WriteHeader(http.StatusBadRequest)
		} else if reply, ok := handle(request); ok {
			json.NewEncoder(w).Encode(reply)
		} else {
			w.WriteHeader(http.StatusConflict)
		}
	})
}

func keep(names []string, wanted func(string) bool) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !wanted(name) })
}
