package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
)

// Role is what a server reported about itself, or why it did not answer.
type Role struct {
	Status
	Err error
}

func (r Role) String() string {
	if r.Err != nil {
		return r.Err.Error()
	}
	return fmt.Sprintf("%s at zxid 0x%x", r.Mode, r.Zxid)
}

// Roles are the answers of all servers, by name.
type Roles map[string]Role

// Leader names the server that leads. As long as an old leader has not noticed that
// it was deposed, two servers say so; the one with the newer epoch is right.
func (r Roles) Leader() (string, bool) {
	leader, epoch := "", uint64(0)
	for name, role := range r {
		if role.Err != nil || !role.Leads() {
			continue
		}
		if e := role.Zxid >> 32; leader == "" || e > epoch {
			leader, epoch = name, e
		}
	}
	return leader, leader != ""
}

// quietLeader is like fourletter.QuietLeader.
func (r Roles) quietLeader() string {
	var all []fourletter.Role
	for name, role := range r {
		status := fourletter.Status{Version: role.Version, Mode: role.Mode, Zxid: int64(role.Zxid)}
		if errors.Is(role.Err, ErrNotServing) {
			status.Mode = fourletter.NotServing
		}
		all = append(all, fourletter.RoleOf(name, status))
	}
	return fourletter.QuietLeader(all)
}

// AllServe reports whether every server answers clients and exactly one leads.
func (r Roles) AllServe() bool {
	leaders := 0
	for _, role := range r {
		if role.Err != nil {
			return false
		}
		if role.Leads() {
			leaders++
		}
	}
	return leaders == 1
}

func (r Roles) areAllUnreachable() bool {
	for _, role := range r {
		failure, isOfNetwork := errors.AsType[*net.OpError](role.Err)
		if !isOfNetwork || failure.Op != "dial" {
			return false
		}
	}
	return true
}

// String lists the servers, sorted by name.
func (r Roles) String() string {
	all := xslices.ConvertAll(slices.Sorted(maps.Keys(r)), func(name string) string { return name + ": " + r[name].String() })
	return strings.Join(all, "; ")
}

// errNoLeader is returned if no server says that it leads.
var errNoLeader = errors.New("no server reports that it is the leader")

func leader(ctx context.Context, ask func(context.Context) Roles) (string, error) {
	roles := ask(ctx)
	if name, ok := roles.Leader(); ok {
		return name, nil
	}
	return "", fmt.Errorf("%w (%v)", errNoLeader, roles)
}

// askAll asks every server at the same time.
func askAll(ctx context.Context, names []string, ask func(context.Context, string) (Status, error)) Roles {
	answers, errs := background.Try(names, func(name string) (Status, error) { return ask(ctx, name) })
	roles := make(Roles, len(names))
	for i, name := range names {
		roles[name] = Role{answers[i], errs[i]}
	}
	return roles
}

// askEvery is the pause between two checks of a condition.
const askEvery = 25 * time.Millisecond

// awaitRoles asks for the roles until cond holds. want describes the condition in the
// error that is returned if ctx is over first. check, if not nil, may end the wait
// with an error of its own.
func awaitRoles(ctx context.Context, want string, ask func(context.Context) Roles, cond func(Roles) bool, check func() error) (Roles, error) {
	tick := time.NewTicker(askEvery)
	defer tick.Stop()
	var roles Roles
	for {
		answers := ask(ctx)
		// Requests that were sent too late to be answered show nothing about the servers.
		if deadline, ok := ctx.Deadline(); roles == nil || ctx.Err() == nil && (!ok || time.Now().Before(deadline)) {
			roles = answers
			if cond(roles) {
				return roles, nil
			}
		}
		if check != nil {
			if err := check(); err != nil {
				return roles, err
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return roles, fmt.Errorf("timed out waiting for %s: %w (%v)", want, context.Cause(ctx), roles)
		}
	}
}
