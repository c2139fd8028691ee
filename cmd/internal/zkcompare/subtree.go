package zkcompare

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/go-zookeeper/zk"
	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
)

const (
	// maxDifferences is the number of znodes after which a walk stops.
	maxDifferences = 10
	// batchSize is how many znodes are read before the znodes that seem to differ are checked again, and inFlight
	// how many are read at the same time.
	batchSize = 1000
	inFlight  = 32
	// rechecks is how often a znode that keeps changing is checked again.
	rechecks = 3
	// systemZnodes has ZooKeeper's quotas and configuration, which each server maintains for itself.
	systemZnodes = "/zookeeper"
)

// serverTimeout is how long a server may take to open a session, to answer, or to catch up with the others.
var serverTimeout = 10 * time.Second

type walkResult struct {
	// compared is the number of znodes that were compared. hidden and changing count the znodes that
	// were skipped because an ACL hides them, or because they kept changing.
	compared, hidden, changing int
	differences                []string
	// stopped is set if there may be more differences.
	stopped bool
	// failures say which servers were left out, or why the walk did not reach its end.
	failures []string
}

// znode is what one server has at a path.
type znode struct {
	missing, hidden bool
	// czxid and mzxid are the transactions that created it and last changed it.
	czxid, mzxid int64
	content      znodeContent
}

// znodeContent is the part of a znode that is compared. Its ACL and its times are not.
type znodeContent struct {
	size    int
	hash    [sha256.Size]byte
	version int32
	owner   int64 // the session, if it is ephemeral
}

// String describes a content without showing the data, which may be secret.
func (c znodeContent) String() string {
	text := fmt.Sprintf("version %d (%d bytes, SHA-256 %x…", c.version, c.size, c.hash[:4])
	if c.owner != 0 {
		text += fmt.Sprintf(", session %#x", uint64(c.owner))
	}
	return text + ")"
}

// pathSnapshot is what each server has at a path, and the children that any of them has.
type pathSnapshot struct {
	path     string
	of       map[string]znode
	children []string
}

func (r pathSnapshot) onAny(test func(znode) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(r.of)), test)
}

func (r pathSnapshot) serversAgree() bool {
	for _, one := range r.of {
		return !r.onAny(func(other znode) bool { return one.missing != other.missing || one.content != other.content })
	}
	return true
}

// walker walks through a subtree, level by level.
type walker struct {
	Ensemble
	sessions map[string]Session
	// readInterval is the time from one znode to the next, and next is when the next one may be read.
	readInterval time.Duration
	next         time.Time
	walkResult
}

// compareSubtree compares the znodes at and below root on all servers, at most rate of them per second.
func (e Ensemble) compareSubtree(ctx context.Context, root string, rate float64) walkResult {
	w := &walker{Ensemble: e, readInterval: time.Duration(float64(time.Second) / rate)}
	w.openSessions(ctx)
	defer w.close()
	if len(w.sessions) < 2 {
		w.failures = append(w.failures, "it takes two servers to compare "+root)
		return w.walkResult
	}
	for paths := []string{root}; len(paths) > 0; {
		if w.stopped = len(w.differences) >= maxDifferences; w.stopped {
			break
		}
		n := min(len(paths), batchSize)
		children, err := w.compare(ctx, paths[:n])
		if err != nil {
			w.failures = append(w.failures, fmt.Sprintf("the comparison of %s broke off after %d znodes: %v", root, w.compared, err))
			break
		}
		paths = append(paths[n:], children...)
	}
	if w.compared == 0 && w.failures == nil {
		w.failures = append(w.failures, root+" does not exist, or may not be read")
	}
	return w.walkResult
}

func (w *walker) openSessions(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	sessions, errs := background.Try(w.Servers, func(server string) (Session, error) { return w.Open(ctx, server) })
	w.sessions = map[string]Session{}
	for i, server := range w.Servers {
		if errs[i] != nil {
			w.failures = append(w.failures, fmt.Sprintf("the znodes of %s were not compared: %v", server, errs[i]))
		} else {
			w.sessions[server] = sessions[i]
		}
	}
}

func (w *walker) close() {
	for _, s := range w.sessions {
		_ = s.Close()
	}
}

// compare compares some znodes, and returns the paths of the children that are to be compared next.
func (w *walker) compare(ctx context.Context, paths []string) (children []string, err error) {
	readings, err := w.readAll(ctx, paths)
	if err != nil {
		return nil, err
	}
	for attempt := 0; len(readings) > 0; attempt++ {
		var suspects []pathSnapshot
		for _, r := range readings {
			switch {
			case r.onAny(func(z znode) bool { return z.hidden }):
				w.hidden++
			case !r.onAny(func(z znode) bool { return !z.missing }): // it was deleted meanwhile
			case r.serversAgree():
				w.compared++
				children = append(children, r.children...)
			case attempt == rechecks:
				w.changing++
				children = append(children, r.children...)
			default:
				suspects = append(suspects, r)
			}
		}
		var below []string
		if readings, below, err = w.recheckZnodes(ctx, suspects); err != nil {
			return nil, err
		}
		children = append(children, below...)
	}
	return children, nil
}

