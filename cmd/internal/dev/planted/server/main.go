// Command server is the planted store, a small Raft key-value server. The variable BUG switches
// a bug on. It is built under the name zoo:
//
//	zoo NAME PORT FOLDER PEER=PORT...
//
// It listens and connects on 127.0.0.1 only.
package main

import (
	"bytes"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

const (
	peerTimeout   = 2 * time.Second
	clientTimeout = 5 * time.Second
	backOff       = 200 * time.Millisecond // after a request that failed
	maxUnderWay   = 3                      // requests, and so connections, to one peer
)

var peerClient = &http.Client{Timeout: peerTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: 4}}

// send delivers a request in the background, and calls then with the lock held if a reply comes.
func (n *node) send(p *peer, q request, then func(reply)) {
	if p.underWay == maxUnderWay {
		return
	}
	p.sent = time.Now()
	p.underWay++
	go func() {
		a, err := post(p.address, q)
		if err != nil {
			time.Sleep(backOff)
		}
		n.Lock()
		defer n.Unlock()
		p.underWay--
		if err == nil && a.Term > n.term {
			n.follow(a.Term)
		} else if err == nil {
			then(a)
		}
	}()
}

func post(address string, q request) (a reply, err error) {
	body, err := json.Marshal(q)
	if err != nil {
		return a, err
	}
	resp, err := peerClient.Post("http://"+address+"/raft", "application/json", bytes.NewReader(body))
	if err != nil {
		return a, err
	}
	defer resp.Body.Close()
	if body, err = io.ReadAll(resp.Body); err == nil {
		err = json.Unmarshal(body, &a)
	}
	return a, err
}

// answer waits for a result, and sends it to the client.
func answer(w http.ResponseWriter, r *http.Request, done <-chan result) {
	res := unknown
	select {
	case res = <-done:
	case <-time.After(clientTimeout):
	case <-r.Context().Done():
	}
	w.WriteHeader(res.status)
	_, _ = io.WriteString(w, res.body) // the client may have left
}

func main() {
	log.SetFlags(log.LstdFlags | log.Lmicroseconds)
	if len(os.Args) < 6 {
		log.Fatal("usage: zoo NAME PORT FOLDER PEER=PORT PEER=PORT...")
	}
	var peers []*peer
	for _, arg := range os.Args[4:] {
		name, port, _ := strings.Cut(arg, "=")
		peers = append(peers, &peer{name: name, address: "127.0.0.1:" + port})
	}
	setUpBugs(os.Args[1])
	n := newNode(os.Args[1], os.Args[3], peers)

	http.HandleFunc("POST /raft", func(w http.ResponseWriter, r *http.Request) {
		var q request
		if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		_ = json.NewEncoder(w).Encode(n.onRequest(q)) // the peer asks again
	})
	http.HandleFunc("GET /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		answer(w, r, n.read(r.PathValue("key")))
	})
	http.HandleFunc("PUT /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		e := entry{Op: opPut, Key: r.PathValue("key"), Value: string(value)}
		if query := r.URL.Query(); query.Has("expected") {
			e.Op = opCAS
			e.Expected = query.Get("expected")
		}
		answer(w, r, n.write(e))
	})
	go n.run()
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Args[2], nil))
}
