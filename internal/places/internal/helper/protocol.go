package helper

import (
	"bufio"
	"encoding/json"
	"io"
	"net/netip"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

// Each request has a stream of its own, on which it and its answer are one line of JSON each. After
// the answer to a dial, the stream carries the connection.
type request struct {
	Do action
	// Name is the address to dial, the file to read, the container or the peer.
	Name string `json:",omitempty"`
	// OwnPorts limits View.Listening to the ports of the container's processes.
	OwnPorts bool            `json:",omitempty"`
	Peers    map[string]Peer `json:",omitempty"`
	Message  *Message        `json:",omitempty"`

	Port       int        `json:",omitempty"`
	Management Management `json:",omitzero"`
}

type action string

const (
	doLook    action = "look"
	doDial    action = "dial"
	doRead    action = "read"
	doShape   action = "shape"
	doReset   action = "reset"
	doHold    action = "hold"
	doRelease action = "release"
	doCount   action = "count"
	doPause   action = "pause"
	doResume  action = "resume"
	doClaim   action = "claim"
	doAttach  action = "attach"
	doFreeze  action = "freeze"
	doThaw    action = "thaw"
	doKill    action = "kill"
	doClock   action = "clock"

	doSurvey      action = "survey"
	doResolve     action = "resolve"
	doManage      action = "manage"
	doKillServer  action = "kill-server"
	doStopServer  action = "stop-server"
	doStartServer action = "start-server"
	doCrashCause  action = "crash-cause"
	doListEnded   action = "list-ended"
	doFollowLog   action = "follow-log"
	doRestore     action = "restore"
)

type response struct {
	Error  string            `json:",omitempty"`
	View   View              `json:",omitzero"`
	File   []byte            `json:",omitempty"`
	Reset  int               `json:",omitempty"`
	Counts map[string]Counts `json:",omitempty"`
	Clock  clock.Moment      `json:",omitzero"`

	Host          Host          `json:",omitzero"`
	TimedOutAfter time.Duration `json:",omitempty"`
	CrashCause    string        `json:",omitempty"`
}

// View is what a helper sees of its container.
type View struct {
	// Listening are the addresses at which it accepts TCP connections.
	Listening []netip.AddrPort
	// Dialled are the far ends of the connections that it has opened, including connections that it has
	// closed during the last minute.
	Dialled []netip.AddrPort
	// Outgoing are the dialled connections that are still open, and Callers the far ends of all connections that
	// it has accepted.
	Outgoing []Connection
	Callers  []netip.AddrPort
	// Worked is the processor time that its processes have used.
	Worked time.Duration
}

// Connection is a TCP connection, as one of its ends sees it.
type Connection struct{ Near, Far netip.AddrPort }

// Peer is another container, and the state of the link to it.
type Peer struct {
	Addresses []netip.Addr
	// On a host, the link has only the packets from OwnPorts and those to the peer's Ports. Neither may change.
	OwnPorts, Ports []int `json:",omitempty"`
	Cut             bool
	Delay           time.Duration
}

// Message is a message to hold back, and for how long. Without a delay it is caught until its release.
type Message struct {
	systems.Pattern
	Delay time.Duration
	// Drop loses every matching message instead of holding a few. See systems.Catch.
	Drop bool
}

// Counts say how much traffic the faults on a link have met.
type Counts struct {
	// Held is the number of packets that met a cut or a delay, and Caught the number of connections
	// on which the latest hold has kept something.
	Held   int64
	Caught int
}

func sessionConfig() *yamux.Config {
	c := yamux.DefaultConfig()
	c.LogOutput = io.Discard
	// A run that was suspended goes on with the same helpers.
	c.EnableKeepAlive = false
	c.ConnectionWriteTimeout = time.Minute
	return c
}

// Lease is the longest silence that a remote helper and its client bear.
const Lease = 15 * time.Second

// leasedConfig describes a session that ends if a ping gets no answer.
func leasedConfig(lease time.Duration) *yamux.Config {
	c := sessionConfig()
	c.EnableKeepAlive = true
	c.KeepAliveInterval = lease / 5
	c.ConnectionWriteTimeout = lease - c.KeepAliveInterval
	return c
}

// readLine reads a request or an answer.
func readLine[T request | response](from *bufio.Reader) (message T, err error) {
	line, err := from.ReadBytes('\n')
	if err != nil {
		return message, err
	}
	err = json.Unmarshal(line, &message)
	return message, err
}