// recheckZnodes reads some znodes twice more, each time after all servers have caught up with the newest. It
// records the znodes that differ, and returns their children, and the last readings of all others.
//
// Say server A has the same znode in all three readings, and so has B. At the second, both have applied every change
// that either had at the first. Had either applied a newer one by then, the other would show it at the third. So
// both show the same changes, and lag cannot explain a difference.
func (w *walker) recheckZnodes(ctx context.Context, first []pathSnapshot) (open []pathSnapshot, children []string, err error) {
	if len(first) == 0 {
		return nil, nil, nil
	}
	paths := xslices.ConvertAll(first, func(r pathSnapshot) string { return r.path })
	var later [2][]pathSnapshot
	for i := range later {
		if err = w.catchUp(ctx); err != nil {
			return nil, nil, err
		}
		if later[i], err = w.readAll(ctx, paths); err != nil {
			return nil, nil, err
		}
	}
	for i, last := range later[1] {
		text, missing := lastingDifference(first[i], later[0][i], last)
		if text == "" {
			open = append(open, last)
			continue
		}
		w.compared++
		w.differences = append(w.differences, text)
		if !missing { // or else all below it is missing too
			children = append(children, last.children...)
		}
	}
	return open, children, nil
}

// lastingDifference describes how the servers differ whose znode stayed the same in three readings, or returns "".
// missing is set if some lack the znode.
func lastingDifference(first, second, third pathSnapshot) (text string, missing bool) {
	exists, contents := map[string]string{}, map[string]string{}
	for server, z := range first.of {
		stays := func(r pathSnapshot) bool {
			return !r.of[server].hidden && r.of[server].missing == z.missing && r.of[server].czxid == z.czxid
		}
		switch {
		case !stays(second) || !stays(third):
		case z.missing:
			exists[server] = "missing"
		default:
			exists[server] = "present"
			if second.of[server] == z && third.of[server] == z {
				contents[server] = z.content.String()
			}
		}
	}
	if contrast := fourletter.Contrast(exists); contrast != "" {
		return first.path + " is " + contrast, true
	}
	if contrast := fourletter.Contrast(contents); contrast != "" {
		return first.path + " has " + contrast, false
	}
	return "", false
}

// catchUp waits until every server has applied what any of them has now. It asks for zxids, because a server that is
// cut off may answer a sync without catching up.
func (w *walker) catchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	await := func(server string, zxid int64) (reached int64, err error) {
		err = retryUntilDone(ctx, func() error {
			s, err := w.fetchStatus(ctx, server)
			reached = s.Zxid
			if err == nil && reached < zxid {
				err = fmt.Errorf("%s is behind: it stays at zxid %#x, and another server has %#x", server, reached, zxid)
			}
			return err
		})
		return reached, err
	}
	var newest int64
	for server := range w.sessions {
		zxid, err := await(server, 0)
		if err != nil {
			return err
		}
		newest = max(newest, zxid)
	}
	for server := range w.sessions {
		if _, err := await(server, newest); err != nil {
			return err
		}
	}
	return nil
}

// retryUntilDone calls try until it succeeds. When ctx is over, it returns the last error from before that.
func retryUntilDone(ctx context.Context, try func() error) error {
	err := try()
	for pause := 5 * time.Millisecond; err != nil; pause = min(2*pause, 500*time.Millisecond) {
		if !sleep.For(ctx, pause) {
			return err
		}
		if next := try(); next == nil || ctx.Err() == nil {
			err = next
		}
	}
	return nil
}

// readAll reads some paths on all servers, within the rate.
func (w *walker) readAll(ctx context.Context, paths []string) ([]pathSnapshot, error) {
	readings := make([]pathSnapshot, len(paths))
	group, failed := errgroup.WithContext(ctx)
	group.SetLimit(inFlight)
	for i, p := range paths {
		// A sleep may take longer than the pause, so time that was lost is made up for, but only very little.
		if earliest := time.Now().Add(-10 * time.Millisecond); w.next.Before(earliest) {
			w.next = earliest
		}
		if !sleep.For(failed, time.Until(w.next)) || failed.Err() != nil {
			break
		}
		w.next = w.next.Add(w.readInterval)
		group.Go(func() (err error) {
			readings[i], err = w.read(ctx, p)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return readings, ctx.Err()
}

// read reads one path on all servers. A server that does not answer in time ends the walk.
func (w *walker) read(ctx context.Context, p string) (pathSnapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, w.close)()
	r := pathSnapshot{path: p, of: map[string]znode{}}
	for server, session := range w.sessions {
		var names []string
		err := retryUntilDone(ctx, func() (err error) {
			r.of[server], names, err = readZnode(session, p)
			return err
		})
		if err != nil {
			return r, fmt.Errorf("%s did not answer about %s: %w", server, p, err)
		}
		r.children = append(r.children, names...)
	}
	slices.Sort(r.children)
	r.children = slices.Compact(r.children)
	for i, name := range r.children {
		r.children[i] = path.Join(p, name)
	}
	r.children = slices.DeleteFunc(r.children, func(child string) bool { return child == systemZnodes })
	return r, nil
}

func readZnode(s Session, p string) (z znode, children []string, err error) {
	data, stat, err := s.Get(p)
	if err == nil && stat.NumChildren > 0 {
		children, _, err = s.Children(p)
	}
	switch {
	case errors.Is(err, zk.ErrNoNode):
		return znode{missing: true}, nil, nil
	case errors.Is(err, zk.ErrNoAuth), errors.Is(err, zk.ErrInvalidPath): // the library refuses some names
		return znode{hidden: true}, nil, nil
	case err != nil:
		return znode{}, nil, err
	}
	return znode{czxid: stat.Czxid, mzxid: stat.Mzxid, content: znodeContent{len(data), sha256.Sum256(data), stat.Version, stat.EphemeralOwner}}, children, nil
}
