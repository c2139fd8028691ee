package postgres

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// System is PostgreSQL with standbys as a system under test.
type System struct {
	Options
	// Addresses are the addresses of servers that somebody else runs, and Access how clients
	// reach them. What Access leaves open comes from the environment, as for PostgreSQL's own
	// programs.
	Addresses []string
	Access    systems.Access

	timeouts failoverTimeouts // of servers in containers of the user, once they were found
}

var _ systems.System = (*System)(nil)

// NewSystem returns a System with one synchronous standby.
func NewSystem() *System {
	return &System{
		Options: Options{Servers: 2, Commit: CommitOn, Silence: 2 * time.Second},
		Access:  systems.Access{UserIn: "PGUSER", PasswordIn: "PGPASSWORD"},
	}
}

// The read paths, in the words of the drivers' setting target_session_attrs.
const (
	PathPrimary = "primary"
	PathStandby = "standby"
	PathAny     = "any"
)

// paths describes the promise of each way to read: what the documentation says, or else what users
// assume. With remote_apply the standbys show a commit before its client gets the answer, but not
// at the same moment: one may still lack what another has shown.
func (s *System) paths() []systems.Path {
	standby := "ordered-lag"
	if s.Commit == CommitRemoteApply && s.standbys() == 1 {
		standby = "linearizable"
	}
	return []systems.Path{
		{Name: PathPrimary, Promise: "linearizable", Text: "the primary, also after a failover", Advice: adviceForPrimary},
		{Name: PathStandby, Promise: standby, Text: "a standby", Advice: adviceForStandby},
		{Name: PathAny, Promise: "ordered-lag", Text: "one server, even an old primary (assumed)", Advice: adviceForAny, Cached: true},
	}
}

// listPaths describes the promise of transactions: by the documentation, SERIALIZABLE at the
// primary, and snapshot isolation at a standby, which supports nothing stronger.
func (s *System) listPaths() []systems.Path {
	paths := s.paths()
	paths[0].Promise, paths[1].Promise, paths[2].Promise = "strict-serializable", "snapshot-isolation", "snapshot-isolation"
	return paths
}

const (
	adviceForPrimary = "An old primary goes on answering after a standby was promoted, and may show commits that the " +
		"standby never got. If there was a failover, stop the old primary before you promote a standby."
	adviceForStandby = "A standby shows a commit once it has replayed it. With synchronous_commit = remote_apply, this " +
		"happens before the client gets its answer. Reads of the primary are stale instead, because it shows " +
		"the commit last. That a single such standby is linearizable is an assumption: the documentation promises less."
	adviceForAny = "Many users expect all servers to show one order, but PostgreSQL does not document that. " +
		"Read related data from one server. A standby shows commits in the order of the log, but the primary " +
		"shows each when its wait for the standby ends, which may be in another order. In a failover, stop the old " +
		"primary before you promote a standby."
)

