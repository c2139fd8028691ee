// Package isrstore is the planted store of Kafka's design: a controller, three brokers and one partition.
package isrstore

import (
	"slices"
	"time"
)

// Controller is the name under which brokers know the controller.
const Controller = "controller"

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

func keep(names []string, wanted func(string) bool) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !wanted(name) })
}
