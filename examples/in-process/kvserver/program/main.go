// This program runs one member of the store. Its arguments are the hosts that found the cluster.
package main

import (
	"flag"
	"log"

	"example.com/in-process/kvserver"
)

var (
	host = flag.String("host", "localhost", "the `name` by which the other members reach this one")
	dir  = flag.String("dir", ".", "the `directory` for the log and the snapshots")
)

func main() {
	flag.Parse()
	log.Fatal(kvserver.Serve(*host, flag.Args(), *dir))
}
