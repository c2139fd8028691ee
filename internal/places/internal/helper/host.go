package helper

import (
	"context"
	"io"
	"net/netip"
	"time"

	"github.com/hashicorp/yamux"
)

// This file has the requests for a helper that runs directly on a host. Unlike a container, a host has other services
// beside the server under test. So faults hit only the server that Manage chooses, and only the ports that Peer names.

// HostFlag is like RemoteFlag for a helper on a host. Before it ends, it starts the servers that it has ended.
const HostFlag = "--stalemate-host-helper"

// HostLease is like Lease for such a helper. It leaves time to undo the faults within Lease.
const HostLease = 10 * time.Second

// NewHostClient is like NewRemoteClient for a helper with HostFlag.
func NewHostClient(conn io.ReadWriteCloser) (*Client, error) {
	session, err := yamux.Client(conn, leasedConfig(HostLease))
	return &Client{session}, err
}

// Host is what a helper sees of its host.
type Host struct {
	Name string
	// Addresses leaves out the loopback and link-local ones.
	Addresses []netip.Addr
	// Servers has only the processes of the helper's own user, unless that is root.
	Servers []Server
	// OwnersPrograms has, for each open port, the programs of the user who has opened it. Anybody can see these.
	OwnersPrograms map[int][]string
}

// Server is a process that listens at TCP ports, together with its descendants.
type Server struct {
	PID int
	// Program is a short name such as "etcd" or "java kafka.Kafka". It has no other arguments, since these may be secret.
	Program string
	// Unit is the service of systemd that runs this server and nothing else but its manager, or empty.
	Unit string
	// HasStopCommand is set if the unit has an ExecStop, which may end other servers too.
	HasStopCommand bool
	// Manager is 0 unless the unit's main process manages the server, as Patroni does. Ports and Outgoing then have
	// its own too.
	Manager  int
	Ports    []int
	Outgoing []Connection
}

// Management says which server the faults hit, and how it is started again.
type Management struct {
	// Port is one at which the server always listens.
	Port int
	// StartCommand is a shell command for a server without a unit, or empty.
	StartCommand string
	// LoginShell is the process whose user, folder and environment that command gets.
	LoginShell int
}

// Survey returns the host's addresses and servers.
func (c *Client) Survey(ctx context.Context) (Host, error) {
	a, err := c.sendRequest(ctx, request{Do: doSurvey})
	return a.Host, err
}

// Resolve returns the addresses that a name has on the host.
func (c *Client) Resolve(ctx context.Context, name string) ([]netip.Addr, error) {
	a, err := c.sendRequest(ctx, request{Do: doResolve, Name: name})
	return a.Host.Addresses, err
}

// Manage chooses the server that ReadFile, Freeze and the following methods act on.
func (c *Client) Manage(ctx context.Context, m Management) error {
	_, err := c.sendRequest(ctx, request{Do: doManage, Management: m})
	return err
}

// KillServer returns once all processes of the server have ended. It stays down until StartServer or Restore.
func (c *Client) KillServer(ctx context.Context) error {
	_, err := c.sendRequest(ctx, request{Do: doKillServer})
	return err
}

// StopServer is like KillServer for an orderly shutdown. timedOutAfter is 0 unless the server had to be killed.
func (c *Client) StopServer(ctx context.Context) (timedOutAfter time.Duration, err error) {
	a, err := c.sendRequest(ctx, request{Do: doStopServer})
	return a.TimedOutAfter, err
}

// StartServer starts the server unless it runs. It does not wait until the server listens.
func (c *Client) StartServer(ctx context.Context) error {
	_, err := c.sendRequest(ctx, request{Do: doStartServer})
	return err
}

// CrashCause says how the server has ended by itself since Manage or the last StartServer. It returns "" if it has not.
func (c *Client) CrashCause(ctx context.Context) (string, error) {
	a, err := c.sendRequest(ctx, request{Do: doCrashCause})
	return a.CrashCause, err
}

// ListEndedNeighbours returns the other servers of the host that have ended since Manage, soon after the server was
// stopped or started. The helper starts those again that have a unit.
func (c *Client) ListEndedNeighbours(ctx context.Context) ([]Server, error) {
	a, err := c.sendRequest(ctx, request{Do: doListEnded})
	return a.Host.Servers, err
}

// FollowLog returns what the server at a port logs from now on, also after restarts. Closing the result ends that.
func (c *Client) FollowLog(ctx context.Context, port int) (io.ReadCloser, error) {
	_, conn, err := c.openStream(ctx, request{Do: doFollowLog, Port: port})
	return conn, err
}

// Restore undoes all faults, as the end of the helper does. The helper can then be used for another run.
func (c *Client) Restore(ctx context.Context) error {
	_, err := c.sendRequest(ctx, request{Do: doRestore})
	return err
}
