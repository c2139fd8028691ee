package helper

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// On a host, the routes into the detour are in a routing table of their own. Rules send only the packets of the
// cluster's ports there, so the kernel carries all other traffic as before. A rule that outlives a killed helper
// does no harm, since the table is then empty.

const (
	detourTable = 0x57a1e
	// rulePriority comes right after the rule for the host's own addresses.
	rulePriority = 1
)

// carries reports whether a connection with a peer is one of the cluster.
func (p Peer) carries(near, far netip.AddrPort) bool {
	if !slices.Contains(p.Addresses, far.Addr()) {
		return false
	}
	hasPorts := len(p.OwnPorts)+len(p.Ports) > 0
	return !hasPorts || slices.Contains(p.OwnPorts, int(near.Port())) || slices.Contains(p.Ports, int(far.Port()))
}

// addPortRules replaces our rules by those for some peers. The table must still be empty.
func addPortRules(peers map[string]Peer) error {
	if err := removePortRules(); err != nil {
		return err
	}
	for _, peer := range peers {
		for _, rule := range rulesFor(peer) {
			// A host without IPv6 cannot reach such an address anyway.
			if err := netlink.RuleAdd(rule); err != nil && !errors.Is(err, unix.EAFNOSUPPORT) {
				return fmt.Errorf("adding a routing rule for %v: %w", rule.Dst, err)
			}
		}
	}
	added, err := listPortRules()
	// An older kernel ignores the ports of a rule, which would then catch all traffic.
	if slices.ContainsFunc(added, func(r netlink.Rule) bool { return r.Sport == nil && r.Dport == nil }) {
		return errors.Join(errors.New("faults of the network need Linux 4.17 or newer, which can route by port"), removePortRules())
	}
	return err
}

func rulesFor(peer Peer) (rules []*netlink.Rule) {
	for _, address := range peer.Addresses {
		addRule := func() *netlink.Rule {
			rule := netlink.NewRule()
			rule.Table = detourTable
			rule.Priority = rulePriority
			rule.IifName = "lo" // which stands for packets of this host, as opposed to forwarded ones
			rule.Dst = prefixOf(address)
			rules = append(rules, rule)
			return rule
		}
		for _, port := range peer.OwnPorts {
			addRule().Sport = netlink.NewRulePortRange(uint16(port), uint16(port))
		}
		for _, port := range peer.Ports {
			addRule().Dport = netlink.NewRulePortRange(uint16(port), uint16(port))
		}
	}
	return rules
}

func prefixOf(address netip.Addr) *net.IPNet {
	return &net.IPNet{IP: address.AsSlice(), Mask: net.CIDRMask(address.BitLen(), address.BitLen())}
}

func listPortRules() ([]netlink.Rule, error) {
	return netlink.RuleListFiltered(netlink.FAMILY_ALL, &netlink.Rule{Table: detourTable}, netlink.RT_FILTER_TABLE)
}

func removePortRules() error {
	rules, err := listPortRules()
	for _, rule := range rules {
		err = errors.Join(err, netlink.RuleDel(&rule))
	}
	return err
}
