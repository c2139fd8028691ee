package inprocess_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/rpc"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

// primary is a store for every workload. n1 keeps all data, and syncs it before it answers. The other nodes
// pass everything on to n1.
type primary struct {
	node    *inprocess.Node
	lock    chan struct{}
	log     afero.File
	data    map[string][]int
	forward func(context.Context, inprocess.Op) (string, error)
}

// primaries returns that store, whose nodes call each other through net/http or net/rpc.
func primaries(workload string, overRPC bool) inprocess.Cluster[*primary] {
	return inprocess.Cluster[*primary]{
		Workload: workload,
		Start: func(ctx context.Context, n *inprocess.Node) (*primary, error) {
			p := &primary{node: n, lock: make(chan struct{}, 1), data: map[string][]int{}}
			if err := p.load(workload); err != nil {
				return nil, err
			}
			if overRPC {
				return p, p.speakRPC(ctx, workload)
			}
			p.speakHTTP(workload)
			return p, nil
		},
		Do: func(ctx context.Context, p *primary, op inprocess.Op) (string, error) {
			if p.node.Name == "n1" {
				return p.do(workload, op)
			}
			return p.forward(ctx, op)
		},
	}
}

func (p *primary) load(workload string) (err error) {
	if p.log, err = p.node.Files.OpenFile("log", os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600); err != nil {
		return err
	}
	text, err := io.ReadAll(p.log)
	text = text[:bytes.LastIndexByte(text, '\n')+1]
	for line := range bytes.Lines(text) {
		var op inprocess.Op
		err = errors.Join(err, json.Unmarshal(line, &op))
		_, _ = p.apply(workload, op) // its client has had the result
	}
	p.node.Log.Printf("started with %d bytes", len(text))
	return errors.Join(err, p.log.Truncate(int64(len(text))), p.log.Sync())
}

func (p *primary) do(workload string, op inprocess.Op) (string, error) {
	p.lock <- struct{}{}
	defer func() { <-p.lock }()
	if op.F != "read" {
		if err := json.NewEncoder(p.log).Encode(op); err != nil {
			panic(err)
		}
		if err := p.log.Sync(); err != nil {
			p.node.Log.Fatal(err)
		}
	}
	return p.apply(workload, op)
}

func (p *primary) apply(workload string, op inprocess.Op) (string, error) {
	held := p.data[op.Key]
	value, _ := strconv.Atoi(op.Value) // a read has none
	switch {
	case op.F == "txn":
		return p.transact(op.Value)
	case op.F == "cas" && (held == nil || strconv.Itoa(held[0]) != op.Expected):
		return "", inprocess.ErrConflict
	case op.F == "cas", op.F == "write":
		p.data[op.Key] = []int{value}
	case op.F == "add", op.F == "enqueue":
		p.data[op.Key] = append(held, value)
	case workload == "counter":
		return strconv.Itoa(len(held)), nil
	case workload == "set":
		text, err := json.Marshal(held)
		return string(text), err
	case len(held) > 0:
		if op.F == "dequeue" {
			p.data[op.Key] = held[1:]
		}
		return strconv.Itoa(held[0]), nil
	}
	return "", nil
}

func (p *primary) transact(text string) (string, error) {
	var steps [][3]json.RawMessage
	if err := json.Unmarshal([]byte(text), &steps); err != nil {
		return "", err
	}
	for i, step := range steps {
		key := string(step[1])
		if value, err := strconv.Atoi(string(step[2])); err == nil {
			p.data[key] = append(p.data[key], value)
		} else {
			steps[i][2], _ = json.Marshal(p.data[key]) // numbers can be encoded
		}
	}
	answer, err := json.Marshal(steps)
	return string(answer), err
}

// Reply is the result of an operation on its way back.
type Reply struct {
	Value    string
	Conflict bool
}

func (r Reply) result() (string, error) {
	if r.Conflict {
		return "", inprocess.ErrConflict
	}
	return r.Value, nil
}

// Service is what n1 offers the others.
type Service struct {
	store    *primary
	workload string
}

func (s Service) Do(op inprocess.Op, reply *Reply) error {
	value, err := s.store.do(s.workload, op)
	*reply = Reply{value, err != nil}
	return nil
}

func (p *primary) speakHTTP(workload string) {
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var op inprocess.Op
		if json.NewDecoder(r.Body).Decode(&op) != nil {
			panic(http.ErrAbortHandler)
		}
		replied := make(chan Reply)
		go func() { // the server would recover from the panic of a full disk
			var reply Reply
			_ = Service{p, workload}.Do(op, &reply)
			replied <- reply
		}()
		_ = json.NewEncoder(w).Encode(<-replied) // the client may have left
	})
	go func() { _ = http.Serve(p.node.Listener, handler) }() // until the node crashes
	client := &http.Client{Transport: &http.Transport{DialContext: p.node.Dial}}
	p.forward = func(ctx context.Context, op inprocess.Op) (string, error) {
		text, _ := json.Marshal(op) // strings can be encoded
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://n1/", strings.NewReader(string(text)))
		if err != nil {
			return "", err
		}
		response, err := client.Do(request)
		if err != nil {
			return "", err
		}
		defer response.Body.Close()
		var reply Reply
		if err := json.NewDecoder(response.Body).Decode(&reply); err != nil {
			return "", err
		}
		return reply.result()
	}
}

func (p *primary) speakRPC(ctx context.Context, workload string) error {
	server := rpc.NewServer()
	p.forward = func(limited context.Context, op inprocess.Op) (string, error) {
		conn, err := p.node.Dial(ctx, "tcp", "n1")
		if err != nil {
			return "", errors.Join(inprocess.ErrRefused, err)
		}
		client := rpc.NewClient(conn)
		defer client.Close()
		defer context.AfterFunc(limited, func() { _ = conn.Close() })()
		var reply Reply
		if err := client.Call("Service.Do", op, &reply); err != nil {
			return "", err
		}
		return reply.result()
	}
	err := server.Register(Service{p, workload})
	go server.Accept(p.node.Listener)
	return err
}
