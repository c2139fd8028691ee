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
	server := h.server.Load()
	if server == nil {
		return a, errNoServer
	}
	switch r.Do {
	case doKillServer:
		err = h.killServer(server)
	case doStopServer:
		h.target.thaw()
		a.TimedOutAfter, err = server.shutDown()
	case doStartServer:
		err = server.start()
	case doCrashCause:
		a.CrashCause = server.findCrashCause()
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
	server, err := manageServer(m)
	if err != nil {
		return err
	}
	h.server.Store(server)
	return h.target.choose(server.listProcesses)
}

// killServer kills the server, also if it is paused. A process can have only one tracer.
func (h *handler) killServer(server *managedServer) error {
	defer h.target.thaw()
	return server.kill(h.target.isFrozen())
}