// Describe returns the system's description.
func (s *System) Describe() systems.Description {
	return systems.Description{
		Name:  "postgres",
		About: "Run PostgreSQL with standbys: look for stale reads and lost writes",
		Long: `Run PostgreSQL with standbys: look for stale reads and lost writes.

By default, a primary and one standby run as processes on this machine.
"stalemate doctor --get postgres" downloads PostgreSQL, and does not need root.

A commit waits for all standbys, unless --synchronous-commit is local. The
failover faults promote a standby while clients can still reach the old primary.`,
		Example: `  # Test what each server shows, and in which order.
  stalemate run postgres --faults none

  # Fail over while the old primary still serves. See what is lost, and who read it.
  stalemate run postgres --faults failover-cut --synchronous-commit local

  # Test existing servers, without faults. Log in with PGUSER and PGPASSWORD.
  stalemate run postgres --on connect --addr db1:5432,db2:5432

  # The same with TLS. PGPASSWORD contains the password.
  stalemate run postgres --on connect --addr db1:5432 --tls-ca ca.pem --user alice`,
		Places: []systems.Place{systems.Processes, systems.Containers, systems.Connected},
		Workloads: []systems.Workload{
			{Name: "list-append", Model: "list-append", Paths: s.listPaths(), WritePath: PathPrimary, Together: adviceForAny},
			{Name: "register", Model: "versioned-register", Paths: s.paths()},
		},
		Faults: map[string]string{
			"failover-cut":   "partitions the primary from its standbys, and promotes one",
			"failover-kill":  "kills the primary, promotes a standby, and restarts the old primary",
			"failover-pause": "pauses the primary, promotes a standby, and resumes the old primary",
		},
		Choices:    []systems.Choice{systems.OneOf("keys", "3", "20")},
		Failover:   deposedLeader,
		Guarantees: lexicon.OfReplication(),
		// More operations than it can handle, since the fork only shows if commits overlap.
		Usual: systems.Usual{
			Clients: 4, Timeout: time.Second, Keys: 8, Rate: 4000, Load: 20 * time.Second, Settle: 30 * time.Second, Faults: systems.DefaultFaults, AnySeed: true,
			FaultFor: 4 * time.Second, Healthy: 2 * time.Second,
			Session: s.timeouts.silence, Takeover: s.timeouts.takeover,
		},
	}
}

// Settings lists what can be set.
func (s *System) Settings() []systems.Setting {
	ours := []systems.Place{systems.Processes, systems.Containers}
	return append([]systems.Setting{
		{Name: "addr", Group: systems.GroupConnection, Usual: true, To: &s.Addresses, Usage: "addresses of the servers, host:port,…", Places: []systems.Place{systems.Connected}},
		{Name: "synchronous-commit", Group: systems.GroupCluster, To: &s.Commit, Of: []string{CommitOn, CommitRemoteApply, CommitLocal}, Places: ours,
			Usage: "what a commit waits for: on (the standbys' disks), remote_apply (the standbys show it to readers) or local (only the primary)"},
		{Name: "size", Group: systems.GroupCluster, Usual: true, To: &s.Servers, Usage: "number of servers, including the primary: 2 or 3", Places: ours},
		{Name: "postgres-bin", Group: systems.GroupCluster, To: &s.Bin, Usage: "`folder` of PostgreSQL's programs (default: POSTGRES_BIN, else where packages install them)", Places: ours[:1]},
		{Name: "image", Group: systems.GroupCluster, Usual: true, To: &s.Image, Usage: "container image of the servers, with --on docker (default: " + LocalImage + " if the engine has it, else " + OfficialImage + ")", Places: ours[1:], Unsaid: true},
		s.Set.Setting("a parameter of postgresql.conf, such as fsync=on"),
	}, s.Access.Settings()...)
}

// Bear sets after how much silence the servers consider each other dead.
func (s *System) Bear(silence time.Duration) { s.Silence = silence }

// Check returns what is wrong with the settings.
func (s *System) Check(p systems.Place) error {
	if p == systems.Connected {
		return errors.Join(systems.Foreign(s.Addresses).Check(), s.Access.Check())
	}
	if s.Servers != 2 && s.Servers != 3 {
		return fmt.Errorf("--size %d: expected 2 or 3, a primary with 1 or 2 standbys", s.Servers)
	}
	return s.Set.Check(map[string]string{"synchronous_commit": "synchronous-commit", "synchronous_standby_names": "size"},
		"port", "listen_addresses", "data_directory", "primary_conninfo")
}

// Find looks for PostgreSQL's programs, or for a Docker engine.
func (s *System) Find(ctx context.Context, p systems.Place, _ systems.Hardware) error {
	switch p {
	case systems.Connected:
		return nil
	case systems.Containers:
		return docker.Find(ctx)
	}
	_, err := Find(ctx, s.Bin)
	return err
}

// Shape returns the shape of the cluster.
func (s *System) Shape(p systems.Place) systems.Shape {
	if p == systems.Connected {
		return systems.Shape{Nodes: len(s.Addresses), Foreign: true}
	}
	return systems.Shape{Nodes: s.Servers, Links: places.LinkFaults(p, false), FixedLeader: true}
}

