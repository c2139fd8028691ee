package helper

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"
)

const resolveTimeout = 5 * time.Second

var errNoServer = errors.New("no server was chosen")

// serveHost answers the requests of host.go.
func (h *handler) serveHost(r request) (a response, err error) {
	switch r.Do {
	case doSurvey:
		a.Host, err = surveyHost()
		return a, err
	case doResolve:
		a.Host.Addresses, err = resolve(r.Name)
		return a, err
	case doManage:
		return a, h.manage(r.Management)
	case doRestore:
		return a, h.restore()
	}
	servers := h.servers.Load()
	if servers == nil {
		return a, errNoServer
	}
	server := servers.main
	switch r.Do {
	case doKillServer:
		err = servers.change(func() error { return h.killServer(server) })
	case doStopServer:
		h.target.thaw()
		err = servers.change(func() (err error) {
			a.TimedOutAfter, err = server.shutDown()
			return err
		})
	case doStartServer:
		err = servers.change(server.start)
	case doCrashCause:
		a.CrashCause = server.findCrashCause()
	case doListEnded:
		a.Host.Servers = servers.listEndedNeighbours()
	default:
		err = fmt.Errorf("no request %q", r.Do)
	}
	return a, err
}

func resolve(name string) ([]netip.Addr, error) {
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()
	return (&net.Resolver{PreferGo: true}).LookupNetIP(ctx, "ip", name)
}

func (h *handler) manage(m Management) error {
	servers, err := manageServers(m)
	if err != nil {
		return err
	}
	h.servers.Store(servers)
	return h.target.choose(servers.main.listProcesses)
}

// freeze pauses the target, which on a host is the server.
func (h *handler) freeze() error {
	if servers := h.servers.Load(); servers != nil {
		if err := servers.main.errIfHoldsWatchdog(); err != nil {
			return err
		}
	}
	return h.target.freeze()
}

// killServer kills the server, also if it is paused. A process can have only one tracer.
func (h *handler) killServer(server *managedServer) error {
	defer h.target.thaw()
	return server.kill(h.target.isFrozen())
}
