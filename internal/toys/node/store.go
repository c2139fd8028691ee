package node

import (
	"errors"
	"fmt"
)

// Store is a node's session with a coordination service like ZooKeeper. The service stores
// a tree of small nodes with versions. Ephemeral nodes are deleted when their session ends.
// Requests of one session are answered in order. Every callback may get ErrSession, which
// means that the outcome of a write is unknown, or ErrExpired, which means that the session
// has ended and its ephemeral nodes are gone. The node then gets a new session.
type Store interface {
	// Get reads a node. watch, if not nil, is called once, when the node is next created,
	// changed or deleted. It is also set if the node does not exist (ErrNoNode).
	Get(path string, watch func(), done func(Stat, []byte, error))
	// Children lists the children of a node in lexical order. watch, if not nil, is called
	// once, when a child is next created or deleted, or the node itself is deleted. It is
	// not set if the node does not exist.
	Children(path string, watch func(), done func([]string, error))
	// Multi applies all operations or none. It returns the stats of the nodes after the
	// operations, or an *OpError that names the operation that failed. A node can be
	// created only if its parent exists, and deleted only if it has no children.
	Multi(ops []StoreOp, done func([]Stat, error))
	// OnSession sets a function that is called with true when a session begins, and with
	// false when it has expired. After an expiry, watches never fire, and pending requests
	// fail after the function was called.
	OnSession(func(established bool))
}

// Stat is the metadata of a node in the store.
type Stat struct {
	Czxid   int64 // transaction that created it
	Mzxid   int64 // transaction that last changed it
	Version int32 // number of changes since its creation
}

// StoreOp is one operation of a Multi.
type StoreOp struct {
	Kind StoreOpKind
	Path string
	Data []byte
	// Version is the version that the node must have for Set, Check and Delete, or
	// AnyVersion.
	Version int32
	// Ephemeral nodes are deleted when the session ends. Sequential nodes get a number at
	// the end of their name.
	Ephemeral, Sequential bool
}

// StoreOpKind is what a StoreOp does.
type StoreOpKind uint8

// The kinds of store operations.
const (
	Create StoreOpKind = iota + 1
	Set
	Delete
	Check
)

// AnyVersion makes a Set, Delete or Check unconditional.
const AnyVersion int32 = -1

// Errors of a Store.
var (
	ErrNoNode     = errors.New("no such node in the store")
	ErrNodeExists = errors.New("node exists in the store")
	ErrBadVersion = errors.New("node has another version")
	ErrSession    = errors.New("connection to the store lost: the outcome is unknown")
	ErrExpired    = errors.New("session with the store expired")
)

// ErrNotEmpty is the error of a Delete of a node that has children.
var ErrNotEmpty = errors.New("node has children in the store")

// OpError reports the operation because of which a Multi was not applied.
type OpError struct {
	Index int     // position of the operation in the Multi
	Op    StoreOp // the operation itself
	Err   error   // one of the errors of a Store
}

func (e *OpError) Error() string {
	return fmt.Sprintf("operation %d, %s %s: %v", e.Index, e.Op.Kind, e.Op.Path, e.Err)
}

func (e *OpError) Unwrap() error { return e.Err }

// String returns the kind's name.
func (k StoreOpKind) String() string {
	switch k {
	case Create:
		return "create"
	case Set:
		return "set"
	case Delete:
		return "delete"
	case Check:
		return "check"
	}
	return fmt.Sprintf("operation(%d)", uint8(k))
}
