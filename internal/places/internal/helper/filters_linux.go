package helper

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// The modes of a reverse path filter. An interface gets the higher of its own mode and the mode for all interfaces.
const (
	strictFilter = 1
	looseFilter  = 2
)

// savedPathFilters has the earlier modes of the reverse path filters that were changed, by interface.
type savedPathFilters map[int]int

// loosenFilter lets an interface accept packets from an address whose route goes into the detour. A strict
// filter would drop them, and so turn every fault of a link into a cut of the opposite direction.
func (f savedPathFilters) loosenFilter(link *net.Interface) error {
	own := filterMode(link.Name)
	if max(own, filterMode("all")) != strictFilter {
		return nil
	}
	if err := setFilter(link.Index, looseFilter); err != nil {
		return fmt.Errorf("changing rp_filter of %s: %w", link.Name, err)
	}
	f[link.Index] = own
	return nil
}

func (f savedPathFilters) restoreFilters() (err error) {
	for index, mode := range f {
		err = errors.Join(err, setFilter(index, mode))
	}
	return err
}

func filterMode(name string) int {
	text, _ := os.ReadFile(filepath.Join("/proc/sys/net/ipv4/conf", name, "rp_filter"))
	mode, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return mode
}

// setFilter uses netlink, since a container may not write under /proc/sys.
func setFilter(index, mode int) error {
	const rpFilter = 8 // IPV4_DEVCONF_RP_FILTER in linux/ip.h
	link := nl.NewIfInfomsg(unix.AF_UNSPEC)
	link.Index = int32(index)
	families := nl.NewRtAttr(unix.IFLA_AF_SPEC, nil)
	families.AddRtAttr(unix.AF_INET, nil).AddRtAttr(unix.IFLA_INET_CONF, nil).AddRtAttr(rpFilter, nl.Uint32Attr(uint32(mode)))
	request := nl.NewNetlinkRequest(unix.RTM_SETLINK, unix.NLM_F_ACK)
	request.AddData(link)
	request.AddData(families)
	_, err := request.Execute(unix.NETLINK_ROUTE, 0)
	return err
}
