package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/systems"
)

// formerPrefix begins the names of folders, beside a server's data folder, with the data of the
// servers that it has replaced.
const formerPrefix = places.FormerPrefix

// reconfigTimeout limits one attempt to change the members.
const reconfigTimeout = 5 * time.Second

// isReconfigurable reports whether members can change. The leader then hands its own list of addresses
// to all servers, so there can be no proxies between them.
func (o Options) isReconfigurable() bool {
	return strings.EqualFold(o.Set.Value("reconfigEnabled"), "true")
}

// Links returns the links between the servers, nil if none can be broken.
func (e Ensemble) Links() systems.Links {
	if e.Proxied() && e.options.isReconfigurable() {
		return nil
	}
	return e.Group.Links()
}

func (e *Ensemble) serverID(node string) string {
	return strconv.Itoa(slices.Index(e.Nodes(), node) + 1)
}

// RemoveMember implements systems.Reconfiguring. The server goes on serving, without a vote.
func (r *running) RemoveMember(ctx context.Context, node string) error {
	if r.ours == nil {
		return errors.ErrUnsupported
	}
	return r.ours.reconfigure(ctx, node, nil, []string{r.ours.serverID(node)})
}

// AddMember implements systems.Reconfiguring.
func (r *running) AddMember(ctx context.Context, node string) error {
	e := r.ours
	if e == nil {
		return errors.ErrUnsupported
	}
	n := e.Members[node]
	if n.Asleep() == places.ErrStopped && n.Died() == nil {
		if err := r.RemoveMember(ctx, node); err != nil { // a voter must not lose its data
			return err
		}
		if err := e.startEmpty(ctx, n); err != nil {
			return err
		}
	}
	joining := fmt.Sprintf("server.%s=%s:participant;%s", e.serverID(node), peer(n.Inside(quorumPort), n.Inside(electionPort)), n.Listen(clientPort))
	if err := e.reconfigure(ctx, node, []string{joining}, nil); err != nil {
		return err
	}
	_, err := awaitRoles(ctx, "all servers to serve", e.Roles, Roles.AllServe, e.Died)
	return err
}

// startEmpty starts a server without its data. They are kept, since they show what was committed.
func (e *Ensemble) startEmpty(ctx context.Context, n *places.Node) error {
	systems.FlushDisks(e, []string{n.Name})
	former, err := os.MkdirTemp(n.Dir, formerPrefix)
	if err == nil {
		err = errors.Join(os.Chmod(former, 0o755), os.Rename(filepath.Join(n.Dir, dataDir, "version-2"), filepath.Join(former, "version-2")))
	}
	if err != nil {
		return err
	}
	defer systems.FlushDisks(e, []string{n.Name})
	return e.Start(ctx, n.Name)
}

// reconfigure changes the members through another server than node. The request can be repeated.
func (e *Ensemble) reconfigure(ctx context.Context, node string, joining, leaving []string) error {
	other := slices.DeleteFunc(e.Nodes(), func(name string) bool { return name == node })[0]
	return systems.Await(ctx, e, "the membership of "+node+" to change", func() error {
		s, err := OpenSession([]string{e.ClientAddr(other)}, nil, DefaultSession, nil)
		if err != nil {
			return err
		}
		defer s.Close()
		defer time.AfterFunc(reconfigTimeout, func() { s.Close() }).Stop()
		_, err = s.IncrementalReconfig(joining, leaving, -1)
		return err
	})
}

// Upgrade implements systems.Upgrading.
func (r *running) Upgrade(ctx context.Context, node string) error {
	if r.upgraded == nil {
		return errors.ErrUnsupported
	}
	n := r.ours.Members[node]
	return n.Change(ctx, func(c *places.Command) { *c = r.upgraded.command(n) })
}

// newRunning returns an ensemble that we launched, with what its upgrades need.
func (s *System) newRunning(ctx context.Context, e *Ensemble, from map[string]string) (_ systems.Running, err error) {
	r := &running{ensemble: e, ours: e, died: e.Died, dataDirs: e.DataDirs, from: from}
	if hours, _ := strconv.Atoi(s.Set.Value("autopurge.purgeInterval")); hours > 0 {
		r.dataDirs = nil // every start purges logs, whose writes would seem lost
	}
	if s.upgradeTo == "" {
		return r, nil
	}
	r.upgraded = new(*e)
	if e.place.Contained() {
		if r.upgraded.image, err = e.place.Image(ctx, s.upgradeTo, ChooseImage); err == nil {
			r.upgraded.installation, err = findInImage(ctx, e.place, r.upgraded.image)
		}
	} else {
		r.upgraded.installation, err = s.findRelease(ctx, s.upgradeTo)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("--upgrade-to: %w", err), e.Close())
	}
	return r, nil
}

// ServerGroup returns the servers that Start has started, so that the nodes of another system can depend on them.
func (r *running) ServerGroup() *places.Group { return r.ours.Group }

// Terminate implements systems.Terminating.
func (r *running) Terminate(ctx context.Context, node string) error {
	return systems.TerminateOn(ctx, r.ensemble, node)
}
