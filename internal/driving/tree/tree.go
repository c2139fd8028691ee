// Package tree defines what the workload coordination needs from a system: folders of nodes,
// and sessions.
package tree

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// System is a running system that has trees.
type System interface {
	// Tree returns the tree of one run, whose name no other run on the system has.
	Tree(run string) Tree
}

// Tree is the folders of one run.
type Tree interface {
	// Nodes lists the names of the servers.
	Nodes() []string
	// Create creates empty folders.
	Create(ctx context.Context, folders []string) error
	// Open begins a session on a server, and does not wait for it.
	Open(server string, role Role) (Session, error)
	// Expiry is how long a working system may take to end a Member whose client has left.
	Expiry() time.Duration
	// Close waits for the sessions that were ended.
	Close() error
	// DataAbilities returns what else the tree can do.
	DataAbilities() systems.DataAbilities
}

// Role says how a session behaves.
type Role int

// The roles.
const (
	Member   Role = iota // expires soon, and moves to another server if its own fails
	Observer             // outlasts faults, and moves
	Auditor              // outlasts faults, and stays on its server
)

// ErrRefused marks the errors of changes that certainly did not happen. Among these, ErrFenced marks a
// change whose epoch was over, and ErrTaken a change whose node another client had created.
var (
	ErrRefused = errors.New("refused")
	ErrFenced  = errors.New("the epoch is over")
	ErrTaken   = errors.New("the node exists already")
)

// Session is one session, which is never replaced by another. It does one thing at a time.
type Session interface {
	// Await waits until the session is connected or has expired, or ctx is over. It returns the
	// session's id, which is empty until it has begun.
	Await(ctx context.Context) (id string, expired bool)
	// Server returns the server that it last connected to.
	Server() string
	// Uptime returns for how long it has been connected without a break.
	Uptime() time.Duration
	// Change makes a change, and returns its zxid and, for an election, the new epoch.
	Change(context.Context, Change) (zxid, epoch int64, err error)
	// Read lists a folder and sets a watch on it.
	Read(ctx context.Context, folder string) (Listing, error)
	// Inspect lists a folder with Stats. It fails if the folder changes meanwhile.
	Inspect(ctx context.Context, folder string) (Listing, error)
	// Move drops the connection, so that the session continues on the next server.
	Move()
	// End ends the session. Unless it is orderly, the servers are left to notice.
	End(orderly bool)
}

// Change creates or deletes the node Name in Folder.
type Change struct {
	Folder, Name      string
	Delete, Ephemeral bool
	// Elect raises the epoch together with creating the node.
	Elect bool
	// Epoch, unless it is 0, is the epoch that the folder Election must have.
	Epoch int64
}

// Election is the folder that holds the leader's node and the epoch.
const Election = "election"

// Listing is a folder as it was read. A folder that does not exist is empty, with zxid 0.
type Listing struct {
	// Zxid is the zxid of the last creation or deletion in the folder.
	Zxid     int64
	Children []string
	// Watched is true if the session's last successful Read of the folder left a watch that the
	// server must honour, and Notified if that had fired when this answer came.
	Watched, Notified bool
	// Stats describes each child, and the folder as ".", in all that servers must agree on.
	Stats map[string]string
}
