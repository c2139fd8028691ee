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

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file implements the faults that change an ensemble while it runs: removing, replacing and
// upgrading a server. The type running wraps an ensemble for a run. These faults work only if the
// run has started the ensemble itself, in which case running.ours is set.

// reconfigTimeout limits one attempt to change the members.
const reconfigTimeout = 5 * time.Second

// isReconfigurable reports whether dynamic reconfiguration is enabled.
func (o Options) isReconfigurable() bool {
	return strings.EqualFold(o.Set.Value("reconfigEnabled"), "true")
}

// Links returns the network links between the servers, or nil if faults cannot break them. That is
// so if the links go through proxies and reconfiguration is enabled: the leader then sends its own
// list of addresses to all servers, which replaces the addresses of their proxies.
func (e Ensemble) Links() systems.Links {
	if e.Proxied() && e.options.isReconfigurable() {
		return nil
	}
	return e.Group.Links()
}

// serverID returns a server's myid.
func (e *Ensemble) serverID(node string) string {
	return strconv.Itoa(slices.Index(e.Nodes(), node) + 1)
}

// RemoveMember implements systems.ClusterAbilities.RemoveMember. The server goes on serving, without a vote.
func (r *running) RemoveMember(ctx context.Context, node string) error {
	if r.ours == nil {
		return errors.ErrUnsupported
	}
	return r.ours.reconfigure(ctx, node, nil, []string{r.ours.serverID(node)})
}

// AddMember implements systems.ClusterAbilities.AddMember. If the server was killed, it is first restarted
// without its data, as a replacement machine would be.
func (r *running) AddMember(ctx context.Context, node string) error {
	e := r.ours
	if e == nil {
		return errors.ErrUnsupported
	}
	n := e.Members[node]
	wasKilled := n.Asleep() == places.ErrStopped && n.Died() == nil // stopped, and not by a crash
	if wasKilled {
		// Make sure that it has no vote. A voter that loses its data could lose committed writes.
		if err := r.RemoveMember(ctx, node); err != nil {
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

// startEmpty starts a server without its data. The old data is moved aside and kept, since its
// transaction log shows the checker what was committed.
//
// FlushDisks makes everything that the server has written count as synced on its simulated disk.
// The call after the start is needed because ZooKeeper never syncs its first snapshot, which a
// later power loss would otherwise drop.
func (e *Ensemble) startEmpty(ctx context.Context, n *places.Node) error {
	systems.FlushDisks(e, []string{n.Name})
	former, err := os.MkdirTemp(n.Dir, places.FormerPrefix)
	if err == nil {
		err = errors.Join(os.Chmod(former, 0o755), os.Rename(filepath.Join(n.Dir, dataDir, "version-2"), filepath.Join(former, "version-2")))
	}
	if err != nil {
		return err
	}
	defer systems.FlushDisks(e, []string{n.Name})
	return e.Start(ctx, n.Name)
}

// reconfigure adds and removes members, through a server other than node. It retries until the
// request succeeds, which is safe because the request is idempotent.
func (e *Ensemble) reconfigure(ctx context.Context, node string, joining, leaving []string) error {
	other := slices.DeleteFunc(e.Nodes(), func(name string) bool { return name == node })[0]
	return systems.Await(ctx, e, "the membership of "+node+" to change", func() error {
		s, err := OpenSession([]string{e.ClientAddr(other)}, nil, DefaultSession, nil)
		if err != nil {
			return err
		}
		defer s.Close()
		defer time.AfterFunc(reconfigTimeout, func() { s.Close() }).Stop()
		const anyConfigVersion = -1
		_, err = s.IncrementalReconfig(joining, leaving, anyConfigVersion)
		return err
	})
}

// Upgrade implements systems.ClusterAbilities.Upgrade. It shuts a server down, so that its next start runs the
// version of --upgrade-to.
func (r *running) Upgrade(ctx context.Context, node string) error {
	if r.upgraded == nil {
		return errors.ErrUnsupported
	}
	n := r.ours.Members[node]
	return n.Change(ctx, func(c *places.Command) { *c = r.upgraded.command(n) })
}

// newRunning wraps an ensemble that the run has started. With --upgrade-to, it also finds the other
// version, and closes the ensemble if that fails.
func (s *System) newRunning(ctx context.Context, e *Ensemble, from map[string]string) (_ systems.Running, err error) {
	r := &running{ensemble: e, ours: e, dataDirs: e.DataDirs, from: from}
	if hours, _ := strconv.Atoi(s.Set.Value("autopurge.purgeInterval")); hours > 0 {
		// With autopurge, every start deletes old transaction logs. They must not be checked then,
		// since the purged writes would seem lost.
		r.dataDirs = nil
	}
	if s.upgradeTo == "" {
		return r, nil
	}
	// upgraded is a copy of the ensemble with the other version. Upgrade takes commands from it.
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

// ServerGroup returns the servers that the run has started, so that the nodes of another system can
// depend on them.
func (r *running) ServerGroup() *places.Group { return r.ours.Group }
