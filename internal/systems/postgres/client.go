package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// connection is a client's connection to the server that its path leads to. It is
// replaced when that server changes, or when the connection broke.
type connection struct {
	directory  *directory
	node, path string

	conn  *pgconn.PgConn
	at    place         // the server that it is connected to
	login *pendingLogin // nil unless it is connecting
	// canceled reports that the last commit stopped waiting for the standbys too early.
	canceled atomic.Bool
}

// rows are the answer of a server, as text.
type rows [][][]byte

// number reads a value as a number.
func (r rows) number(row, column int) (int64, error) {
	if row >= len(r) || column >= len(r[row]) {
		return 0, errors.New("expected a number, found no row")
	}
	return strconv.ParseInt(string(r[row][column]), 10, 64)
}

// query sends a statement with its parameters.
func query(ctx context.Context, conn *pgconn.PgConn, statement string, parameters ...string) (rows, error) {
	values := xslices.ConvertAll(parameters, func(p string) []byte { return []byte(p) })
	result := conn.ExecParams(ctx, statement, values, nil, nil, nil).Read()
	return result.Rows, result.Err
}

// standbyCanceled is the code of the warning that a commit is done on this server,
// and perhaps nowhere else: the wait for the standbys was canceled.
const standbyCanceled = "01000"

// open connects to the server that the client has to use now. It is called before
// each operation.
func (c *connection) open(ctx context.Context) (*pgconn.PgConn, error) {
	c.canceled.Store(false)
	to, err := c.directory.route(c.path, c.node)
	if err != nil {
		if errors.Is(err, errNoPrimary) {
			c.directory.lost()
		}
		return nil, err
	}
	if err := inflight.Redirect(ctx, to.name); err != nil {
		c.directory.lost()
		return nil, err
	}
	if c.conn != nil && !c.conn.IsClosed() && c.at == to {
		return c.conn, nil
	}
	if c.login == nil || c.login.to != to {
		_ = c.Close()
		config := to.config.Copy()
		config.DialFunc = inflight.NewDialer(ctx).DialContext
		config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) {
			if n.Code == standbyCanceled {
				c.canceled.Store(true)
			}
		}
		c.login = beginLogin(to, config)
	}
	select {
	case <-c.login.done:
		c.conn, err = c.login.conn, c.login.err
		c.login = nil
	case <-ctx.Done():
		err = fmt.Errorf("no connection yet: %w", context.Cause(ctx))
	}
	if err != nil {
		c.directory.lost()
		return nil, fmt.Errorf("%s: %w", to.name, err)
	}
	c.at = to
	return c.conn, nil
}

// transact does statements as one transaction on the open connection, and returns the result of
// each. The isolation level is set for the transaction alone: a pooler refuses it as a startup
// parameter, and would pass a setting of the session on to other clients.
func (c *connection) transact(ctx context.Context, statements ...string) ([]*pgconn.Result, error) {
	level := "repeatable read" // a standby supports no stronger one
	if c.at.leads {
		level = "serializable"
	}
	results, err := c.conn.Exec(ctx, "set transaction isolation level "+level+";"+strings.Join(statements, ";")).ReadAll()
	if err != nil {
		return nil, err
	}
	if len(results) != 1+len(statements) {
		return nil, fmt.Errorf("expected %d results, found %d", 1+len(statements), len(results))
	}
	return results[1:], nil
}

// do is transact for one statement.
func (c *connection) do(ctx context.Context, statement string) (rows, error) {
	results, err := c.transact(ctx, statement)
	if err != nil {
		return nil, err
	}
	return results[0].Rows, nil
}

// Close ends the connection.
func (c *connection) Close() error {
	if c.login != nil {
		c.conn = c.login.abandon()
		c.login = nil
	}
	if c.conn == nil {
		return nil
	}
	conn := c.conn
	c.conn = nil
	// The server may be paused, so do not wait for it.
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = conn.Close(ctx)
	return nil
}

// refusals are the errors of a server after which a write certainly did not happen: it is
// a standby, which also supports no serializable transactions, it is starting, or it rolled the
// transaction back because of others.
var refusals = []string{"25006", "0A000", "57P03", "40001", "40P01"}

// conflicts are the last two of them: a serialization failure, and a deadlock.
var conflicts = []string{"40001", "40P01"}

// errCanceled reports a commit that is only known to be on the server that made it.
var errCanceled = errors.New("committed here, without waiting for the standbys to its end")

// outcome returns what is known of an operation that was sent and returned err.
func (c *connection) outcome(err error) systems.Outcome {
	var refused *pgconn.PgError
	switch {
	case err == nil && c.canceled.Load():
		return systems.Outcome{Type: histories.Info, Err: errCanceled}
	case err == nil:
		return systems.Outcome{Type: histories.OK, Node: c.at.name}
	case errors.As(err, &refused) && slices.Contains(refusals, refused.Code), pgconn.SafeToRetry(err):
		c.directory.lost() // it may have become a standby
		return systems.Outcome{Type: histories.Fail, Err: err, Conflict: refused != nil && slices.Contains(conflicts, refused.Code)}
	}
	return systems.Outcome{Type: histories.Info, Err: err}
}
