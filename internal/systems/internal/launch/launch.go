// Package launch has what systems share whose nodes all run one program.
package launch

import (
	"context"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Timeout limits a launch.
const Timeout = time.Minute

// Names returns the names of n nodes, such as r1, r2 and r3.
func Names(prefix string, n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = prefix + strconv.Itoa(i+1)
	}
	return names
}

// ProgramSetting returns the setting that names the program of processes.
func ProgramSetting(p *places.Program) systems.Setting {
	return systems.Setting{
		Name: p.Program, To: &p.Path, Group: systems.GroupCluster, Places: []systems.Place{systems.Processes}, Unsaid: true,
		Usage: "the " + p.Program + " `program` to run (default: the one in PATH, else the one from doctor --get " + p.Name + ")",
	}
}

// ImageSetting returns the setting that names the image of containers. nodes is the
// system's word for them, such as "servers".
func ImageSetting(p *places.Program, nodes string) systems.Setting {
	return systems.Setting{
		Name: p.Setting, To: &p.Image, Group: systems.GroupCluster, Usual: true, Places: []systems.Place{systems.Containers}, Unsaid: true,
		Usage: "container image of the " + nodes + ", with --on docker (default: " + p.Images[0] + " if the engine has it, else " + p.Images[1] + ")",
	}
}

// Await is systems.Await for at most Timeout.
func Await(ctx context.Context, hosts systems.Hosts, what string, cond func(context.Context) error) error {
	return AwaitFor(ctx, Timeout, hosts, what, cond)
}

// AwaitFor is like Await with another limit.
func AwaitFor(ctx context.Context, limit time.Duration, hosts systems.Hosts, what string, cond func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return systems.Await(ctx, hosts, what, func() error { return cond(ctx) })
}

// Serves returns an error if a node does not serve clients.
type Serves func(ctx context.Context, node string) error

// All returns the error of the first node that does not serve.
func All(ctx context.Context, nodes []string, serves Serves) error {
	for _, node := range nodes {
		if err := serves(ctx, node); err != nil {
			return err
		}
	}
	return nil
}

// UnlessLimited limits a wait, unless the caller has: its limit is a setting of the user.
func UnlessLimited(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if _, limited := ctx.Deadline(); limited {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, limit)
}
