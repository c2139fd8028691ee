package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
	"github.com/stalemate-io/stalemate/internal/systems/internal/secured"
)

// Adoption implements systems.SystemAbilities.Adoption.
func (s *System) Adoption() systems.Adoption {
	return systems.Adoption{
		CheckFiles: s.access.CheckFiles, Port: 6379, Serves: s.checkServes, Connect: s.adoptCluster, OtherPorts: []int{sentinelPort}, Roster: s.fetchRoster,
		NeedsFailoverManager: true,
	}
}

func (s *System) checkServes(ctx context.Context, address string) error {
	access, err := s.access.Credentials()
	if err != nil {
		return &systems.DeniedError{Err: err}
	}
	d := &directory{access: access}
	if d.isSentinel(ctx, address) {
		return systems.ErrOtherRole
	}
	if _, err := d.ask(ctx, address, "PING"); err != nil {
		return d.explainLogin(ctx, address, err)
	}
	fields, err := d.fields(ctx, address, "default")
	switch {
	case fields["sentinel_masters"] != "":
		return systems.ErrOtherRole
	case fields["cluster_enabled"] == "1":
		return &systems.DeniedError{Err: errors.New("it is a node of Redis Cluster, which is not supported"), Advice: "test a master with its replicas and Sentinels"}
	}
	return err
}

// explainLogin adds advice to the error of a server that needs TLS, or refuses a login because it needs none.
func (d *directory) explainLogin(ctx context.Context, address string, err error) error {
	if _, told := errors.AsType[redis.Error](err); !told {
		return secured.Explain(ctx, d.access, address, err)
	}
	if d.access.Password == "" {
		return err
	}
	if _, failed := d.withoutLogin().ask(ctx, address, "PING"); failed != nil {
		return err
	}
	return &systems.DeniedError{Err: err, Advice: d.access.Login() + ", but this server needs no login: omit the password"}
}

// adoptedServers are servers in containers of the user.
type adoptedServers struct {
	systems.Adopted
	*directory
	versions map[string]string
	warnings []string
}

func (s *System) adoptCluster(ctx context.Context, hosts systems.Adopted) (systems.Running, error) {
	access, err := s.access.Credentials()
	if err != nil {
		return nil, err
	}
	a := &adoptedServers{Adopted: hosts, directory: &directory{names: hosts.Nodes(), address: hosts.ClientAddr, wait: s.wait, access: access}, versions: map[string]string{}}
	if s.wait >= len(a.names) {
		return nil, fmt.Errorf("--wait %d: expected 0 to %d, the number of replicas", s.wait, len(a.names)-1)
	}
	site := systems.SiteOf(hosts)
	var found clusterSurvey
	err = roster.Await(ctx, hosts, "one master with its replicas", func(ctx context.Context) (err error) {
		if found, err = a.surveyCluster(ctx, site); err != nil {
			return err
		}
		return found.checkReplicating()
	})
	if err != nil {
		return nil, err
	}
	master := found.masters()[0].node
	// A replica that is connected may still have much to copy.
	err = launch.Await(ctx, hosts, "all replicas to follow the master", func(ctx context.Context) error {
		return a.allFollow(ctx, master)
	})
	if err != nil {
		return nil, err
	}
	s.timeouts = found.readFailoverTimeouts()
	if err := a.awaitFailover(ctx, site, found); err != nil {
		a.warnings = append(a.warnings, "a master that fails may not be replaced: "+err.Error())
	}
	return a, a.noteVersion(ctx, a.address(master), a.versions)
}

// Versions returns the version that the master reports.
func (a *adoptedServers) Versions() map[string]string { return a.versions }

// Warnings implements systems.ClusterAbilities.ListWarnings.
func (a *adoptedServers) Warnings() []string { return slices.Clone(a.warnings) }
