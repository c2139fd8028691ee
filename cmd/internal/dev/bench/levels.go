//go:build unix

package main

import (
	"bufio"
	"fmt"
	"slices"
)

// A replicatedStore has 100 registers and 30 clients. It is sequential, and not linearizable: each client reads a
// state that is up to 300 writes old, but no older than what it has seen or written. In a broken history,
// one client reads that a key is missing after it has written the key.
type replicatedStore struct {
	hasVersions bool
	// timeoutEvery is the number of writes of which one has an unknown outcome, or 0. Its client is then replaced.
	timeoutEvery int
	// nodes, if it is not nil, returns the number of replicas in a history of some size. Each read then goes to any of
	// them, so the history has ordered lag, but is not sequential.
	nodes func(operations int) int
}

func fixedNodes(int) int { return 3 }

func growingNodes(operations int) int { return operations / 200 }

func (s replicatedStore) write(out *bufio.Writer, of sample) error {
	operations := of.Size
	const clients, keys, maxLag = 30, 100, 300
	type client struct {
		process, key, seen int
		f                  string // of the open operation
		value              int
		hasWritten         [keys]bool
	}
	type change struct{ revision, value int }
	random := of.newRandom()
	var all [clients]client
	var changes [keys][]change
	for i := range all {
		all[i].process = i
	}
	var applied []int // the revision of each node
	if s.nodes != nil {
		applied = make([]int, s.nodes(operations))
	}
	revision := 0
	hasDefect := false
	for now, begun, ended := 0, 0, 0; ended < operations; now += 1000 {
		c := &all[random.IntN(clients)]
		kind := "ok"
		node := ""
		var last change
		wantsDefect := of.Broken && !hasDefect && ended > operations*8/10
		switch {
		case c.f == "" && begun == operations:
			continue
		case c.f == "":
			begun++
			kind = "invoke"
			c.key = random.IntN(keys)
			c.f = []string{"read", "write"}[random.IntN(2)]
			c.value = begun
			if c.f == "write" {
				last.value = c.value
			}
		case c.f == "write":
			revision++
			c.seen = revision
			last = change{revision, c.value}
			changes[c.key] = append(changes[c.key], last)
			if s.timeoutEvery > 0 && revision%s.timeoutEvery == 0 {
				kind = "info"
			}
			c.hasWritten[c.key] = true
		case wantsDefect && c.hasWritten[c.key]:
			hasDefect = true
		default:
			seen := &c.seen
			if applied != nil {
				n := random.IntN(len(applied))
				seen = &applied[n]
				node = fmt.Sprintf(`,"node":"n%d"`, n)
			}
			*seen = max(*seen, revision-random.IntN(maxLag))
			for _, written := range slices.Backward(changes[c.key]) {
				if written.revision <= *seen {
					last = written
					break
				}
			}
		}
		value := "null"
		if last.value != 0 {
			value = fmt.Sprint(last.value)
		}
		if s.hasVersions && kind == "ok" {
			value += fmt.Sprint(`,"version":`, last.revision)
		}
		fmt.Fprintf(out, `{"time":%d,"process":%d,"type":%q,"f":%q,"key":%d,"value":%s%s}`+"\n", now, c.process, kind, c.f, c.key, value, node)
		if kind == "info" {
			c.process += clients
			c.hasWritten = [keys]bool{}
		}
		if kind != "invoke" {
			c.f = ""
			ended++
		}
	}
	return nil
}
