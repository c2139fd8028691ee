package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// What the old primary has sent may reach one standby after another was found to have most. If
// it took that, it could never follow the new primary.
func TestEveryStandbyFollowsTheOneThatIsPromoted(t *testing.T) {
	needs.Declare(t, needs.Long, needs.Servers)
	if _, err := Find(t.Context(), ""); err != nil {
		t.Skip(err)
	}
	// Servers that do not run as root have to reach their databases.
	temp, err := os.MkdirTemp("", "postgres-test-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(temp)
	if err := os.Chmod(temp, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", temp)
	ctx := t.Context()
	if end, ok := t.Deadline(); ok { // to say what it waited for, and to stop the servers
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(end)*9/10)
		defer cancel()
	}
	c, err := Launch(ctx, Options{Servers: 3, Commit: CommitLocal, Silence: time.Hour, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	await := func(name, what, condition string) {
		t.Helper()
		must(systems.Await(ctx, c, name+" to "+what, func() error {
			n, err := c.ask(ctx, name, "select ("+condition+")::int")
			if err == nil && n == 0 {
				err = errors.New("it does not")
			}
			return err
		}))
	}
	// A link that is cut holds what is sent until it is healed.
	must(c.Links().Cut("p1", "p2"))
	must(c.Links().Cut("p1", "p3"))
	_, err = c.tell(ctx, "p1", "create table late ()")
	must(err)
	written, err := c.ask(ctx, "p1", "select pg_current_wal_flush_lsn() - '0/0'")
	must(err)
	await("p1", "send the table", fmt.Sprintf("(select count(*) from pg_stat_replication where sent_lsn - '0/0' >= %d) = 2", written))
	must(c.Pause(ctx, "p1"))
	next, err := c.newest(ctx, "p1")
	must(err)
	other := map[string]string{"p2": "p3", "p3": "p2"}[next]
	must(c.Links().Heal("p1", other))
	await(other, "take the table, if it still listens", fmt.Sprintf("not exists (select from pg_stat_wal_receiver) or pg_last_wal_replay_lsn() - '0/0' >= %d", written))
	must(c.promote(ctx, next, "p1"))
	must(c.rejoin(ctx, "p1", next))
	_, err = c.tell(ctx, next, "create table after_all ()")
	must(err)
	for _, name := range c.Nodes() {
		await(name, "have what the new primary writes", "exists (select from pg_class where relname = 'after_all')")
	}
}
