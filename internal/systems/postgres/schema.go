package postgres

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/stalemate-io/stalemate/internal/systems"
)

const schemaPrefix = "stalemate_"

// createTables creates the run's schema, and the tables that it does not have yet, unless they would be
// published. A subscriber stops for good at the first change of a table that it does not have, and
// its slot then holds back the publisher's WAL.
func (k *keys) createTables(ctx context.Context, node string, tables ...string) error {
	c := &connection{directory: k.directory, node: node}
	defer c.Close() // rolls back what is not committed
	conn, err := c.open(ctx)
	if err != nil {
		return err
	}
	if err := k.errIfPublished(ctx, conn); err != nil {
		return err
	}
	statements := "begin; create schema if not exists " + k.schema
	for _, table := range tables {
		statements += "; create table if not exists " + k.schema + "." + table
	}
	if err := conn.Exec(ctx, statements).Close(); err != nil {
		k.lost() // it may have become a standby
		return c.at.permission(err)
	}
	if err := k.errIfPublished(ctx, conn); err != nil { // an event trigger may publish each new table
		return err
	}
	k.created.Store(true)
	return conn.Exec(ctx, "commit").Close()
}

// errIfPublished returns a DeniedError if a publication includes the run's tables, or would.
// Its subscribers would stop at a table that they lack, and their slots would hold back WAL. This cannot detect a
// publication that is added later, or a slot that decodes all tables, as wal2json does.
func (k *keys) errIfPublished(ctx context.Context, conn *pgconn.PgConn) error {
	found, err := query(ctx, conn, `select pubname, current_database(), quote_ident(current_user) from pg_publication
		where puballtables or pubname in (select pubname from pg_publication_tables where schemaname = $1) order by 1`, k.schema)
	if err != nil {
		return fmt.Errorf("looking for publications: %w", err)
	}
	if len(found) == 0 {
		return nil
	}
	return &systems.DeniedError{
		Err: fmt.Errorf("nothing was created: the publication %q includes every new table of the database %q, "+
			"and its subscribers would stop at a table that they do not have", found[0][0], found[0][1]),
		Advice: fmt.Sprintf("use another database on the same servers: CREATE DATABASE stalemate OWNER %s, then set PGDATABASE=stalemate", found[0][2]),
	}
}

// DataOf implements systems.ClusterAbilities.DataOf.
func (d *directory) DataOf(run string) string {
	config := d.servers[0].config
	return "the schema " + schemaPrefix + run + " of the database " + cmp.Or(config.Database, config.User)
}

// RemoveData implements systems.ClusterAbilities.RemoveData.
func (d *directory) RemoveData(ctx context.Context, run string) (bool, error) {
	primary, err := d.Leader(ctx)
	if err != nil {
		return false, err
	}
	return d.dropSchema(ctx, primary, schemaPrefix+run)
}

func (d *directory) dropSchema(ctx context.Context, primary, schema string) (found bool, err error) {
	n, err := d.ask(ctx, primary, "select count(*) from pg_namespace where nspname = lower("+quoted(schema)+")")
	if err == nil && n > 0 {
		_, err = d.tell(ctx, primary, "drop schema "+schema+" cascade")
	}
	return n > 0, err
}
