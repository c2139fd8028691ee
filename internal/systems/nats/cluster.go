package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/nats-io/nkeys"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/restart"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// cluster is a running cluster of servers.
type cluster struct {
	systems.Hosts
	foreign    bool
	adopted    bool                 // they are containers of the user
	storeless  int                  // the number of those that run without JetStream
	access     []nats.Option        // for servers that somebody else runs
	login      *systems.Credentials // the same
	creds      string               // the same: a file
	direct     bool
	versions   map[string]string
	keys       *registers // of the latest run
	cuts       cutLinks
	claimants  roles.Claimants
	askVersion sync.Once
}

// Each server listens for clients and for the other servers.
const (
	clientPort = iota
	routePort
)

func (s *System) launch(ctx context.Context, p systems.Place, dir string, needs systems.Needs) (c *cluster, err error) {
	layout := places.Layout{
		Dir: dir, Names: launch.Names("n", s.servers), Ports: []int{4222, 6222}, Log: runfolder.ServerLog,
		OneAddress: true, Needs: needs,
	}
	err = places.Launch(ctx, p, s.program, layout, func(g *places.Group, command places.Command) error {
		return s.install(ctx, g, command)
	}, func(servers *places.Servers) error {
		c = &cluster{Hosts: servers, direct: s.direct == "on", versions: servers.Versions}
		if needs.Stopped {
			return nil
		}
		return c.awaitAll(ctx)
	})
	return c, err
}

func (s *System) install(ctx context.Context, g *places.Group, command places.Command) error {
	reached, err := g.Addresses(routePort)
	if err != nil {
		return err
	}
	routes := xslices.ConvertAll(g.Nodes(), func(name string) string { return `"nats://` + reached[name] + `"` })
	for _, name := range g.Nodes() {
		n := g.Members[name]
		settings := fmt.Sprintf("server_name=%s\nlisten=%q\njetstream.store_dir=%q\n", name, n.Listen(clientPort), n.Home+"/data")
		if len(routes) > 1 {
			settings += fmt.Sprintf("cluster.name=stalemate\ncluster.listen=%q\ncluster.advertise=%q\ncluster.no_advertise=true\ncluster.routes=[%s]\n",
				n.Listen(routePort), reached[name], strings.Join(routes, ", "))
		}
		settings = inBlocks(systems.Overrides(settings) + s.set)
		own := command
		own.Args = []string{"-c", n.Home + "/nats.conf"}
		if err := n.Install(ctx, map[string]string{"nats.conf": settings}, own); err != nil {
			return err
		}
	}
	return nil
}

// inBlocks returns a configuration in which a key such as cluster.name is in its block. A second
// block of the same name would replace the first.
func inBlocks(settings systems.Overrides) (text string) {
	blocks := map[string]systems.Overrides{}
	for key, value := range settings.All() {
		if block, inner, ok := strings.Cut(key, "."); ok {
			blocks[block] += systems.Overrides(inner + "=" + value + "\n")
		} else {
			text += key + ": " + value + "\n"
		}
	}
	for _, block := range slices.Sorted(maps.Keys(blocks)) {
		text += block + " {\n" + inBlocks(blocks[block]) + "}\n"
	}
	return text
}

// dial connects to one server and stays there. Otherwise a client would learn of the other
// servers and move to them, and hold back writes until it is connected again.
func (c *cluster) dial(node string) (*nats.Conn, jetstream.JetStream, error) {
	options := []nats.Option{
		nats.IgnoreDiscoveredServers(), nats.ReconnectBufSize(-1), nats.MaxReconnects(-1), nats.ReconnectWait(100 * time.Millisecond),
		nats.Timeout(2 * time.Second), nats.PingInterval(time.Second), nats.ErrorHandler(printRefusal),
	}
	conn, err := nats.Connect("nats://"+c.ClientAddr(node), append(options, c.access...)...)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", node, c.explain(err))
	}
	js, err := jetstream.New(conn)
	return conn, js, err
}

// printRefusal gets the errors that belong to no request, all of which the library would print. Most
// are the expected effects of faults. A missing permission is not, and requests only time out from it.
func printRefusal(_ *nats.Conn, _ *nats.Subscription, err error) {
	if errors.Is(err, nats.ErrPermissionViolation) {
		fmt.Fprintln(inert.NewWriter(os.Stderr), err)
	}
}

// connect returns a cluster that somebody else runs.
func (s *System) connect(ctx context.Context) (systems.Running, error) {
	c, err := s.on(systems.Foreign(s.foreign))
	if err != nil {
		return nil, err
	}
	return c, systems.AwaitAny(ctx, s.foreign, c.serves)
}

