package fromporcupine

import (
	"math"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A process of a history does one thing at a time, and ordered lag relies on its order. porcupine's ClientId promises
// neither, and is often left 0. This file gives the operations their processes.

// client has the operations of one ClientId.
type client struct {
	// isParallel is set if two of its operations overlap. It then has no order of its own.
	isParallel bool
	// latest is the operation that returns last so far.
	latest *histories.Operation
	// lastOfProcesses has the last operation of each of its processes. It needs several if its operations touch.
	lastOfProcesses []*histories.Operation
}

// setProcesses sets the processes of operations, which have their positions. The first operation of a client gets its id.
// A later one gets a new number, unless the client is sequential and has a process that is free.
func setProcesses(ops []histories.Operation, ids []int) {
	clients, unused := findClients(ops, ids)
	for i := range ops {
		op := &ops[i]
		c := clients[i]
		if len(c.lastOfProcesses) == 0 && isProcessNumber(ids[i]) {
			op.Process = int32(ids[i])
			c.lastOfProcesses = append(c.lastOfProcesses, op)
			continue
		}
		if !c.isParallel && c.reuseProcess(op) {
			continue
		}
		op.Process = unused
		unused++
		if !c.isParallel {
			c.lastOfProcesses = append(c.lastOfProcesses, op)
		}
	}
}

// isProcessNumber reports whether an id can be a process, and leaves room for new numbers.
func isProcessNumber(id int) bool { return 0 <= id && id < math.MaxInt32/2 }

// findClients returns the client of each operation, and a number above all ids.
func findClients(ops []histories.Operation, ids []int) (clients []*client, unused int32) {
	byID := map[int]*client{}
	clients = make([]*client, len(ops))
	for i, id := range ids {
		c := byID[id]
		if c == nil {
			c = &client{isParallel: id < 0, latest: &ops[i]}
			byID[id] = c
			if isProcessNumber(id) {
				unused = max(unused, int32(id)+1)
			}
		} else {
			c.add(&ops[i])
		}
		clients[i] = c
	}
	return clients, unused
}

func (c *client) add(op *histories.Operation) {
	if op.Call < c.latest.Return && c.latest.Call < op.Return {
		c.isParallel = true
	}
	if op.Return > c.latest.Return {
		c.latest = op
	}
}

// reuseProcess gives an operation the process of its client that has become free last, and reports whether one is free.
func (c *client) reuseProcess(op *histories.Operation) bool {
	free := -1
	for n, last := range c.lastOfProcesses {
		if last.Precedes(op) && (free < 0 || last.Completed > c.lastOfProcesses[free].Completed) {
			free = n
		}
	}
	if free < 0 {
		return false
	}
	op.Process = c.lastOfProcesses[free].Process
	c.lastOfProcesses[free] = op
	return true
}
