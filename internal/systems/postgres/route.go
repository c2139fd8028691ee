package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// directory knows the servers and which of them is the primary, as the operators of the
// servers do and the clients that they inform. A primary that was not told of a failover
// continues.
type directory struct {
	servers []server
	keys    *keys // the keys of the run
	// unattended means that nobody reports failovers, so that the primary has to be looked for.
	unattended bool
	looking    atomic.Bool

	mu      sync.Mutex
	primary string
	deposed []string // primaries that do not know that there is a new one
	late    string   // a standby for which the primary does not wait yet
}

type server struct {
	name   string
	config *pgconn.Config
}

// permission adds advice to an error if the user lacks the permission to create tables.
func (s server) permission(err error) error {
	var refused *pgconn.PgError
	if !errors.As(err, &refused) || refused.Code != "42501" { // insufficient privilege
		return err
	}
	database := cmp.Or(s.config.Database, s.config.User)
	return &systems.DeniedError{Err: err, Advice: fmt.Sprintf("allow it with: GRANT CREATE ON DATABASE %s TO %s", database, s.config.User)}
}

// place is a server as seen by a client.
type place struct {
	server
	leads bool // it believes that it is the primary
}

// ownServer is a server that this program launched.
func ownServer(name, address string) (server, error) {
	config, err := pgconn.ParseConfig("postgres://postgres@" + address + "/postgres?sslmode=disable&target_session_attrs=any")
	return server{name, config}, err
}

// lead records which server is the primary now. The previous primaries are deposed
// until they are told.
func (d *directory) lead(name string, deposed ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.primary, d.deposed, d.late = name, deposed, ""
}

// lost is called when a client could not use its server. If nobody reports failovers, it looks
// for the primary again, in the background.
func (d *directory) lost() {
	if !d.unattended || !d.looking.CompareAndSwap(false, true) {
		return
	}
	go func() {
		defer d.looking.Store(false)
		if primary, err := d.Leader(context.Background()); err == nil {
			d.lead(primary)
		}
	}()
}

// follow records that an old primary is a standby of the new one. Clients that want a
// standby are not sent to it yet.
func (d *directory) follow(old string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.deposed, d.late = nil, old
}

func (d *directory) primaryNow() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.primary
}

// errNoStandby reports a read that needs a standby while there is none, and errNoPrimary an
// operation that needs the primary.
var (
	errNoStandby = errors.New("no server is a standby now; if there is only a primary, use --read primary")
	errNoPrimary = errors.New("no server is the primary now")
)

// route returns the server for a client that prefers a node. A path is what drivers
// call target_session_attrs; a client that writes stays at its node as long as that
// accepts writes.
func (d *directory) route(path, node string) (place, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	leads := func(s server) bool { return s.name == d.primary || slices.Contains(d.deposed, s.name) }
	to := node
	switch path {
	case PathPrimary:
		to = d.primary
	case PathStandby:
		standby := func(s server) bool { return !leads(s) && s.name != d.late }
		i := slices.IndexFunc(d.servers, func(s server) bool { return s.name == node && standby(s) })
		if i < 0 {
			i = slices.IndexFunc(d.servers, standby)
		}
		if i < 0 {
			return place{}, errNoStandby
		}
		to = d.servers[i].name
	case "":
		if !leads(server{name: node}) {
			to = d.primary
		}
	}
	if to == "" {
		return place{}, errNoPrimary
	}
	s, err := d.server(to)
	return place{s, leads(s)}, err
}

// names lists the servers.
func (d *directory) names() []string {
	return xslices.ConvertAll(d.servers, func(s server) string { return s.name })
}

func (d *directory) server(name string) (server, error) {
	for _, s := range d.servers {
		if s.name == name {
			return s, nil
		}
	}
	return server{}, fmt.Errorf("no server %q", name)
}

// askTimeout limits a query about a server.
const askTimeout = 5 * time.Second

// ask queries a server for one number, over a new connection.
func (d *directory) ask(ctx context.Context, name, question string) (n int64, err error) {
	rows, err := d.tell(ctx, name, question)
	if err == nil {
		n, err = rows.number(0, 0)
	}
	return n, err
}

// tell executes statements on a server, over a new connection.
func (d *directory) tell(ctx context.Context, name string, orders ...string) (rows, error) {
	s, err := d.server(name)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	conn, err := pgconn.ConnectConfig(ctx, s.config)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	var last rows
	for _, order := range orders {
		if last, err = query(ctx, conn, order); err != nil {
			err = s.permission(err)
			return nil, fmt.Errorf("%s: %w", order, err)
		}
	}
	return last, nil
}

// version asks a server for its version.
func (d *directory) version(ctx context.Context, name string) (string, error) {
	said, err := d.tell(ctx, name, "show server_version")
	if err != nil {
		return "", err
	}
	return string(said[0][0]), nil
}

// timeline is the query for whether a server is a primary, and for the timeline in
// which it writes: each promotion begins a new one.
const timeline = `select case when pg_is_in_recovery() then 0
	else ('x' || substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8))::bit(32)::int end`

// Leader asks every server. If two believe that they are the primary, the one that was
// promoted later is right.
func (d *directory) Leader(ctx context.Context) (string, error) {
	return new(roles.Claimants).AskAll(ctx, d.names(), d.Claim)
}
