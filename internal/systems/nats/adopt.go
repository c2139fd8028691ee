package nats

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// Adoption implements systems.SystemAbilities.Adoption.
func (s *System) Adoption() systems.Adoption {
	return systems.Adoption{
		CheckFiles: s.checkFiles, Port: 4222, PeersUseOtherPorts: true,
		Serves: s.checkServes, Connect: s.adoptCluster, Roster: s.fetchRoster,
	}
}

func (s *System) checkServes(ctx context.Context, address string) error {
	c, err := s.on(systems.Foreign{address})
	if err != nil {
		return &systems.DeniedError{Err: err}
	}
	// A cluster without JetStream does not refuse requests to it: it never answers them.
	v, err := c.askView(ctx, address)
	if err != nil {
		return err
	}
	if v.lacksJetStream() {
		return &systems.DeniedError{Err: errors.New("no server of the cluster runs JetStream"), Advice: enableJetStream}
	}
	err = c.serves(ctx, address)
	_, denied := errors.AsType[*systems.DeniedError](err)
	_, told := errors.AsType[*jetstream.APIError](err)
	switch {
	case denied || (!told && !errors.Is(err, context.DeadlineExceeded)):
		return err
	case !v.JetStream:
		return fmt.Errorf("it runs without JetStream, and no other server answers for it: %w; %s", err, enableJetStream)
	}
	return fmt.Errorf("JetStream has no leader: %w; a majority of the servers have to run with JetStream, and to reach each other through their routes", err)
}

func (s *System) adoptCluster(ctx context.Context, hosts systems.Adopted) (systems.Running, error) {
	c, err := s.on(hosts)
	if err != nil {
		return nil, err
	}
	views, err := c.askViews(ctx)
	if err != nil {
		return nil, err
	}
	c.adopted = true
	for _, v := range views {
		if !v.JetStream {
			c.storeless++
		}
	}
	return c, roster.Await(ctx, hosts, "all servers to serve", func(ctx context.Context) error { return launch.All(ctx, c.Nodes(), c.serves) })
}

func (s *System) checkFiles() error {
	if _, err := s.credsFile(); err != nil {
		return err
	}
	return s.access.CheckFiles()
}
