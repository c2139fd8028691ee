// Command isr runs a node of the planted store of Kafka's design as a process. The variable BUG switches a bug on.
//
//	isr controller NAME PORT DIR BROKER=PORT...
//	isr broker     NAME PORT DIR controller=PORT BROKER=PORT...
package main

import (
	"log"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/isrstore"
)

const clientTimeout = 2 * time.Second

func main() {
	log.SetFlags(log.Lmicroseconds | log.LUTC)
	if len(os.Args) < 6 {
		log.Fatal("usage: isr controller|broker NAME PORT DIR PEER=PORT...")
	}
	h, listen := host.OfProcess(os.Args[2:], "ISR_TRACE")
	if h.Bug != planted.None && !slices.Contains(planted.ISR, h.Bug) {
		log.Fatalf("unknown BUG %q; there are %v", h.Bug, planted.ISR)
	}
	if os.Args[1] == isrstore.Controller {
		methods := isrstore.StartController(h)
		host.Must(host.Serve(listen(), methods, http.NotFoundHandler()))
	}
	store, methods := isrstore.StartBroker(h)
	host.Must(host.Serve(listen(), methods, host.Handler(store, clientTimeout)))
}
