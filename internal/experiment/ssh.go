package experiment

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/place/guest"
	"github.com/stalemate-io/stalemate/internal/experiment/place/remote"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/places/ssh"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/nemesis"
)

// fileOnHosts returns the system if an experiment file describes it and its nodes are hosts, and otherwise nil.
func (x *Experiment) fileOnHosts() *own.System {
	if file := x.systemFromFile(); file != nil && file.SSH() != nil {
		return file
	}
	return nil
}

func (x *Experiment) sshSettings() []systems.Setting {
	if !x.canAdopt() && x.fileOnHosts() == nil {
		return nil
	}
	connected := []systems.Place{systems.Connected}
	return []systems.Setting{
		{Name: sshSetting, Usual: true, To: &x.SSH, Given: &x.given.ssh, Group: systems.GroupCluster, Places: connected,
			Usage: "test the cluster on `hosts` that your ssh reaches, separated by commas, such as zk1,zk2,admin@zk3"},
		{Name: "start-command", To: &x.StartCommand, Given: &x.given.startCommand, Beside: sshSetting, Group: systems.GroupCluster, Places: connected,
			Usage: "shell `command` that starts a killed server on its host, unless that is a unit of systemd"},
	}
}

// GiveHostsToFile makes the hosts of SSH the nodes of an experiment file that has hosts. A flag may have replaced them.
func (x *Experiment) GiveHostsToFile() {
	if file := x.fileOnHosts(); file != nil {
		file.UseSSH(splitList(x.SSH))
	}
}

// sshPlace returns the place of an experiment that names hosts.
func (x Experiment) sshPlace() (remote.Deployment, error) {
	in := remote.Deployment{Choice: ssh.Choice{Destinations: splitList(x.SSH), StartCommand: x.StartCommand}, Hosts: x.hosts}
	if err := in.Choice.Check(); err != nil {
		return in, fmt.Errorf("--ssh: %w", err)
	}
	if secrets.IsWrittenInCommand(x.StartCommand) {
		return in, errors.New("--start-command seems to have a secret, which others could read; put the command into a script on the hosts, and name that")
	}
	if x.Compose != "" || x.Containers != "" || x.Pods != "" {
		return in, errors.New("--ssh cannot be used with --compose, --containers or --pods")
	}
	if file := x.fileOnHosts(); file != nil {
		x.GiveHostsToFile()
		in.Guest = guestOf(file, systems.Connected)
		return in, nil
	}
	var ok bool
	if in.Guest, ok = guest.BuiltIn(x.System, x.clientPort); !ok {
		return in, fmt.Errorf("%s cannot run on hosts", x.System.Describe().Name)
	}
	return in, nil
}

// ConnectHosts connects to the hosts that SSH names, and returns lines that say what faults would hit there. It changes
// nothing on them. Further faults count beside the experiment's own. The experiment uses these connections from then
// on, until the caller closes them.
func (x *Experiment) ConnectHosts(ctx context.Context, further ...nemesis.Fault) (_ *ssh.Hosts, lines []string, err error) {
	in, err := x.sshPlace()
	if err != nil {
		return nil, nil, &RefusedError{err}
	}
	p, _, err := x.plan()
	if err != nil {
		return nil, nil, err
	}
	needs := place.NeedsOf(p)
	needs.Faults = slices.Concat(needs.Faults, further)
	if in.Hosts, err = ssh.Connect(ctx, in.Choice, place.HasFault(needs.Faults)); err != nil {
		return nil, nil, err
	}
	lines, err = in.Preview(ctx, needs)
	if err != nil {
		in.Hosts.Close()
		if _, isRefused := errors.AsType[*plan.RefusedError](err); isRefused {
			err = &RefusedError{err}
		}
		return nil, lines, err
	}
	x.UseHosts(in.Hosts)
	return in.Hosts, lines, nil
}

// UseHosts makes the experiment use the connections that ConnectHosts has returned for another.
func (x *Experiment) UseHosts(hosts *ssh.Hosts) { x.hosts = hosts }

// HostNames returns the names that the hosts of SSH have in a run.
func (x *Experiment) HostNames() []string { return ssh.Choice{Destinations: splitList(x.SSH)}.Names() }
