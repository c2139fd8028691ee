package owntest

import (
	"encoding/json"
	"io"
	"net"
	"os"
	"sync"
)

// objects are registers, sets, counters, queues, lists and logs. Each kind has a bug that the
// environment BUG names, which shows in every twentieth operation. Logs have three.
type objects struct {
	mu       sync.Mutex
	elements map[string][]int64 // a register and a counter have one
	late     map[string][]int64 // messages that come after the next one
	ops      map[string]int     // by function, so that the bug shows in any mix of them
}

// operation is one as clients are told it, and answer it.
type operation struct {
	ID    int64  `json:"id"`
	Type  string `json:"type"`
	F     string `json:"f"`
	Key   string `json:"key"`
	Value any    `json:"value"`
	// Version is the offset of a message.
	Version *int `json:"version,omitempty"`
}

// serveObjects answers each connection operation by operation.
func serveObjects(port string) error {
	l, err := net.Listen("tcp", "127.0.0.1:"+port)
	if err != nil {
		return err
	}
	o := &objects{ops: map[string]int{}, elements: map[string][]int64{}, late: map[string][]int64{}}
	for {
		conn, err := l.Accept()
		if err != nil {
			return err
		}
		go func() {
			defer conn.Close()
			in, out := json.NewDecoder(conn), json.NewEncoder(conn)
			for {
				var op operation
				if in.Decode(&op) != nil || out.Encode(o.applyOperation(op)) != nil {
					return
				}
			}
		}()
	}
}

// runRelayClient is a client that leaves everything to the server.
func runRelayClient(address string) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(conn, os.Stdin)
		os.Exit(0)
	}()
	_, err = io.Copy(os.Stdout, conn)
	return err
}

func (o *objects) applyOperation(op operation) operation {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.ops[op.F]++
	has, bug := o.elements[op.Key], ""
	if o.ops[op.F]%10 == 0 {
		bug = os.Getenv("BUG")
	}
	number, _ := op.Value.(float64)
	op.Type = "ok"
	switch workload := os.Getenv("WORKLOAD"); op.F {
	case "write":
		if bug != "register" { // else it is lost
			has = []int64{int64(number)}
		}
	case "cas":
		pair := op.Value.([]any)
		if len(has) == 0 || has[0] != int64(pair[0].(float64)) {
			op.Type = "fail"
			break
		}
		if bug == "cas" { // it happens, and says that it did not
			op.Type = "fail"
		}
		has = []int64{int64(pair[1].(float64))}
	case "txn":
		for _, step := range op.Value.([]any) {
			s := step.([]any)
			switch key := s[1].(string); {
			case s[0] == "r":
				s[2] = o.elements[key]
			case bug != "list-append": // else it is lost
				o.elements[key] = append(o.elements[key], int64(s[2].(float64)))
			}
		}
		return op
	case "add":
		switch {
		case bug == "set" || bug == "counter": // it is lost
		case workload == "counter" && len(has) > 0:
			has = []int64{has[0] + int64(number)}
		default:
			has = append(has, int64(number))
		}
	case "send":
		if bug == "reorders" {
			o.late[op.Key] = append(o.late[op.Key], int64(number))
			return op
		}
		offset := len(has)
		op.Version = &offset
		if bug != "loses" {
			has = append(has, int64(number))
		}
		if bug == "repeats" {
			has = append(has, int64(number))
		}
		has = append(has, o.late[op.Key]...)
		delete(o.late, op.Key)
	case "poll":
		messages := [][2]int64{}
		for i := int(number); i < len(has); i++ {
			messages = append(messages, [2]int64{int64(i), has[i]})
		}
		op.Value = messages
		return op
	case "enqueue":
		has = append(has, int64(number))
	case "dequeue":
		op.Value = nil
		if len(has) > 0 {
			op.Value = has[0]
			if bug != "queue" { // else it is given twice
				has = has[1:]
			}
		}
	case "read":
		switch {
		case workload == "set":
			op.Value = has
		case len(has) > 0:
			op.Value = has[0]
		}
	}
	o.elements[op.Key] = has
	return op
}
