// Command server runs a node of the planted Raft store as a process. The variable BUG switches a bug on. It is
// built under the name zoo:
//
//	zoo NAME PORT FOLDER PEER=PORT...
package main

import (
	"log"
	"os"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/raft"
)

const clientTimeout = 5 * time.Second

func main() {
	log.SetFlags(log.LstdFlags | log.Lmicroseconds)
	if len(os.Args) < 6 {
		log.Fatal("usage: zoo NAME PORT FOLDER PEER=PORT PEER=PORT...")
	}
	h, listen := host.OfProcess(os.Args[1:], "ZOO_TRACE")
	if bugs := slices.Concat(planted.OfRaft(), planted.Recovery, planted.RecoveryHeldOut); h.Bug != planted.None && !slices.Contains(bugs, h.Bug) {
		log.Fatalf("unknown BUG %q; there are %v", h.Bug, bugs)
	}
	store, methods := raft.Start(h)
	host.Must(host.Serve(listen(), methods, host.Handler(store, clientTimeout)))
}
