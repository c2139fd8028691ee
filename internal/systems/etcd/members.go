package etcd

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// peer is a member in the configuration, and a request to add or remove one.
type peer struct {
	ID   uint64   `json:"ID,string,omitempty"`
	URLs []string `json:"peerURLs,omitempty"`

	Name       string   `json:"name,omitempty"`
	ClientURLs []string `json:"clientURLs,omitempty"`
	Learner    bool     `json:"isLearner,omitempty"`
}

// memberList is the configuration.
type memberList struct {
	Header  header `json:"header"`
	Members []peer `json:"members"`
}

// listMembers asks a member for the configuration that it knows. It needs no leader.
func (m *member) listMembers(ctx context.Context) (list memberList, err error) {
	err = m.call(ctx, "cluster/member/list", struct{}{}, &list)
	return list, err
}

// RemoveMember implements systems.ClusterAbilities.RemoveMember.
func (c *cluster) RemoveMember(ctx context.Context, node string) error {
	if c.servers == nil {
		return errors.ErrUnsupported
	}
	return c.setMembership(ctx, node, false)
}

// AddMember implements systems.ClusterAbilities.AddMember. etcd never takes a removed member back, so the node
// always returns as a new one.
func (c *cluster) AddMember(ctx context.Context, node string) error {
	if err := c.RemoveMember(ctx, node); err != nil { // a member must not lose its data
		return err
	}
	const joining = "--initial-cluster-state=existing"
	n := c.servers.Members[node]
	err := n.Change(ctx, func(command *places.Command) {
		command.Args = xslices.AppendNew(command.Args, joining)
	})
	if err != nil {
		return err
	}
	systems.FlushDisks(c, []string{node})
	if err := os.RemoveAll(filepath.Join(n.Dir, "data")); err != nil {
		return err
	}
	if err := c.setMembership(ctx, node, true); err != nil {
		return err
	}
	defer systems.FlushDisks(c, []string{node})
	return c.Start(ctx, node)
}

// setMembership returns once every other member knows that a node belongs to the cluster, or does not.
// etcd refuses changes until its members have been connected for five seconds.
func (c *cluster) setMembership(ctx context.Context, node string, belongs bool) error {
	url := "http://" + c.peers[node]
	for _, name := range c.Nodes() {
		if name == node {
			continue
		}
		m := newMember(name, c.ClientAddr(name), nil)
		err := systems.Await(ctx, c.servers.Members[name], "the membership of "+node+" to change", func() error { return m.setMembership(ctx, url, belongs) })
		m.close()
		if err != nil {
			return err
		}
	}
	return nil
}

func (m *member) setMembership(ctx context.Context, url string, belongs bool) error {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	list, err := m.listMembers(ctx)
	if err != nil {
		return err
	}
	switch i := slices.IndexFunc(list.Members, func(p peer) bool { return slices.Contains(p.URLs, url) }); {
	case belongs && i < 0:
		return m.call(ctx, "cluster/member/add", peer{URLs: []string{url}}, &list)
	case !belongs && i >= 0:
		return m.call(ctx, "cluster/member/remove", peer{ID: list.Members[i].ID}, &list)
	}
	return nil
}

// Upgrade implements systems.ClusterAbilities.Upgrade.
func (c *cluster) Upgrade(ctx context.Context, node string) error {
	if c.upgrade.Path == "" {
		return errors.ErrUnsupported
	}
	return c.servers.Members[node].Change(ctx, func(command *places.Command) {
		command.Path = c.upgrade.Path
		command.Env = c.upgrade.Env
		command.Image = c.upgrade.Image
	})
}

// upgradeProgram returns the program that members run after an upgrade.
func (s *System) upgradeProgram() places.Program {
	return places.Program{Software: Software, Path: s.upgradeTo, Setting: "upgrade-to", Image: s.upgradeTo}
}
