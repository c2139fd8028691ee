package inflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/filelock"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// This file extends a gate to all watches on one machine, for the requests that are marked MayBlock. Each node has a file. A
// watch locks it, writes a record of the request, and only then sends that. It empties and unlocks the file once the request
// has ended. So a locked file stands for a request of a running watch, and a record in an unlocked one for a request that
// was unanswered when its watch ended, however that happened.

const (
	// lockPollInterval is the pause between two tries to lock a node's file.
	lockPollInterval = 5 * time.Millisecond
	// maxBriefWait is how long a healthy node takes to answer. A watch can be killed within that time, and nothing would ever
	// show the end of its request. So such a request is repeated after briefRecordLifetime, but only once.
	maxBriefWait        = time.Second
	briefRecordLifetime = time.Minute
	// minClosingWait is how long a request has in all, if its gate is closed meanwhile and its timeout is shorter.
	minClosingWait = 10 * time.Second
)

// ErrWithheld means that a request was not sent, because that of another watch may still occupy the node. Gate.Withholdings
// has the details.
var ErrWithheld = errors.New("a request that could block a thread was not sent")

// Memory says where a gate remembers requests. Its zero value remembers nothing.
type Memory struct {
	// Folder returns the folder that the watches share.
	Folder func() (string, error)
	// IsRequired withholds a request that cannot be remembered. Otherwise it is sent.
	IsRequired bool
}

// claim is a node's locked file, with the record of a request of this gate.
type claim struct {
	file   *os.File
	record record
	// briefWait ends record.IsBrief.
	briefWait *time.Timer
}

// Withholding says why the latest request to a node has ended with ErrWithheld, and since when that has happened.
type Withholding struct {
	Node, Reason string
	Since        time.Time
}

// Withholdings returns those that last, in the order of the nodes.
func (g *Gate) Withholdings() (all []Withholding) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, n := range g.nodes {
		if n.withholding != nil {
			all = append(all, *n.withholding)
		}
	}
	slices.SortFunc(all, func(a, b Withholding) int { return cmp.Compare(a.Node, b.Node) })
	return all
}

// Identify gives a node a name that is the same for all watches, at whichever address they reach it.
func (g *Gate) Identify(node, identity string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.node(node).identity = identity
}

// openFile opens the file of a node.
func (g *Gate) openFile(node string, flags int) (*os.File, error) {
	folder, err := g.memory.Folder()
	if err != nil {
		return nil, err
	}
	g.mu.Lock()
	identity := cmp.Or(g.node(node).identity, node)
	g.mu.Unlock()
	return os.OpenFile(filepath.Join(folder, "unanswered-"+url.QueryEscape(identity)), os.O_RDWR|flags, 0o600)
}

// occupiedError says that a request of another watch may occupy a node.
type occupiedError string

func (e occupiedError) Error() string { return string(e) }

// remember returns nil once a request may be sent as far as other watches are concerned.
func (g *Gate) remember(ctx context.Context, f *flight) error {
	if !f.MayBlock || g.memory.Folder == nil {
		return nil
	}
	err := g.claimNode(ctx, f)
	_, isOccupied := errors.AsType[occupiedError](err)
	g.mu.Lock()
	defer g.mu.Unlock()
	n := g.node(f.Node)
	f.sentAt = time.Now()
	mayBeForgotten := !isOccupied && !g.memory.IsRequired
	if err == nil || mayBeForgotten {
		n.withholding = nil
		return nil
	}
	if n.withholding == nil {
		n.withholding = &Withholding{Node: f.Node, Since: time.Now()}
	}
	n.withholding.Reason = err.Error()
	if !isOccupied {
		n.withholding.Reason = describeLackOfMemory(err)
	}
	return UnansweredError{Node: f.Node, Err: ErrWithheld}
}

// describeLackOfMemory returns the same text for all nodes.
func describeLackOfMemory(err error) string {
	cause := err.Error()
	if failure, isOfPath := errors.AsType[*os.PathError](err); isOfPath {
		cause = fmt.Sprintf("%s: %v", filepath.Dir(failure.Path), failure.Err)
	}
	return fmt.Sprintf("this watch has no place to remember an unanswered one (%s); set %s to a writable folder that outlasts the watch", cause, FolderVariable)
}

