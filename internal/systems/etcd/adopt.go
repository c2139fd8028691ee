package etcd

import (
	"context"
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
	"github.com/stalemate-io/stalemate/internal/systems/internal/secured"
)

// Adoption implements systems.SystemAbilities.Adoption.
func (s *System) Adoption() systems.Adoption {
	return systems.Adoption{
		CheckFiles: s.access.CheckFiles, Port: 2379, PeersUseOtherPorts: true,
		Serves: s.checkServes, Connect: s.adoptCluster, Roster: s.fetchRoster, FixedRoster: true,
	}
}

// needsMajority is the advice for a member that runs and does not serve.
const needsMajority = "a majority of the members in its --initial-cluster have to run, and to reach each other at their peer URLs"

func (s *System) checkServes(ctx context.Context, address string) error {
	access, err := s.access.Credentials()
	if err != nil {
		return &systems.DeniedError{Err: err}
	}
	// A learner and a member without a leader refuse logins, and most versions tell their status without.
	anonymous := *access
	anonymous.User = ""
	m := newMember(address, address, &anonymous)
	defer m.close()
	brief, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	status, err := m.status(brief)
	switch {
	case err == nil && status.Learner:
		return systems.ErrOtherRole
	case err == nil && status.Leader == 0:
		return errors.New("it has no leader: " + needsMajority)
	case err != nil && brief.Err() != nil: // a new member is silent until it has joined
		return fmt.Errorf("%w; if it is etcd, %s", err, needsMajority)
	}
	err = (&cluster{Hosts: systems.Foreign{address}, access: access}).serves(ctx, address)
	return secured.Explain(ctx, access, address, err)
}

func (s *System) adoptCluster(ctx context.Context, hosts systems.Adopted) (systems.Running, error) {
	access, err := s.access.Credentials()
	if err != nil {
		return nil, err
	}
	c := &cluster{Hosts: hosts, access: access}
	err = roster.Await(ctx, hosts, "all members to serve", func(ctx context.Context) error {
		if _, err := askLists(ctx, systems.SiteOf(hosts), access); err != nil {
			return err
		}
		return launch.All(ctx, c.Nodes(), c.serves)
	})
	if err != nil {
		return nil, err
	}
	s.takeover = c.askTakeover(ctx)
	return c, nil
}
