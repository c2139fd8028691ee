package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
)

// instance is a server or a Sentinel, as a Sentinel knows it.
type instance struct {
	id, address string
	down        bool
	fields      map[string]string
}

// sentinelView is what a Sentinel knows of the servers.
type sentinelView struct {
	by              string // the Sentinel's id
	master          instance
	replicas, peers []instance // without instances that are down
}

// listInstances sends a Sentinel a command that returns a list.
func (d *directory) listInstances(ctx context.Context, address string, args ...any) (all []instance, err error) {
	list, err := redis.Values(d.ask(ctx, address, "SENTINEL", args...))
	if err != nil {
		return nil, err
	}
	for _, item := range list {
		fields, err := redis.StringMap(item, nil)
		if err != nil {
			return nil, err
		}
		down := slices.Contains(strings.Split(fields["flags"], ","), "s_down")
		all = append(all, instance{fields["runid"], net.JoinHostPort(fields["ip"], fields["port"]), down, fields})
	}
	return all, nil
}

// askWatch asks the Sentinel at an advertised address about some servers. It may watch others too.
func (d *directory) askWatch(ctx context.Context, site systems.Site, advertised string, servers []server) (sentinelView, error) {
	address, err := site.Reach(advertised)
	if err != nil {
		return sentinelView{}, err
	}
	d = d.forSentinel(ctx, address)
	id, err := d.info(ctx, address, "server", "run_id")
	if err != nil {
		return sentinelView{}, err
	}
	// Unlike its run_id, the id by which others know a Sentinel outlasts a restart.
	if own, err := redis.String(d.ask(ctx, address, "SENTINEL", "MYID")); err == nil {
		id = own
	}
	masters, err := d.listInstances(ctx, address, "MASTERS")
	if err != nil {
		return sentinelView{}, err
	}
	i := slices.IndexFunc(masters, func(m instance) bool {
		return len(masters) == 1 || slices.ContainsFunc(servers, func(s server) bool { return s.id == m.id })
	})
	if i < 0 {
		return sentinelView{}, errors.New("it watches none of the nodes")
	}
	name := masters[i].fields["name"]
	replicas, err := d.listInstances(ctx, address, "SLAVES", name) // which all versions know
	if err != nil {
		return sentinelView{}, err
	}
	peers, err := d.listInstances(ctx, address, "SENTINELS", name)
	if err != nil {
		return sentinelView{}, err
	}
	down := func(i instance) bool { return i.down }
	return sentinelView{id, masters[i], slices.DeleteFunc(replicas, down), slices.DeleteFunc(peers, down)}, nil
}

// knowsAll reports whether the Sentinel watches all of some servers.
func (s sentinel) knowsAll(servers []server) bool {
	return !slices.ContainsFunc(servers, func(server server) bool {
		return server.id != s.watch.master.id && !slices.ContainsFunc(s.watch.replicas, func(r instance) bool { return r.id == server.id })
	})
}

// checkReady returns an error unless the Sentinel knows that many others, and that many replicas that it
// could promote.
func (w sentinelView) checkReady(peers, replicas int) error {
	linked := slices.DeleteFunc(slices.Clone(w.replicas), func(r instance) bool { return r.fields["master-link-status"] != "ok" })
	quorum, _ := strconv.Atoi(w.master.fields["quorum"])
	switch {
	case len(linked) < replicas:
		return fmt.Errorf("it knows %d of %d replicas", len(linked), replicas)
	case len(w.peers) < peers:
		return fmt.Errorf("it knows %d of %d other Sentinels", len(w.peers), peers)
	case 1+len(w.peers) < quorum:
		return fmt.Errorf("its quorum is %d, and the number of Sentinels %d", quorum, 1+len(w.peers))
	}
	return nil
}

// replicaDiscoveryTimeout is how long Sentinels may take to learn of a replica. They ask the master every 10 s.
const replicaDiscoveryTimeout = 13 * time.Second

// awaitFailover waits until the Sentinels could replace the master, and otherwise returns why not.
func (a *adoptedServers) awaitFailover(ctx context.Context, site systems.Site, found clusterSurvey) error {
	if len(found.servers) == 1 {
		return nil
	}
	if len(found.sentinels) == 0 {
		return errors.New("no Sentinel is connected to the servers; if there are some, check their sentinel monitor and auth-pass")
	}
	replicas := len(found.masters()[0].replicas)
	asked := slices.DeleteFunc(slices.Clone(found.sentinels), func(s sentinel) bool { return s.at == "" })
	if len(asked) == 0 {
		return errors.New("no Sentinel could be asked whether it is ready; they have to accept the login of the servers, or need none")
	}
	return launch.AwaitFor(ctx, replicaDiscoveryTimeout, a, "the Sentinels to know the cluster", func(ctx context.Context) error {
		for _, s := range asked {
			w, err := a.askWatch(ctx, site, s.at, found.servers)
			if err == nil {
				err = w.checkReady(len(found.sentinels)-1, replicas)
			}
			if err != nil {
				return fmt.Errorf("the Sentinel at %s: %w", s.at, err)
			}
		}
		return nil
	})
}

// failoverTimeouts say how soon Sentinels replace a master. They are zero without Sentinels.
type failoverTimeouts struct {
	silence  time.Duration // down-after-milliseconds, if a Sentinel tells it
	takeover time.Duration
}

const (
	// defaultDownAfter is the default of down-after-milliseconds.
	defaultDownAfter = 30 * time.Second
	// promotionTime is how long Sentinels take to agree, to elect one of them, and to promote a replica.
	promotionTime = 3 * time.Second
)

func (f clusterSurvey) readFailoverTimeouts() (t failoverTimeouts) {
	if len(f.sentinels) == 0 {
		return t
	}
	for _, s := range f.sentinels {
		ms, _ := strconv.Atoi(s.watch.master.fields["down-after-milliseconds"])
		t.silence = max(t.silence, time.Duration(ms)*time.Millisecond)
	}
	t.takeover = cmp.Or(t.silence, defaultDownAfter) + promotionTime
	return t
}
