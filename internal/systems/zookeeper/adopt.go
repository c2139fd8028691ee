package zookeeper

import (
	"context"
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
	"github.com/stalemate-io/stalemate/internal/systems/internal/secured"
)

// This file connects a run to a ZooKeeper ensemble in the user's own containers or pods, which the
// project calls adopting the ensemble.

// Adoption implements systems.SystemAbilities.Adoption.
func (s *System) Adoption() systems.Adoption {
	return systems.Adoption{
		CheckFiles: s.Access.CheckFiles, Port: 2181, PeersUseOtherPorts: true,
		Serves: s.checkServesClients, Connect: s.adopt, Roster: s.listMembers, FixedRoster: true,
	}
}

// checkServesClients implements systems.Adoption.Serves. It returns nil if the server at an address
// answers the srvr command and has a quorum. Otherwise the error says what to change.
func (s *System) checkServesClients(ctx context.Context, address string) error {
	access, err := s.credentials()
	if err != nil {
		return &systems.DeniedError{Err: err}
	}
	_, err = ask(ctx, access, address) // sends srvr
	switch {
	case errors.Is(err, errNotAllowed):
		return &systems.DeniedError{Err: err, Advice: "add srvr to 4lw.commands.whitelist, so that the leader can be found"}
	case errors.Is(err, ErrNotServing):
		return fmt.Errorf("%w; a majority of the servers in its configuration have to run, each with its own myid, and to reach each other", err)
	}
	// Add advice if the server needs TLS and the client has none. A nil error stays nil.
	return secured.Explain(ctx, access, address, err)
}

// adopted is an ensemble in the user's containers. The embedded systems.Adopted controls them.
type adopted struct {
	systems.Adopted
	access  *systems.Credentials
	version string
}

// adopt implements systems.Adoption.Connect. It waits until all servers serve under one leader,
// reads the ensemble's timeouts, and finds out how clients must log in.
func (s *System) adopt(ctx context.Context, hosts systems.Adopted) (systems.Running, error) {
	access, err := s.credentials()
	if err != nil {
		return nil, err
	}
	a := &adopted{Adopted: hosts, access: access}
	waitCtx, cancel := context.WithTimeout(ctx, roster.FormationTimeout)
	defer cancel()
	roles, err := awaitRoles(waitCtx, "one leader", a.queryRoles, Roles.AllServe, hosts.Died)
	if err != nil {
		return nil, fmt.Errorf("expected all servers of one ensemble: %w", err)
	}
	a.version = roles[hosts.Nodes()[0]].Version
	s.timeouts = queryTimeouts(ctx, access, hosts.ClientAddr(hosts.Nodes()[0]))
	chosen, err := awaitLogin(ctx, access, []string{hosts.ClientAddr(hosts.Nodes()[0])})
	if err != nil {
		return nil, err
	}
	return &running{ensemble: a, access: chosen}, nil
}

// queryStatus sends the srvr command to one server.
func (a *adopted) queryStatus(ctx context.Context, node string) (Status, error) {
	return ask(ctx, a.access, a.ClientAddr(node))
}

// queryRoles sends the srvr command to all servers.
func (a *adopted) queryRoles(ctx context.Context) Roles { return askAll(ctx, a.Nodes(), a.queryStatus) }

func (a *adopted) Leader(ctx context.Context) (string, error) { return leader(ctx, a.queryRoles) }

// Claim implements systems.ClusterAbilities.Claim. It reports whether a server believes that it leads, and in
// which epoch.
func (a *adopted) Claim(ctx context.Context, node string) (epoch int64, leads bool, err error) {
	return claimFromStatus(a.queryStatus(ctx, node))
}

func (a *adopted) Version() string { return a.version }
