package ssh

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Describe returns lines that say for each host what faults would hit there.
func (a *Adopted) Describe() (lines []string) {
	for _, h := range a.hosts.all {
		m := a.member(h.name)
		if m == nil {
			lines = append(lines, h.name+" runs no server of the cluster, and is left alone")
			continue
		}
		lines = append(lines, m.name+" ("+describeMachine(m.hostView)+")")
		for i, server := range m.servers {
			role := "never paused or killed"
			switch {
			case i == 0:
				role = describeRestart(server, a.startCommandOf(m))
			case m.servers[0].HasStopCommand:
				role = "no fault aims at it, but the ExecStop of " + m.servers[0].Unit + " may end it"
			}
			lines = append(lines, fmt.Sprintf("  %s, process %d, %s", server.Program, server.PID, role))
		}
		if a.hosts.asRoot {
			lines = append(lines, "  network faults hit its traffic with the other hosts at "+describePorts(m.ports))
		}
	}
	return lines
}

func describeMachine(view hostView) string {
	const minClockOffset = 100 * time.Millisecond
	var parts []string
	if len(view.Addresses) > 0 {
		parts = append(parts, view.Addresses[0].String())
	}
	switch offset := view.clockOffset.Round(minClockOffset); {
	case view.clockOffset >= minClockOffset:
		parts = append(parts, fmt.Sprintf("its clock is %v ahead of ours", offset))
	case view.clockOffset <= -minClockOffset:
		parts = append(parts, fmt.Sprintf("its clock is %v behind ours", -offset))
	}
	return strings.Join(parts, ", ")
}

func describeRestart(server helper.Server, startCommand string) string {
	switch {
	case server.Manager != 0:
		return fmt.Sprintf("managed by process %d, so faults hit all of %s", server.Manager, server.Unit)
	case server.Unit != "":
		return "started by " + server.Unit
	case startCommand != "":
		return "started by your command"
	}
	return "no unit of systemd, so it is killed only with --start-command"
}

func describePorts(ports []int) string {
	switch len(ports) {
	case 0:
		return "no port"
	case 1:
		return fmt.Sprint("port ", ports[0])
	}
	return "ports " + english.List(xslices.ConvertAll(ports, strconv.Itoa))
}

// Diagnosis says whether a host allows faults.
type Diagnosis struct {
	Name string
	// Err is nil if faults of the network and pauses are possible.
	Err error
	// Machine describes the host, and Servers each of its servers. Both are empty if there is no connection.
	Machine string
	Servers []string
}

// Diagnose tries on each host what a run with faults needs, but injects none.
func Diagnose(ctx context.Context, choice Choice) (all []Diagnosis) {
	for i, name := range choice.Names() {
		d := Diagnosis{Name: name}
		d.Err = d.examine(ctx, Choice{Destinations: choice.Destinations[i : i+1]})
		all = append(all, d)
	}
	return all
}

func (d *Diagnosis) examine(ctx context.Context, choice Choice) error {
	hosts, err := Connect(ctx, choice, true)
	if err != nil {
		return err
	}
	defer hosts.Close()
	views, err := hosts.survey(ctx)
	if err != nil {
		return err
	}
	h := hosts.all[0]
	d.Machine = "linux/" + h.arch + ", " + describeMachine(views[0])
	for _, server := range views[0].Servers {
		d.Servers = append(d.Servers, fmt.Sprintf("%s at %s, %s", server.Program, describePorts(server.Ports), describeRestart(server, "")))
	}
	if err := h.claim(ctx); err != nil {
		return err
	}
	// A link without a fault diverts nothing, but needs the same interface and rules.
	trial := helper.Peer{Addresses: views[0].Addresses, Ports: []int{1}}
	return errors.Join(h.Shape(ctx, map[string]helper.Peer{"peer": trial}), h.Restore(ctx))
}
