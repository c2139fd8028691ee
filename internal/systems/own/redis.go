package own

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// redisClient is the client setting for a built-in client that speaks the Redis
// protocol.
const redisClient = "redis"

// swap sets a key if it has the expected value.
const swap = `if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) return 1 end return 0`

// transact does the steps of a transaction: it appends if there is an element, and otherwise
// reads.
const transact = `local lists = {} for i, key in ipairs(KEYS) do if ARGV[i] == '' then lists[i] = redis.call('LRANGE', key, 0, -1) else redis.call('RPUSH', key, ARGV[i]) lists[i] = {} end end return lists`

// redisRefusals begin the errors that a server returns before it changes anything. Any other may
// come from the middle of a script, or from a proxy that stopped waiting.
var redisRefusals = []string{
	"READONLY", "NOREPLICAS", "LOADING", "MASTERDOWN", "MISCONF", "OOM", "BUSY", "NOAUTH", "NOPERM", "MOVED", "ASK", "CLUSTERDOWN", "CROSSSLOT", "TRYAGAIN",
}

// redis is such a client, with its own connections.
type redis struct {
	said
	address string // of the client's node
	model   string
	dial    dialFunc
	// locate finds the target of a redirect. If it is nil, none is followed.
	locate func(context.Context, redirect) (node, address string, err error)
	stays  bool   // it does not follow MOVED
	tag    string // ends each key

	conns  map[string]redigo.Conn // by address
	closed int                    // counts connections
}

// command returns the command for an operation on a key of a model.
func command(model string, op operation) []string {
	v := requestValues(op)
	switch op.F {
	case "read":
		if model == "set" {
			return []string{"SMEMBERS", op.Key}
		}
		return []string{"GET", op.Key}
	case "add":
		if model == "set" {
			return []string{"SADD", op.Key, v["value"]}
		}
		return []string{"INCRBY", op.Key, v["value"]}
	case "write":
		return []string{"SET", op.Key, v["value"]}
	case "cas":
		return []string{"EVAL", swap, "1", op.Key, v["expected"], v["value"]}
	case "poll":
		return []string{"LRANGE", op.Key, v["value"], "-1"}
	case "enqueue", "send":
		return []string{"RPUSH", op.Key, v["value"]}
	case "dequeue":
		return []string{"LPOP", op.Key}
	case "txn":
		steps, _ := op.Value.AsTransaction()
		words := []string{"EVAL", transact, strconv.Itoa(len(steps))}
		for _, s := range steps {
			words = append(words, s.Key.String())
		}
		for _, s := range steps {
			element := ""
			if s.Changes() {
				element = s.Value.String()
			}
			words = append(words, element)
		}
		return words
	}
	return nil
}

func (c *redis) identity() string { return strconv.Itoa(c.closed) }

func (c *redis) Close() error {
	for address := range c.conns {
		c.hangUp(address)
	}
	return nil
}

func (c *redis) hangUp(address string) {
	_ = c.conns[address].Close() // its error would only repeat that of an earlier operation
	delete(c.conns, address)
	c.closed++
}

// send sends a command once. If its answer does not arrive, the connection is closed, so
// that a late answer cannot be taken for that of the next command.
func (c *redis) send(ctx context.Context, address string, words ...string) (reply any, err error) {
	if c.conns[address] == nil {
		conn, err := redigo.DialContext(ctx, "tcp", address, redigo.DialContextFunc(c.dial))
		if err != nil {
			return nil, unsentError{err}
		}
		if c.conns == nil {
			c.conns = map[string]redigo.Conn{}
		}
		c.conns[address] = conn
	}
	reply, err = redigo.DoContext(c.conns[address], ctx, words[0], redigo.Args{}.AddFlat(words[1:])...)
	if _, answered := errors.AsType[redigo.Error](err); err != nil && !answered {
		c.hangUp(address)
	}
	return reply, err
}

// follow sends a command to the client's node, and on to where it is redirected. node is the one
// that it was last sent to, or "" for the client's own.
func (c *redis) follow(ctx context.Context, words []string) (reply any, node string, err error) {
	for address, redirects := c.address, 0; ; redirects++ {
		reply, err = c.send(ctx, address, words...)
		refused, _ := errors.AsType[redigo.Error](err)
		to, redirected := parseRedirect(string(refused), address)
		if !redirected || c.locate == nil || c.stays && !to.ask || redirects == maxRedirects {
			return reply, node, err
		}
		next := ""
		if next, address, err = c.locate(ctx, to); err != nil {
			return nil, node, redigo.Error(string(refused) + ": " + err.Error())
		}
		if node = next; to.ask {
			if _, err := c.send(ctx, address, "ASKING"); err != nil {
				return nil, node, unsentError{err}
			}
		}
	}
}

// ask does an operation, which is executed at most once.
func (c *redis) ask(ctx context.Context, op operation) (a answer, err error) {
	if op.F == roleFunction {
		return c.askRole(ctx, op.Key)
	}
	words := withHashTag(command(c.model, op), c.tag)
	c.asked, c.answered = strings.Join(words, " "), ""
	reply, node, err := c.follow(ctx, words)
	a = answer{Type: "info", Node: node}
	var refused redigo.Error
	switch {
	case errors.As(err, new(unsentError)):
		return a, err
	case errors.As(err, &refused):
		c.answered, a.Error = string(refused), histories.String(string(refused))
		if code, _, _ := strings.Cut(string(refused), " "); slices.Contains(redisRefusals, code) {
			a.Type = "fail"
		}
		return a, nil
	case err != nil:
		a.Error = histories.String(err.Error())
		return a, nil
	}
	v := replied(reply)
	c.answered = v.String()
	if op.F == "cas" && v == histories.Int(0) {
		return answer{Type: "fail", Node: node, Error: histories.String("the key held something else")}, nil
	}
	a.Type, a.Value = "ok", v
	switch op.F {
	case "txn":
		a.Value = withLists(op.Value, v)
	case "poll":
		a.Value = numbered(op.Value, v)
	case "send": // the answer is the length of the list
		length, _ := v.AsInt()
		offset := length - 1
		a.Version = &offset
	}
	return a, nil
}

// withLists returns a transaction with the lists that its steps read.
func withLists(txn, lists histories.Value) histories.Value {
	steps, _ := txn.AsTransaction()
	read, _ := lists.Elements()
	for i := range steps {
		if !steps[i].Changes() && i < len(read) {
			steps[i].Value = read[i]
		}
	}
	return histories.Transaction(steps...)
}

// numbered returns each element of a part of a list after its position in the list.
func numbered(first, part histories.Value) histories.Value {
	at, _ := first.AsInt()
	elements, _ := part.Elements()
	for i := range elements {
		elements[i] = histories.List(histories.Int(at+int64(i)), elements[i])
	}
	return histories.List(elements...)
}

// replied converts a reply to a value: numbers, also those sent as text, lists of them, or nil.
func replied(reply any) histories.Value {
	switch r := reply.(type) {
	case int64:
		return histories.Int(r)
	case string:
		return histories.String(r)
	case []byte:
		return keyops.Number(string(r))
	case []any:
		return histories.List(xslices.ConvertAll(r, replied)...)
	}
	return histories.Nil
}
