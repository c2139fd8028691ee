package postgres

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/places/restart"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
)

// Options describes the servers to launch.
type Options struct {
	// Servers is 2 or 3: the primary and its standbys.
	Servers int
	// Commit is PostgreSQL's synchronous_commit: what has to be done about a commit before
	// the client gets its answer.
	Commit string
	// Silence is after how much silence primary and standby consider each other dead.
	Silence time.Duration
	// Bin is the folder of PostgreSQL's programs; if it is empty, Find looks for them.
	Bin string
	// Contained runs the servers in containers, from Image; if that is empty, from
	// LocalImage, if the engine has it, else from OfficialImage.
	Contained bool
	Image     string
	// Dir is the folder for the servers' logs.
	Dir string
	// Needs is what a run asks of the nodes.
	Needs systems.Needs
	// Set is added to postgresql.conf.
	Set systems.Overrides
}

func (o *Options) standbys() int { return o.Servers - 1 }

// The values of Options.Commit. With the first the standbys have the commit on disk, with
// the second they also show it to readers, and with the last only the primary has it.
const (
	CommitOn          = "on"
	CommitRemoteApply = "remote_apply"
	CommitLocal       = "local"
)

// launchTimeout limits a launch.
const launchTimeout = time.Minute

// Cluster is a running primary with its standbys.
type Cluster struct {
	*places.Group
	*directory
	place        *places.Place
	options      Options
	installation Installation
	versions     map[string]string
	askVersion   sync.Once
	// data holds the servers' databases. It is not part of the run's folder: PostgreSQL's
	// programs refuse to run as root, and other users may have no access to that folder.
	data string
}

var _ systems.Cluster = (*Cluster)(nil)

// Launch starts the servers, and returns once the standbys follow the primary. If it
// fails, nothing is left running.
func Launch(ctx context.Context, o Options) (*Cluster, error) {
	RemoveLeftovers()
	var c *Cluster
	err := places.Retry(func() error {
		place, err := places.Open(ctx, o.Contained, o.Needs.Hide)
		if err != nil {
			return err
		}
		c = &Cluster{place: place, options: o, directory: &directory{}, versions: map[string]string{}}
		if err = c.find(ctx); err == nil {
			err = c.launch(ctx)
		}
		if err != nil {
			err = errors.Join(err, c.Close())
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("launch of PostgreSQL in %s: %w", o.Dir, err)
	}
	return c, nil
}

// find finds what the servers run from.
func (c *Cluster) find(ctx context.Context) (err error) {
	if !c.place.Contained() {
		c.installation, err = Find(ctx, c.options.Bin)
		return err
	}
	image, err := c.place.Image(ctx, c.options.Image, func(ctx context.Context, e places.Images) (string, error) {
		return e.FirstImage(ctx, LocalImage, OfficialImage)
	})
	c.installation = Installation{image: image}
	c.versions["docker"], c.versions["image"] = c.place.Engine(), image
	return err
}

func (c *Cluster) launch(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, launchTimeout)
	defer cancel()
	parent := os.TempDir()
	if c.place.Contained() {
		parent = mountableFolder()
	}
	if c.data, err = os.MkdirTemp(parent, fmt.Sprintf("%s%d-", dataPrefix, os.Getpid())); err != nil {
		return err
	}
	uid, gid, err := local.Nobody()
	if err != nil {
		return err
	}
	if err := os.Chown(c.data, uid, gid); err != nil {
		return err
	}
	if c.place.Contained() {
		user := fmt.Sprintf("postgres:x:%d:%d::/:/bin/sh\n", uid, gid)
		if err := c.write(filepath.Join(c.data, passwdFile), user); err != nil {
			return err
		}
	}
	names := launch.Names("p", c.options.Servers)
	layout := places.Layout{Dir: c.options.Dir, Names: names, Ports: []int{5432}, Log: runfolder.ServerLog, Needs: c.options.Needs}
	if c.Group, err = c.place.Group(ctx, layout); err != nil {
		return err
	}
	install := c.install
	if c.options.Needs.Stopped {
		install = c.installWithoutData
	}
	if err := install(ctx, names); err != nil {
		return err
	}
	if err := c.StartAll(); err != nil {
		return err
	}
	for _, name := range names {
		s, err := ownServer(name, c.ClientAddr(name))
		if err != nil {
			return err
		}
		c.servers = append(c.servers, s)
	}
	c.lead(names[0])
	if c.options.Needs.Stopped {
		return nil
	}
	if err := c.awaitStandbys(ctx, names[0], c.options.standbys()); err != nil {
		return err
	}
	return c.learnVersion(ctx, names[0])
}

// learnVersion asks a server for its version, unless one was asked before.
func (c *Cluster) learnVersion(ctx context.Context, node string) (err error) {
	c.askVersion.Do(func() { c.versions["postgres"], err = c.version(ctx, node) })
	return err
}

// dataPrefix begins the name of a folder with databases; the id of the process that
// created it follows.
const dataPrefix = "stalemate-postgres-"

// mountableFolder returns a folder for temporary data that an engine can mount. On macOS, some engines
// share only the home folder with their virtual machine.
func mountableFolder() string {
	cache, err := os.UserCacheDir()
	if err != nil || runtime.GOOS != "darwin" {
		return os.TempDir()
	}
	return cache
}

// RemoveLeftovers removes the databases of programs that were killed, and returns their folders.
func RemoveLeftovers() (removed []string) {
	folders, _ := filepath.Glob(filepath.Join(os.TempDir(), dataPrefix+"*"))
	if other := mountableFolder(); other != os.TempDir() {
		more, _ := filepath.Glob(filepath.Join(other, dataPrefix+"*"))
		folders = append(folders, more...)
	}
	for _, f := range folders {
		var pid int
		if _, err := fmt.Sscanf(filepath.Base(f), dataPrefix+"%d-", &pid); err != nil {
			continue
		}
		if p, err := os.FindProcess(pid); err != nil || errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone) {
			if os.RemoveAll(f) == nil { // folders of other users stay
				removed = append(removed, f)
			}
		}
	}
	return removed
}

