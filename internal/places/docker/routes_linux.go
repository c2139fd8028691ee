package docker

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/vishvananda/netlink"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

// checkFilters returns an error if a reverse path filter is on. It would drop packets from addresses
// to which there is no route, and so also cut the opposite direction of a link.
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

func reapOrphans()               { helper.ReapOrphans() }
func signalNode(stop bool) error { return helper.SetPaused(stop) }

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
