package docker

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/vishvananda/netlink"

	"github.com/stalemate-io/stalemate/places/internal/helper"
)

// checkFilters returns an error if a reverse path filter is on: see unfiltered.
func checkFilters() error {
	interfaces, err := net.Interfaces()
	if err != nil {
		return err
	}
	names := []string{"all"}
	for _, i := range interfaces {
		if i.Flags&(net.FlagUp|net.FlagLoopback) == net.FlagUp {
			names = append(names, i.Name)
		}
	}
	for _, name := range names {
		now, err := os.ReadFile(filepath.Join("/proc/sys/net/ipv4/conf", name, "rp_filter"))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		if err == nil && strings.TrimSpace(string(now)) != "0" {
			return fmt.Errorf("the engine did not set net.ipv4.conf.%s.rp_filter to 0, so every cut would go both ways; use --on local", name)
		}
	}
	return nil
}

// reapOrphans makes the kernel reap the children of the first process of a namespace. Before
// Linux 6.11, a power loss waits until all processes of its node are reaped.
func reapOrphans() {
	if os.Getpid() == 1 {
		signal.Ignore(syscall.SIGCHLD)
	}
}

// signalNode stops or continues the processes next to this one, which has to be the
// first of its namespace: otherwise these would be all processes of the machine.
func signalNode(stop bool) error {
	if os.Getpid() != 1 {
		return errors.New("expected to be the first process of a container")
	}
	if stop {
		return syscall.Kill(-1, syscall.SIGSTOP)
	}
	return syscall.Kill(-1, syscall.SIGCONT)
}

// route returns the route that leads nowhere. It takes precedence because it is more
// specific than any other route to the same address.
func route(to netip.Addr) *netlink.Route {
	return &netlink.Route{
		Type: syscall.RTN_BLACKHOLE,
		Dst:  &net.IPNet{IP: to.AsSlice(), Mask: net.CIDRMask(to.BitLen(), to.BitLen())},
	}
}

func blackhole(to netip.Addr) error { return netlink.RouteReplace(route(to)) }

func unblackhole(to netip.Addr) error {
	if err := netlink.RouteDel(route(to)); !errors.Is(err, syscall.ESRCH) {
		return err
	}
	return nil
}

// dialled lists the far ends of the TCP connections that were opened from this namespace, including
// those that it has closed during the last minute.
func dialled() (string, error) {
	view, err := helper.Look(false)
	var all []string
	for _, to := range view.Dialled {
		all = append(all, to.String())
	}
	return strings.Join(all, " "), err
}

func readFileOfFirst(path string) ([]byte, error) { return helper.ReadFile(path) }