// install creates one database and gives every server a copy of it.
func (c *Cluster) install(ctx context.Context, names []string) error {
	first := c.folder(names[0])
	initdb := c.installation.command(c.data, "initdb", "-D", first, "-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync")
	if _, err := c.place.Run(ctx, initdb, c.data); err != nil {
		return fmt.Errorf("initdb: %w", err)
	}
	for file, text := range map[string]string{"postgresql.conf": c.configuration(c.options.Needs.Hardware&systems.Disks != 0), "pg_hba.conf": admission} {
		if err := c.write(filepath.Join(first, file), text); err != nil {
			return err
		}
	}
	for _, name := range names {
		follow := ""
		if name != names[0] {
			if _, err := places.Here().Run(ctx, places.Command{Path: "cp", Args: []string{"-R", first, c.folder(name)}, NotRoot: true}, c.data); err != nil {
				return fmt.Errorf("copy of the database for %s: %w", name, err)
			}
			follow = names[0]
		}
		if err := c.settle(name, follow); err != nil {
			return err
		}
		if err := c.Members[name].Install(ctx, nil, c.command(name)); err != nil {
			return err
		}
	}
	return nil
}

// installWithoutData prepares the servers for the databases of an earlier cluster, in which the first server was the primary.
func (c *Cluster) installWithoutData(ctx context.Context, names []string) error {
	for _, name := range names {
		if name != names[0] {
			if _, err := c.upstream(name, names[0]); err != nil {
				return err
			}
		}
		if err := c.Members[name].Install(ctx, nil, c.command(name)); err != nil {
			return err
		}
	}
	return nil
}

// folder returns the folder of a server's database.
func (c *Cluster) folder(name string) string { return filepath.Join(c.data, name) }

// command returns the command that runs a server.
func (c *Cluster) command(name string) places.Command {
	_, port, _ := net.SplitHostPort(c.Members[name].Listen(0))
	command := c.installation.command(c.data, "postgres", "-D", c.folder(name), "-p", port)
	command.Dir, command.Data = c.folder(name), c.folder(name)
	return command
}