// claimNode locks the file of a request's node, and writes its record.
func (g *Gate) claimNode(ctx context.Context, f *flight) (err error) {
	file, err := g.openFile(f.Node, os.O_CREATE)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = file.Close() // the failure is already reported
		}
	}()
	err = awaitLock(ctx, file, f.Request)
	if err != nil {
		return err
	}
	earlier := readRecord(file)
	if earlier != nil {
		err = earlier.forbidRepetition(file.Name())
	}
	if err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	c := &claim{file: file, record: record{Request: f.Name, SentAt: time.Now(), IsBrief: earlier == nil, progress: g.node(f.Node).progress}}
	err = writeRecord(file, &c.record)
	if err != nil {
		return err
	}
	c.briefWait = time.AfterFunc(maxBriefWait, func() { g.endBriefWait(f) })
	f.claim = c
	return nil
}

// forbidRepetition returns an occupiedError, unless the request of an earlier watch may be sent again. path has its record.
func (r record) forbidRepetition(path string) error {
	switch {
	case !r.IsBrief:
		return occupiedError(fmt.Sprintf("an earlier watch got no answer to %v; if the node has been restarted or has recovered since, delete %s", r, path))
	case time.Since(r.SentAt) < briefRecordLifetime:
		return occupiedError(fmt.Sprintf("an earlier watch was killed just after %v; try again in a minute", r))
	}
	return nil
}

// awaitLock waits for the request of another watch, unless that has already taken longer than this one may.
func awaitLock(ctx context.Context, file *os.File, r Request) error {
	ctx, cancel := r.limit(ctx)
	defer cancel()
	for {
		isLocked, err := filelock.Lock(file)
		if isLocked || err != nil {
			return err
		}
		other := readRecord(file)
		if other != nil && !other.SentAt.IsZero() && time.Since(other.SentAt) > r.Timeout {
			return occupiedError(fmt.Sprintf("another watch still waits for the answer to %v", other))
		}
		if !sleep.For(ctx, lockPollInterval) {
			return occupiedError("other watches on this machine have had requests in flight all the time")
		}
	}
}

func (g *Gate) endBriefWait(f *flight) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if f.claim != nil {
		f.claim.record.IsBrief = false
		_ = writeRecord(f.claim.file, &f.claim.record) // the earlier record remains
	}
}

// release unlocks the file of a request that has returned an error, which may be nil. The record stays if the request has only
// ended because the gate was closed. The caller must hold g.mu.
func (g *Gate) release(f *flight, err error) {
	if f.claim == nil {
		return
	}
	f.claim.briefWait.Stop()
	_, wasNotSent := errors.AsType[UnreachableError](err)
	if err == nil || wasNotSent || g.lifetime.Err() == nil {
		_ = writeRecord(f.claim.file, nil) // a record that stays only withholds requests
	} else {
		f.claim.record.IsBrief = false
		_ = writeRecord(f.claim.file, &f.claim.record) // the earlier record remains
	}
	_ = f.claim.file.Close()
	f.claim = nil
}

// awaitClaims gives each remembered request the rest of its timeout, so that a watch of a healthy cluster leaves no record. The
// caller must hold g.mu, which is released while it waits.
func (g *Gate) awaitClaims() {
	var claimed []*flight
	for _, n := range g.nodes {
		if f := n.claimingFlight(); f != nil {
			claimed = append(claimed, f)
		}
	}
	for _, f := range claimed {
		ctx, cancel := context.WithDeadline(g.lifetime, f.sentAt.Add(max(f.Timeout, minClosingWait)))
		for f.claim != nil && ctx.Err() == nil {
			g.awaitChange(ctx)
		}
		cancel()
	}
}

func (n *node) claimingFlight() *flight {
	for f := range n.flights {
		if f.claim != nil {
			return f
		}
	}
	return nil
}

// Observe updates the record of a node's unanswered request. If that is from an earlier watch and has ended, it is removed.
func (g *Gate) Observe(node string, o Observation) {
	if g.memory.Folder == nil || g.updateOwnRecord(node, o) {
		return
	}
	file, err := g.openFile(node, 0)
	if err != nil { // the next request reports any reason other than a missing file
		return
	}
	defer file.Close()
	if readRecord(file) != nil {
		updateEarlierRecord(file, o)
	}
	if readRecord(file) == nil {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.node(node).withholding = nil
	}
}

// updateOwnRecord notes the progress of a node, and reports whether this gate has its file.
func (g *Gate) updateOwnRecord(node string, o Observation) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	n := g.node(node)
	n.progress = n.progress.with(o)
	f := n.claimingFlight()
	if f == nil {
		return false
	}
	f.claim.record.progress = n.progress
	_ = writeRecord(f.claim.file, &f.claim.record) // the earlier record remains
	return true
}

func updateEarlierRecord(file *os.File, o Observation) {
	isLocked, _ := filelock.Lock(file) // the next request reports the error
	if !isLocked {
		return
	}
	if earlier := readRecord(file); earlier != nil {
		_ = writeRecord(file, earlier.after(o)) // a record that stays only withholds requests
	}
}
