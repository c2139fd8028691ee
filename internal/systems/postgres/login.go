package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// loginTimeout limits a login.
const loginTimeout = 10 * time.Second

// pendingLogin is a connection that is being made. It outlasts the operation that needed it: after a failover
// all clients log in at once, and if each began anew after its timeout, a busy server would finish none.
type pendingLogin struct {
	to     place
	cancel context.CancelFunc
	done   chan struct{}
	// After done.
	conn *pgconn.PgConn
	err  error
}

func beginLogin(to place, config *pgconn.Config) *pendingLogin {
	ctx, cancel := context.WithTimeout(context.Background(), loginTimeout)
	l := &pendingLogin{to: to, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(l.done)
		defer cancel()
		l.conn, l.err = pgconn.ConnectConfig(ctx, config)
	}()
	return l
}

// abandon ends a login, and returns its connection if it has one.
func (l *pendingLogin) abandon() *pgconn.PgConn {
	l.cancel()
	<-l.done
	return l.conn
}
