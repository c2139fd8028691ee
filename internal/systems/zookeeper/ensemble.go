package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/places/restart"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
)

// Ensemble is a ZooKeeper ensemble that runs in a place.
type Ensemble struct {
	*places.Group
	place        *places.Place
	own          bool // the place is closed with the ensemble
	options      Options
	installation Installation            // none if the image runs its own command
	image        string                  // for containers
	version      *atomic.Pointer[string] // nil until a server has served
}

var _ systems.Cluster = (*Ensemble)(nil)

// Each server listens for clients, for followers while it leads, and for elections.
const (
	clientPort = iota
	quorumPort
	electionPort
)

const (
	// launchTimeout limits a launch.
	launchTimeout = 2 * time.Minute
	// quorumPatience covers the time between a server's election and the moment when it
	// listens for followers. Followers that dial it directly are refused and try again
	// after 0.1 s; through a proxy they cannot see the refusal and would start a new
	// election.
	quorumPatience = 500 * time.Millisecond
)

// Launch starts an ensemble of processes on this machine; see LaunchIn.
func Launch(ctx context.Context, o Options) (*Ensemble, error) {
	return LaunchIn(ctx, places.Here(), o, "")
}

// LaunchIn starts an ensemble in a place and returns once all its servers serve and one
// of them leads. If it fails, nothing is left running. Containers run from image; if
// that is empty, ChooseImage chooses one. The options Home and Java do not apply to
// containers.
func LaunchIn(ctx context.Context, place *places.Place, o Options, image string) (*Ensemble, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	if o.Dir, err = filepath.Abs(o.Dir); err != nil {
		return nil, err
	}
	var in Installation
	if place.Contained() {
		image, err = place.Image(ctx, image, ChooseImage)
		if err != nil {
			flag := "zookeeper-image"
			if o.underTest {
				flag = "image"
			}
			err = fmt.Errorf("%w; --%s names another, and --on local needs none", err, flag)
		} else {
			in, err = findInImage(ctx, place, image)
		}
	} else {
		in, err = Find(ctx, o.Home, o.Java)
	}
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, launchTimeout)
	defer cancel()
	var e *Ensemble
	err = places.Retry(func() error {
		e = &Ensemble{place: place, options: o, installation: in, image: image, version: new(atomic.Pointer[string])}
		err := e.launch(ctx)
		if err != nil {
			err = errors.Join(err, e.Close())
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("launch of %d ZooKeeper servers in %s: %w", o.Servers, o.Dir, err)
	}
	return e, nil
}

func (e *Ensemble) launch(ctx context.Context) (err error) {
	names := launch.Names("zk", e.options.Servers)
	layout := places.Layout{Dir: e.options.Dir, Names: names, Ports: []int{2181, 2888, 3888}, Log: runfolder.ServerLog, Needs: e.options.Needs}
	e.Group, err = e.place.Group(ctx, layout)
	if err != nil {
		return err
	}
	known, err := e.connect()
	if err != nil {
		return err
	}
	for i, name := range names {
		files, command := e.files(e.Members[name], i+1, known[i]), e.command(e.Members[name])
		if err := e.Members[name].Install(ctx, files, command); err != nil {
			return err
		}
	}
	if err := e.StartAll(); err != nil || e.options.Needs.Stopped {
		return err
	}
	roles, err := awaitRoles(ctx, "all servers to serve and one to lead", e.Roles, Roles.AllServe, e.launchCheck())
	if err != nil {
		return err
	}
	e.version.Store(new(roles[names[0]].Version))
	return nil
}

// connect returns, for each server, the addresses of all servers as it has to know
// them: its own are those that it binds, and those of the others lead over links that
// can be broken.
func (e *Ensemble) connect() ([][]string, error) {
	names := e.Nodes()
	known := make([][]string, len(names))
	for i, name := range names {
		known[i] = make([]string, len(names))
		known[i][i] = peer(e.Members[name].Inside(quorumPort), e.Members[name].Inside(electionPort))
	}
	open := func(i, j, port int, r links.Route) (string, error) {
		r.From, r.To, r.Target = names[i], names[j], e.Members[names[j]].Inside(port)
		if e.options.isReconfigurable() {
			return r.Target, nil
		}
		return e.Reach(r)
	}
	for j := range names {
		for i := range j {
			// Server i, which has the smaller id, is dialled back by j at the address in its
			// hello, which therefore has to be that of j's proxy.
			back, err1 := open(j, i, electionPort, links.Route{})
			election, err2 := open(i, j, electionPort, links.Route{Greeting: readvertise(back)})
			quorum, err3 := open(i, j, quorumPort, links.Route{Patience: quorumPatience})
			backQuorum, err4 := open(j, i, quorumPort, links.Route{Patience: quorumPatience})
			if err := errors.Join(err1, err2, err3, err4); err != nil {
				return nil, err
			}
			known[i][j], known[j][i] = peer(quorum, election), peer(backQuorum, back)
		}
	}
	return known, nil
}

// peer formats the address of a server for the configuration of another one.
func peer(quorum, election string) string {
	_, port, _ := net.SplitHostPort(election)
	return quorum + ":" + port
}

// launchCheck returns a check that ends the wait for a server that will never serve.
func (e *Ensemble) launchCheck() func() error {
	const logEvery = 20 // reading the logs costs more than asking
	asked := 0
	return func() error {
		asked++
		died := e.Died()
		for _, name := range e.Nodes() {
			if (died != nil || asked%logEvery == 0) && portTaken(e.Log(name)) {
				return fmt.Errorf("%w (%s says so in %s)", places.ErrPortTaken, name, e.Log(name))
			}
		}
		var silent *places.DiedError
		if errors.As(died, &silent) && silent.Tail == "" {
			return fmt.Errorf("%w; to have a log, install libslf4j-java or set ZOOKEEPER_HOME to a whole release", died)
		}
		return died
	}
}

// portTaken reports whether a server's log says that one of its ports is in use. Not
// every server that cannot bind a port exits.
func portTaken(log string) bool {
	text := local.Tail(log, 200)
	return strings.Contains(text, "Address already in use") || strings.Contains(text, "BindException")
}

// Version returns the version that the servers report.
func (e *Ensemble) Version() string { return *cmp.Or(e.version.Load(), new("")) }

// Image returns the image that servers in containers run from.
func (e *Ensemble) Image() string { return e.image }

// Engine returns the version of the Docker engine that they run on.
func (e *Ensemble) Engine() string { return e.place.Engine() }

// Options returns the options of the launch with the defaults filled in.
func (e *Ensemble) Options() Options { return e.options }

// Inside returns the host:port at which other nodes of the place reach a server; empty
// for an unknown name.
func (e *Ensemble) Inside(node string) string {
	if n, ok := e.Members[node]; ok {
		return n.Inside(clientPort)
	}
	return ""
}

// Roles asks every server for its role.
func (e *Ensemble) Roles(ctx context.Context) Roles {
	return askAll(ctx, e.Nodes(), func(ctx context.Context, name string) (Status, error) {
		if err := e.Members[name].Asleep(); err != nil {
			return Status{}, err
		}
		return Ask(ctx, e.ClientAddr(name))
	})
}

// Await asks the servers until cond holds for their roles, and returns the roles. If
// ctx is over first, the error contains want and every server's last answer.
func (e *Ensemble) Await(ctx context.Context, want string, cond func(Roles) bool) (Roles, error) {
	return awaitRoles(ctx, want, e.Roles, cond, nil)
}

// Leader names the server that leads; if two say so, the one with the newer epoch.
func (e *Ensemble) Leader(ctx context.Context) (string, error) { return leader(ctx, e.Roles) }

// Start restarts a killed server on its data and returns once it serves. A server
// that serves may still lack what was written while it was down.
func (e *Ensemble) Start(ctx context.Context, node string) error {
	died := func() error { return e.Members[node].Died() } // it may get a quorum although another has crashed
	return restart.Procedure{Start: e.Group.Start, Died: died, Serves: e.serves}.Run(ctx, node)
}

// serves returns an error with the roles of all servers unless one of them serves.
func (e *Ensemble) serves(ctx context.Context, node string) error {
	roles := e.Roles(ctx)
	if roles[node].Err != nil {
		return fmt.Errorf("%v", roles)
	}
	e.version.CompareAndSwap(nil, new(roles[node].Version))
	return nil
}

// Close kills every server, paused ones too, and closes the links.
func (e *Ensemble) Close() error {
	err := e.Group.Close()
	if e.own {
		err = errors.Join(err, e.place.Close())
	}
	return err
}
