package postgres

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/accesstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// existingServers starts a primary and a standby, and returns a system that connects to them.
func existingServers(t *testing.T) (*Cluster, *System) {
	t.Helper()
	needs.Declare(t, needs.Servers)
	if _, err := Find(t.Context(), ""); err != nil {
		t.Skip(err)
	}
	temp, err := os.MkdirTemp("", "postgres-test-") // other users have to reach it
	if err == nil {
		err = os.Chmod(temp, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(temp) })
	t.Setenv("TMPDIR", temp)
	t.Setenv("PGDATABASE", "postgres")
	theirs, err := Launch(t.Context(), Options{Servers: 2, Commit: CommitOn, Silence: 10 * time.Second, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = theirs.Close() })
	s := NewSystem()
	s.Addresses = []string{theirs.ClientAddr("p1"), theirs.ClientAddr("p2")}
	s.Access.User = "postgres"
	return theirs, s
}

func TestForeignTablesAreNeverPublished(t *testing.T) {
	theirs, s := existingServers(t)
	tell := func(orders ...string) {
		t.Helper()
		if _, err := theirs.tell(t.Context(), "p1", orders...); err != nil {
			t.Fatal(err)
		}
	}
	refused := func(want string) {
		t.Helper()
		accesstest.Refuse(t, s, want)
		running, err := s.Start(t.Context(), systems.Connected, "", systems.Needs{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := running.Abilities().Lists("test").Open(t.Context(), s.Addresses[1], ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("lists: %v, want %s", err, want)
		}
		if n, err := theirs.ask(t.Context(), "p1", "select count(*) from pg_namespace where nspname like 'stalemate%'"); n != 0 || err != nil {
			t.Errorf("%d schemas were created: %v", n, err)
		}
	}
	tell("create table orders (n int primary key)", "create publication listed for table orders")
	if err := accesstest.Use(t, s, PathStandby); err != nil {
		t.Errorf("beside a publication of other tables: %v", err)
	}
	tell(`create function publish() returns event_trigger language plpgsql as $$ begin
			execute (select 'alter publication listed add table ' || object_identity from pg_event_trigger_ddl_commands() where command_tag = 'CREATE TABLE');
		end $$`, "create event trigger publish on ddl_command_end when tag in ('CREATE TABLE') execute function publish()")
	refused(`the publication "listed"`)
	tell("drop event trigger publish", "create publication everything for all tables")
	refused(`the publication "everything"`)

	tell("create database stalemate")
	t.Setenv("PGDATABASE", "stalemate")
	if err := accesstest.Use(t, s, PathPrimary); err != nil {
		t.Errorf("with the remedy: %v", err)
	}
}

func TestForeignServersBehindPgBouncer(t *testing.T) {
	program, err := exec.LookPath("pgbouncer")
	if err != nil {
		t.Skip(err)
	}
	_, s := existingServers(t)
	at, file := accesstest.Addresses(t, 1)[0], filepath.Join(os.TempDir(), "pgbouncer.ini")
	// All clients share one session.
	settings := fmt.Sprintf("[databases]\npostgres = host=127.0.0.1 port=%s user=postgres\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = %s\n"+
		"unix_socket_dir =\nauth_type = any\npool_mode = transaction\ndefault_pool_size = 1\n", accesstest.Port(s.Addresses[0]), accesstest.Port(at))
	if err := os.WriteFile(file, []byte(settings), 0o644); err != nil {
		t.Fatal(err)
	}
	accesstest.Start(t, at, local.Command{Path: program, Args: []string{file}, NotRoot: true, Dir: os.TempDir()})
	s.Addresses = []string{at}
	if err := accesstest.Use(t, s, PathPrimary, PathAny); err != nil {
		t.Fatal(err)
	}
	pooled, err := connect(t.Context(), systems.Foreign(s.Addresses), &s.Access)
	if err != nil {
		t.Fatal(err)
	}
	c := &connection{directory: pooled.directory, node: at}
	defer c.Close()
	if _, err := c.open(t.Context()); err != nil {
		t.Fatal(err)
	}
	if level, err := c.do(t.Context(), "show transaction_isolation"); err != nil || string(level[0][0]) != "serializable" {
		t.Errorf("our transactions are %s: %v", level, err)
	}
	if level, err := pooled.tell(t.Context(), at, "show transaction_isolation"); err != nil || string(level[0][0]) != "read committed" {
		t.Errorf("those of other clients are %s: %v", level, err)
	}
}

func TestTwoStandbysAreNotLinearizable(t *testing.T) {
	for standbys, want := range map[int]string{1: "linearizable", 2: "ordered-lag"} {
		s := &System{Options: Options{Servers: 1 + standbys, Commit: CommitRemoteApply}}
		if got := systems.Promises(s.paths(), 1)[PathStandby]; got != want {
			t.Errorf("%d standbys promise %s, want %s", standbys, got, want)
		}
	}
}