// Start launches the servers, or connects to them.
func (s *System) Start(ctx context.Context, p systems.Place, dir string, needs systems.Needs) (systems.Running, error) {
	if p == systems.Connected {
		return connect(ctx, systems.Foreign(s.Addresses), &s.Access)
	}
	o := s.Options
	o.Dir, o.Contained = dir, p == systems.Containers
	o.Needs = needs
	return Launch(ctx, o)
}

// foreign are servers that somebody else runs.
type foreign struct {
	systems.Hosts
	*directory
	runs string // its version
}

// foreignServers returns the servers on some hosts. The database, and what access leaves
// open, come from the environment.
func foreignServers(hosts roster.Nodes, settings *systems.Access, access *systems.Credentials) (all []server, err error) {
	for _, name := range hosts.Nodes() {
		a := hosts.ClientAddr(name)
		to := url.URL{Scheme: "postgres", Host: a, RawQuery: "target_session_attrs=any"}
		if access.User != "" {
			to.User = url.User(access.User)
		}
		config, err := pgconn.ParseConfig(to.String())
		if err != nil {
			return nil, fmt.Errorf("--addr %s: %w", a, err)
		}
		if access.Password != "" {
			config.Password = access.Password
		}
		if access.TLS != nil || settings.TLS == systems.DisableTLS {
			config.TLSConfig, config.Fallbacks = access.For(a), nil
		}
		all = append(all, server{name, config})
	}
	return all, nil
}

// explain adds advice to the refusal of a login. It leaves out the other attempts, such as that with TLS.
func explain(access *systems.Credentials, err error) error {
	var refused *pgconn.PgError
	if errors.As(err, &refused) && strings.HasPrefix(refused.Code, "28") { // invalid authorization
		return &systems.DeniedError{Err: refused, Advice: adviceForLogin(access, refused)}
	}
	if refused != nil && refused.Code == "3D000" { // invalid catalog name
		return &systems.DeniedError{Err: refused, Advice: "set PGDATABASE to a database in which this user may create a schema"}
	}
	return access.Explain(err)
}

func adviceForLogin(access *systems.Credentials, refused *pgconn.PgError) string {
	const invalidPassword = "28P01"
	switch {
	case access.TLS != nil && access.TLS.Certificates == nil && strings.Contains(refused.Message, "certificate"):
		return "set --tls-cert and --tls-key"
	case access.User == "" && access.Password == "" && refused.Code == invalidPassword:
		return "the server requires a login: set --user, which is often postgres, and PGPASSWORD or --password-file"
	case access.User == "":
		return "without --user, clients take your name on this machine; the user is often postgres"
	}
	return access.Login()
}

func connect(ctx context.Context, hosts systems.Hosts, settings *systems.Access) (*foreign, error) {
	access, err := settings.Credentials()
	if err != nil {
		return nil, err
	}
	servers, err := foreignServers(hosts, settings, access)
	if err != nil {
		return nil, err
	}
	f := &foreign{Hosts: hosts, directory: &directory{servers: servers, unattended: true}}
	err = systems.OnAny(ctx, hosts.Nodes(), func(ctx context.Context, name string) (err error) {
		if f.runs, err = f.version(ctx, name); err != nil {
			err = fmt.Errorf("%s: %w", name, explain(access, err))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if primary, err := f.Leader(ctx); err == nil { // otherwise clients look for it again
		f.lead(primary)
	}
	return f, nil
}

// Versions returns the version that the first server reports.
func (f *foreign) Versions() map[string]string { return map[string]string{"postgres": f.runs} }

// Log returns what was committed when the keys of the run were closed.
func (d *directory) Log(string) (*histories.Log, error) { return d.keys.log, d.keys.logErr }

// Log returns the same for servers that this program launched.
func (c *Cluster) Log(run string) (*histories.Log, error) { return c.directory.Log(run) }
