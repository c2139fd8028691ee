package net

import (
	"net/netip"
	"runtime"
)

// seededAsksKernel reports whether the kernel resolves a host, which may also be an address. A resolver with a
// server of its own asks that for the names that are no node's.
func (r *Resolver) seededAsksKernel(host string) bool {
	if _, err := netip.ParseAddr(host); err == nil || host == "" || !runtime.SeededHasKernel() {
		return false
	}
	_, found := runtime.SeededHooks.Lookup(host)
	return found || r.seededHasNoServer()
}

func seededLookup(host string) ([]IPAddr, error) {
	ip, found := runtime.SeededHooks.Lookup(host)
	if !found {
		return nil, newDNSError(errNoSuchHost, host, "")
	}
	all := []IPAddr{{IP: IP(ip[:]).To16()}}
	if all[0].IP.IsLoopback() {
		all = append(all, IPAddr{IP: ParseIP("::1")})
	}
	return all, nil
}

func seededLookupHost(host string) (all []string, err error) {
	found, err := seededLookup(host)
	for _, address := range found {
		all = append(all, address.String())
	}
	return all, err
}

func seededLookupAddr(address string) ([]string, error) {
	if name := runtime.SeededHooks.NameOf(address); name != "" {
		return []string{name}, nil
	}
	return nil, newDNSError(errNoSuchHost, address, "")
}

func seededLookupCNAME(host string) (string, error) {
	if _, err := seededLookup(host); err != nil {
		return "", err
	}
	return ensureRooted(host), nil
}

// seededHasNoServer reports whether a resolver would ask the name servers of the real machine.
func (r *Resolver) seededHasNoServer() bool {
	return runtime.SeededHasKernel() && (r == nil || r.Dial == nil)
}

func seededNoRecords(name string) error {
	runtime.SeededNotice(runtime.LookedUpRecords)
	return newDNSError(errNoSuchHost, name, "")
}

func seededInterfaces() []Interface {
	return []Interface{
		{Index: 1, MTU: 65536, Name: "lo", Flags: FlagUp | FlagRunning | FlagLoopback},
		{Index: 2, MTU: 1500, Name: "eth0", Flags: FlagUp | FlagRunning},
	}
}

// seededAddresses returns the addresses of an interface, or of all interfaces if of is nil.
func seededAddresses(of *Interface) (all []Addr) {
	own, _ := runtime.SeededHooks.Lookup("")
	for i, ip := range []IP{IPv4(127, 0, 0, 1), IP(own[:]).To16()} {
		if of == nil || of.Index == i+1 {
			all = append(all, &IPNet{IP: ip, Mask: ip.DefaultMask()})
		}
	}
	if of == nil || of.Flags&FlagLoopback != 0 {
		all = append(all, &IPNet{IP: ParseIP("::1"), Mask: CIDRMask(128, 128)})
	}
	return all
}
