package ssh

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

var errLost = errors.New("the connection through ssh was lost, so its helper ends all faults there by itself")

func (h *host) errIfLost() error {
	if h.Ended() {
		return fmt.Errorf("%s: %w", h.name, errLost)
	}
	return nil
}

// AwaitLoss returns true once the connection to a member is lost, and false when ctx is over.
func (a *Adopted) AwaitLoss(ctx context.Context) bool {
	const pollInterval = 200 * time.Millisecond
	for sleep.For(ctx, pollInterval) {
		if slices.ContainsFunc(a.memberHosts(), (*host).Ended) {
			return true
		}
	}
	return false
}

// actOn does something to the server of a member. It finishes even if ctx is over, so that its outcome is known.
func (a *Adopted) actOn(ctx context.Context, name string, do func(context.Context, *host) error) error {
	if a.member(name) == nil {
		return fmt.Errorf("no node %q: expected %s", name, systems.Either(a.cluster.Nodes))
	}
	h := a.host(name)
	if err := do(context.WithoutCancel(ctx), h); err != nil {
		if lost := h.errIfLost(); lost != nil {
			return lost
		}
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// stopServer is actOn for a fault that ends a server. It reports an earlier crash instead, which systemd may have
// repaired already, and which the next start would erase.
func (a *Adopted) stopServer(ctx context.Context, name string, stop func(context.Context, *host) error) error {
	return a.actOn(ctx, name, func(ctx context.Context, h *host) error {
		if died := a.errIfDied(h); died != nil {
			return died
		}
		return stop(ctx, h)
	})
}

// Kill implements systems.Hosts, as the following methods do.
func (a *Adopted) Kill(ctx context.Context, name string) error {
	return a.stopServer(ctx, name, func(ctx context.Context, h *host) error { return h.KillServer(ctx) })
}

func (a *Adopted) Terminate(ctx context.Context, name string) error {
	return a.stopServer(ctx, name, func(ctx context.Context, h *host) error {
		timedOutAfter, err := h.StopServer(ctx)
		if err == nil && timedOutAfter > 0 {
			return &systems.ShutdownTimeoutError{Node: name, GracePeriod: timedOutAfter}
		}
		return err
	})
}

func (a *Adopted) Start(ctx context.Context, name string) error {
	return a.actOn(ctx, name, func(ctx context.Context, h *host) error { return h.StartServer(ctx) })
}

func (a *Adopted) Pause(ctx context.Context, name string) error {
	return a.actOn(ctx, name, func(ctx context.Context, h *host) error { return h.Freeze(ctx) })
}

func (a *Adopted) Resume(ctx context.Context, name string) error {
	return a.actOn(ctx, name, func(ctx context.Context, h *host) error { return h.Thaw(ctx) })
}

// ReadFile returns a small file as the server of a member sees it.
func (a *Adopted) ReadFile(ctx context.Context, name, path string) (content []byte, err error) {
	err = a.actOn(ctx, name, func(_ context.Context, h *host) error {
		content, err = h.ReadFile(ctx, path)
		return err
	})
	return content, err
}

// WhyUnkillable says why the servers could not be started again after a kill, or returns "".
func (a *Adopted) WhyUnkillable() string {
	var lacking []string
	for _, m := range a.members {
		if twin := m.endangeredTwin(); twin.PID != 0 {
			return fmt.Sprintf("on %s, the ExecStop of %s may also end process %d, another %s, which could not be started again; give that a unit of systemd",
				m.name, m.servers[0].Unit, twin.PID, twin.Program)
		}
		if m.clientPort != 0 && len(m.servers) > 0 && !a.canRestart(m) {
			lacking = append(lacking, m.name)
		}
	}
	if lacking == nil {
		return ""
	}
	return "the server on " + english.List(lacking) + " is no unit of systemd, so it could not be started again; name the command that starts it with --start-command"
}

// endangeredTwin returns a server without a unit that runs the same program as the member's server, if that has an
// ExecStop. Such a command often finds its processes by name. The PID is 0 if there is none.
func (m *member) endangeredTwin() helper.Server {
	if len(m.servers) == 0 || !m.servers[0].HasStopCommand {
		return helper.Server{}
	}
	return xslices.Find(m.Servers, func(s helper.Server) bool { return s.Unit == "" && s.Program == m.servers[0].Program })
}

// describeEndedNeighbours has a sentence for each server of a host that has ended because another was stopped.
func describeEndedNeighbours(h *host) (sentences []string) {
	ended, _ := h.ListEndedNeighbours(context.Background()) // Died reports a lost connection
	for _, server := range ended {
		remedy := "so " + server.Unit + " was started again"
		if server.Unit == "" {
			remedy = "and is no unit of systemd, so you have to start it again"
		}
		sentences = append(sentences, fmt.Sprintf("on %s, %s at %s also ended when a fault stopped the server, %s",
			h.name, server.Program, describePorts(server.Ports), remedy))
	}
	return sentences
}

func (a *Adopted) canRestart(m *member) bool {
	return m.servers[0].Unit != "" || a.startCommandOf(m) != ""
}

// Died reports the servers that have ended by themselves, and the hosts whose connection was lost. What their clients
// have missed is then no doing of the system.
func (a *Adopted) Died() error {
	return errors.Join(background.Map(a.memberHosts(), a.errIfDied)...)
}

func (a *Adopted) errIfDied(h *host) error {
	if len(a.member(h.name).servers) == 0 {
		return h.errIfLost()
	}
	how, err := h.CrashCause(context.Background()) // the lease limits it
	if err != nil || how == "" {
		return h.errIfLost()
	}
	const searchedLines = 1000
	log := local.Tail(a.Log(h.name), searchedLines)
	return &local.DiedError{Node: h.name, Exit: errors.New(how), Log: a.Log(h.name), Line: crash.Line(log, 1), Tail: crash.Tail(log, crash.TailLines)}
}

// Links returns the links between the hosts, or nil unless the run BreaksLinks.
func (a *Adopted) Links() systems.Links {
	if a.links == nil {
		return nil
	}
	return portLinks{a.links, a}
}

// portLinks are links that carry only the traffic of some ports.
type portLinks struct {
	*fleet.Links
	adopted *Adopted
}

// LinkAbilities adds that a cut does not count if a server has used another port meanwhile.
func (l portLinks) LinkAbilities() systems.LinkAbilities {
	can := l.Links.LinkAbilities()
	can.WatchBypass = func(cut []systems.Link) (stop func() string) {
		stopInner := l.WatchBypass(cut)
		return func() string {
			if how := stopInner(); how != "" {
				return how
			}
			return l.adopted.findOtherPort(cut)
		}
	}
	return can
}

// findOtherPort says how a server has reached another host at a port that faults spare, or returns "".
func (a *Adopted) findOtherPort(cut []systems.Link) string {
	views, err := a.hosts.survey(context.Background())
	if err != nil {
		return fmt.Sprintf("the connections between the servers could not be listed: %v", err)
	}
	for _, view := range views {
		from := a.member(view.name)
		if from == nil {
			continue
		}
		now := member{hostView: view}
		for _, port := range from.ports {
			now.addServerAt(port)
		}
		for _, far := range now.farEnds() {
			to := memberAt(a.members, from, far.Addr())
			if to == nil || slices.Contains(to.ports, int(far.Port())) {
				continue
			}
			if slices.Contains(cut, systems.Link{From: from.name, To: to.name}) || slices.Contains(cut, systems.Link{From: to.name, To: from.name}) {
				return fmt.Sprintf("%s reached %s at port %d, which was not known as a port of the cluster; run again", from.name, to.name, far.Port())
			}
		}
	}
	return ""
}