// on returns the cluster on the hosts of somebody else, without asking them.
func (s *System) on(hosts systems.Hosts) (*cluster, error) {
	login, err := s.access.Credentials()
	if err != nil {
		return nil, err
	}
	c := &cluster{Hosts: hosts, direct: s.direct == "on", versions: map[string]string{}, foreign: true, login: login}
	if login.TLS != nil {
		c.access = append(c.access, nats.Secure(login.TLS))
	}
	if login.User != "" || login.Password != "" {
		c.access = append(c.access, nats.UserInfo(login.User, login.Password))
	}
	if c.creds, err = s.credsFile(); err != nil {
		return nil, err
	}
	if c.creds != "" {
		c.access = append(c.access, nats.UserCredentials(c.creds))
	}
	return c, nil
}

// enableJetStream is the advice for servers without it.
const enableJetStream = "the key-value store needs JetStream: start each server with --jetstream and a --name of its own"

// explain adds advice to a server's refusal of a client.
func (c *cluster) explain(err error) error {
	switch {
	case !c.foreign:
		return err
	case errors.Is(err, nats.ErrAuthorization), errors.Is(err, nats.ErrAuthExpired), errors.Is(err, nats.ErrAuthRevoked):
		advice := c.login.Login() + "; --creds names a file with credentials"
		if c.creds != "" {
			advice = "the credentials in " + c.creds + " may have expired or been revoked, or these servers do not know their account"
		}
		return &systems.DeniedError{Err: fmt.Errorf("the server requires a valid login (%w)", err), Advice: advice}
	case errors.Is(err, nats.ErrSecureConnWanted):
		return &systems.DeniedError{Err: err, Advice: "omit the --tls flags"}
	case errors.Is(err, jetstream.ErrJetStreamNotEnabled), errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount):
		return &systems.DeniedError{Err: err, Advice: enableJetStream + ", and if there are accounts, enable it for that of this user"}
	}
	return c.login.Explain(err)
}

// awaitAll waits until a bucket can be created with a copy on every server.
func (c *cluster) awaitAll(ctx context.Context) error {
	return launch.Await(ctx, c.Hosts, "all servers to serve", func(ctx context.Context) error {
		if err := launch.All(ctx, c.Nodes(), c.serves); err != nil {
			return err
		}
		return c.tryBucket(ctx)
	})
}

func (c *cluster) tryBucket(ctx context.Context) error {
	conn, js, err := c.dial(c.Nodes()[0])
	if err != nil {
		return err
	}
	defer conn.Close()
	const bucket = "stalemate-is-ready"
	if _, err := js.CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: bucket, Replicas: c.replicaCount()}); err != nil {
		return err
	}
	return js.DeleteKeyValue(ctx, bucket)
}

// serves sends a server a request that needs the other servers.
func (c *cluster) serves(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	conn, js, err := c.dial(node)
	if err != nil {
		return err
	}
	defer conn.Close()
	c.askVersion.Do(func() { c.versions["nats"] = conn.ConnectedServerVersion() })
	_, err = js.AccountInfo(ctx)
	return c.explain(err)
}

// Leader names the server that leads the bucket's stream, as its replicas report it.
func (c *cluster) Leader(ctx context.Context) (string, error) {
	if c.keys == nil {
		return "", errors.New("the bucket does not exist yet, so it has no leader")
	}
	type answer struct {
		leader string
		err    error
	}
	nodes := c.Nodes()
	answers := make(chan answer, len(nodes))
	for _, name := range nodes {
		go func() {
			leader, err := c.keys.leader(ctx, name)
			answers <- answer{leader, err}
		}()
	}
	// A leader that is cut off names itself for a while, so a majority has to agree.
	votes, errs := map[string]int{}, []error{errors.New("no majority of servers knows the leader of the bucket")}
	for range nodes {
		a := <-answers
		if votes[a.leader]++; a.leader != "" && votes[a.leader] > len(nodes)/2 {
			return a.leader, nil
		}
		errs = append(errs, a.err)
	}
	return "", errors.Join(errs...)
}

// Start restarts a killed server on its data and returns once it serves.
func (c *cluster) Start(ctx context.Context, node string) error {
	return restart.Procedure{Start: c.Hosts.Start, Died: c.Died, Serves: c.serves}.Run(ctx, node)
}

// Versions returns the versions of what the servers run from.
func (c *cluster) Versions() map[string]string { return c.versions }

// Registers returns the keys of a run.
func (c *cluster) Registers(run, _ string) systems.Registers {
	c.keys = &registers{cluster: c, bucket: bucketPrefix + run, kept: 10_000_000}
	return c.keys
}

// Log returns what the bucket's stream held at the end of the run.
func (c *cluster) Log(string) (*histories.Log, error) { return c.keys.log, c.keys.logErr }

// credsFile returns the file with the client's credentials after it has checked that, or "" if there is none.
func (s *System) credsFile() (string, error) {
	file := cmp.Or(s.creds, os.Getenv("NATS_CREDS"))
	if file == "" {
		return "", nil
	}
	text, err := os.ReadFile(file)
	if err == nil {
		_, err = nkeys.ParseDecoratedUserNKey(text)
	}
	if err != nil {
		return "", fmt.Errorf("--creds %s: expected a file from nsc with a token and a key: %w", file, err)
	}
	return file, nil
}
