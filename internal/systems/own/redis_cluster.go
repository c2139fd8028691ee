package own

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

// A node of a Redis cluster answers a command for a key that it does not serve with a redirect, and
// does not execute it. So the command can be sent again, to the node that the redirect names.
//
// A client does not remember where it was sent, and begins each operation at its own node. If all
// clients remembered the primary, all would stay with it after it was deposed, and nobody would see
// that its successor has moved on. This way the deposed primary keeps its own clients for as long as
// it answers them, and the others reach the successor as soon as their nodes know of it.

const (
	// maxRedirects limits the redirects of one operation. During a failover, nodes may point at
	// each other.
	maxRedirects = 5
	// oneSlot is a hash tag: all keys that end with it are in the same slot.
	oneSlot = "{stalemate}"
)

// newRedis returns a client of a node. A transaction needs its keys in one slot. So does a cluster
// in which one node is to accept all writes. There the scout leads clients to that node, and has to
// see which nodes refuse.
func (c *cluster) newRedis(node, model string) *redis {
	r := &redis{address: c.address(node), model: model, dial: c.dial, locate: c.redirectTarget, stays: c.leaderWrites}
	if c.leaderWrites || model == "list-append" {
		r.tag = oneSlot
	}
	return r
}

// withHashTag appends a hash tag to the keys of a command.
func withHashTag(words []string, tag string) []string {
	keys := words[1:2]
	if words[0] == "EVAL" {
		count, _ := strconv.Atoi(words[2])
		keys = words[3 : 3+count]
	}
	for i := range keys {
		keys[i] += tag
	}
	return words
}

// redirect is a reply such as "MOVED 3999 127.0.0.1:6381".
type redirect struct {
	host, port string
	// ask is set for ASK: the slot is being moved, and only this key is at the other node.
	ask bool
}

// parseRedirect parses an error that the server at an address returned.
func parseRedirect(reply, address string) (r redirect, ok bool) {
	words := strings.Fields(reply)
	if len(words) != 3 || (words[0] != "MOVED" && words[0] != "ASK") {
		return r, false
	}
	colon := strings.LastIndexByte(words[2], ':') // an IPv6 address has no brackets
	if _, err := strconv.ParseUint(words[1], 10, 16); err != nil || colon < 0 {
		return r, false
	}
	r = redirect{host: strings.Trim(words[2][:colon], "[]"), port: words[2][colon+1:], ask: words[0] == "ASK"}
	if r.host == "" { // the same host
		r.host, _, _ = net.SplitHostPort(address)
	}
	return r, true
}

// redirectTarget returns the node that a redirect names, and the address at which clients reach it. Clients
// go only to the nodes of the file: an answer from elsewhere could not be attributed.
func (c *cluster) redirectTarget(ctx context.Context, to redirect) (node, address string, err error) {
	for _, same := range []func(node, host, port string) bool{
		func(_, host, port string) bool { return host == to.host && port == to.port },
		func(node, _, _ string) bool {
			return c.adopted != nil && node == c.adopted.Locate(net.JoinHostPort(to.host, to.port))
		},
		func(_, host, port string) bool { return port == to.port && sameHost(ctx, host, to.host) },
	} {
		for _, node := range c.names() {
			address := c.address(node)
			if host, port, _ := net.SplitHostPort(address); same(node, host, port) {
				return node, address, nil
			}
		}
	}
	remedy := "let each node announce the address at which clients reach it (--cluster-announce-client-port ${" + append(slices.Clone(c.ports), "port")[0] + "})"
	switch {
	case c.foreign:
		remedy = "add it to addresses"
	case c.adopted != nil:
		remedy = "add its container to the file"
	}
	return "", "", fmt.Errorf("no node has the address %s; %s", net.JoinHostPort(to.host, to.port), remedy)
}

// sameHost reports whether two names or IP addresses have an address in common.
func sameHost(ctx context.Context, a, b string) bool {
	these, _ := net.DefaultResolver.LookupHost(ctx, a) // a name that is not found has no addresses
	those, _ := net.DefaultResolver.LookupHost(ctx, b)
	return slices.ContainsFunc(these, func(ip string) bool { return slices.Contains(those, ip) })
}
