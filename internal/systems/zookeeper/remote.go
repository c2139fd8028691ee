package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// connectTimeout limits how long Connect waits until a server of a Remote serves.
const connectTimeout = 15 * time.Second

// Remote is an ensemble that somebody else runs.
type Remote struct {
	systems.Foreign
	access  *systems.Credentials
	version string
}

var _ ensemble = (*Remote)(nil)

// Connect checks that a server of an ensemble serves. addrs are the client addresses as
// host:port, and access may be nil. Servers that do not allow the four letter word srvr
// (4lw.commands.whitelist; they do by default) only have to answer.
func Connect(ctx context.Context, addrs []string, access *systems.Credentials) (*Remote, error) {
	r := &Remote{Foreign: slices.Clone(addrs), access: access}
	if err := r.Check(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	var denied *systems.DeniedError
	// The leader need not be among the addresses.
	serve := func(roles Roles) bool {
		any := false
		for _, role := range roles {
			errors.As(role.Err, &denied)
			any = any || role.Err == nil || errors.Is(role.Err, errNotAllowed)
			r.version = cmp.Or(r.version, role.Version)
		}
		return any
	}
	roles, err := awaitRoles(ctx, "a server to serve", r.Roles, serve, func() error {
		if denied != nil {
			return denied
		}
		return nil
	})
	switch {
	case err == nil:
		return r, nil
	case denied == nil && roles.areAllUnreachable():
		return nil, fmt.Errorf("%w: %v", ErrUnreachable, roles)
	}
	return nil, err
}

// ErrUnreachable means that a connection to each server was refused, or did not arrive.
var ErrUnreachable = errors.New("no server accepts a connection")

// Version returns the version that a server reports, if one does.
func (r *Remote) Version() string { return r.version }

// Roles asks every server for its role.
func (r *Remote) Roles(ctx context.Context) Roles {
	return askAll(ctx, r.Foreign, func(ctx context.Context, addr string) (Status, error) { return ask(ctx, r.access, addr) })
}

// Await asks the servers until cond holds for their roles, like Ensemble.Await.
func (r *Remote) Await(ctx context.Context, want string, cond func(Roles) bool) (Roles, error) {
	return awaitRoles(ctx, want, r.Roles, cond, nil)
}

// Leader names the server that leads, if it is among the addresses.
func (r *Remote) Leader(ctx context.Context) (string, error) { return leader(ctx, r.Roles) }

// refusalOfReadOnly returns an error if there is no leader and a server is read-only. It hangs up on clients that may write.
func (r *Remote) refusalOfReadOnly(ctx context.Context) error {
	roles := r.Roles(ctx)
	if _, led := roles.Leader(); led {
		return nil
	}
	for _, address := range r.Foreign {
		if roles[address].Mode == fourletter.ReadOnly {
			return fmt.Errorf("no leader answered; %s is read-only, as it is in no quorum", address)
		}
	}
	return nil
}

// leaveOutQuietLeader takes a leader with leaderServes=no from the nodes, since no client can reach it, and returns it
// or "". It asks twice, because any leader looks so for a moment after its election.
func (r *Remote) leaveOutQuietLeader(ctx context.Context) string {
	leader := r.Roles(ctx).quietLeader()
	if leader == "" || !sleep.For(ctx, time.Second) || r.Roles(ctx).quietLeader() != leader {
		return ""
	}
	r.Foreign = slices.DeleteFunc(r.Foreign, func(address string) bool { return address == leader })
	return leader
}