// configuration returns the configuration of every server. The timeouts are short, so that
// faults need not be long. Only runs with disk faults need fsync: a kill loses nothing that
// was written. Everything else that matters has PostgreSQL's defaults.
func (c *Cluster) configuration(fsync bool) string {
	host, _, _ := net.SplitHostPort(c.Members[c.Group.Nodes()[0]].Listen(0))
	var set string
	for key, value := range c.options.Set.All() {
		set += key + " = " + quoted(value) + "\n"
	}
	return fmt.Sprintf(`listen_addresses = '%[3]s'
unix_socket_directories = ''
max_connections = 200
shared_buffers = 64MB
dynamic_shared_memory_type = mmap
jit = off
fsync = %[4]t
wal_keep_size = 256MB
wal_retrieve_retry_interval = 200ms
wal_sender_timeout = %[1]dms
wal_receiver_timeout = %[1]dms
synchronous_commit = %[2]s
`, c.options.Silence.Milliseconds(), c.options.Commit, host, fsync) + set
}

// admission accepts everyone who can reach a server: this machine, and the other containers
// of the run.
const admission = `host all all all trust
host replication all all trust
`

// settle writes the settings that change with a failover, for a server that is not
// running. The server follows the server follow, unless that is empty.
func (c *Cluster) settle(name, follow string) error {
	settings := "synchronous_standby_names = " + quoted(awaitedStandbys(c.options.standbys())) + "\n"
	if follow != "" {
		from, err := c.upstream(name, follow)
		if err != nil {
			return err
		}
		settings = "primary_conninfo = " + quoted(from) + "\n"
		if err := c.write(filepath.Join(c.folder(name), "standby.signal"), ""); err != nil {
			return err
		}
	}
	return c.write(filepath.Join(c.folder(name), "postgresql.auto.conf"), settings)
}

// write writes a file that has to belong to the servers' user.
func (c *Cluster) write(path, text string) error {
	uid, gid, err := local.Nobody()
	return errors.Join(err, os.WriteFile(path, []byte(text), 0o600), os.Chown(path, uid, gid))
}

// awaitedStandbys returns the setting with which a primary waits for n standbys at
// each commit.
func awaitedStandbys(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("FIRST %d (*)", n)
}

// upstream returns how a standby reaches the server that it follows, over a link that can
// be broken.
func (c *Cluster) upstream(name, follow string) (string, error) {
	address, err := c.Reach(links.Route{From: name, To: follow, Target: c.Members[follow].Inside(0)})
	if err != nil {
		return "", err
	}
	host, port, err := net.SplitHostPort(address)
	return fmt.Sprintf("host=%s port=%s user=postgres application_name=%s", host, port, name), err
}

// quoted quotes a text for SQL, and for a settings file.
func quoted(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// awaitStandbys waits until n standbys follow a primary, and the primary waits for
// them.
func (c *Cluster) awaitStandbys(ctx context.Context, primary string, n int) error {
	return systems.Await(ctx, c, fmt.Sprintf("%d standbys to follow %s", n, primary), func() error {
		streaming, err := c.ask(ctx, primary, "select count(*) from pg_stat_replication where state = 'streaming' and sync_state = 'sync'")
		if err == nil && streaming < int64(n) {
			err = fmt.Errorf("%d do", streaming)
		}
		return err
	})
}

// Start restarts a killed server on its data and returns once it accepts clients.
func (c *Cluster) Start(ctx context.Context, node string) error {
	if err := c.removeEmptyLockFile(node); err != nil {
		return err
	}
	return restart.Procedure{Start: c.Group.Start, Died: c.Died, Serves: c.serves}.Run(ctx, node)
}

func (c *Cluster) serves(ctx context.Context, node string) error {
	if _, err := c.ask(ctx, node, "select 1"); err != nil {
		return err
	}
	return c.learnVersion(ctx, node)
}

// removeEmptyLockFile does what an operator has to do if a server has crashed while it wrote postmaster.pid. PostgreSQL
// refuses to start then on purpose, since an empty file may also mean that another server is starting.
func (c *Cluster) removeEmptyLockFile(node string) error {
	file := filepath.Join(c.folder(node), "postmaster.pid")
	if info, err := os.Stat(file); err == nil && info.Size() == 0 {
		return os.Remove(file)
	}
	return nil
}

// Versions returns the versions of what the servers run from.
func (c *Cluster) Versions() map[string]string { return c.versions }

// Nodes lists the servers.
func (c *Cluster) Nodes() []string { return c.Group.Nodes() }

// Close kills every server and removes their databases.
func (c *Cluster) Close() error {
	return errors.Join(c.Group.Close(), c.place.Close(), os.RemoveAll(c.data))
}
