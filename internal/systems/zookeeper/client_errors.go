package zookeeper

import (
	"context"
	"errors"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// errTimeout is the error of an operation whose answer was no longer waited for. The
// request may still take effect.
var errTimeout = errors.New("no answer within the operation's deadline")

// refusals are the errors after which a write certainly did not happen: the server
// refused it, or it was never sent.
var refusals = []error{
	zk.ErrBadVersion,
	zk.ErrNoNode,
	zk.ErrNodeExists,
	zk.ErrNotEmpty,
	zk.ErrNoChildrenForEphemerals,
	zk.ErrNoAuth,
	zk.ErrAuthFailed,
	zk.ErrInvalidACL,
	zk.ErrInvalidFlags,
	zk.ErrInvalidPath,
	zk.ErrBadArguments,
	zk.ErrNoServer,
}

// writeType returns what is known of a write that returned err. Everything that is
// not a refusal is unknown: if the connection was lost before the answer, the request
// may be anywhere between here and the disks of a majority, and an expired or moved
// session says nothing about earlier requests.
func writeType(err error) histories.Type {
	if err == nil {
		return histories.OK
	}
	for _, refusal := range refusals {
		if errors.Is(err, refusal) {
			return histories.Fail
		}
	}
	return histories.Info
}

// Refused reports whether the error of a write means that the write certainly did not
// happen.
func Refused(err error) bool { return writeType(err) == histories.Fail }

// readType returns what is known of a read that returned err. A read changes nothing,
// so one without an answer counts as one that did not happen.
func readType(err error) histories.Type {
	if err == nil {
		return histories.OK
	}
	return histories.Fail
}

// ended returns why waiting for an answer ended: the operation's own deadline, or the
// end of the run.
func ended(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return errTimeout
	}
	return errors.New("the run ended before the answer came")
}
