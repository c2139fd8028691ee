package net

import (
	"net/netip"
	"runtime"
)

// seededIsName reports whether the kernel resolves a host, which may also be an address.
func seededIsName(host string) bool {
	_, err := netip.ParseAddr(host)
	return runtime.SeededHasKernel() && host != "" && err != nil
}

func seededLookup(host string) ([]IPAddr, error) {
	ip, found := runtime.SeededHooks.Lookup(host)
	if !found {
		return nil, newDNSError(errNoSuchHost, host, "")
	}
	return []IPAddr{{IP: IP(ip[:]).To16()}}, nil
}

func seededLookupHost(host string) ([]string, error) {
	found, err := seededLookup(host)
	if err != nil {
		return nil, err
	}
	return []string{found[0].String()}, nil
}

func seededInterfaces() []Interface {
	return []Interface{
		{Index: 1, MTU: 65536, Name: "lo", Flags: FlagUp | FlagRunning | FlagLoopback},
		{Index: 2, MTU: 1500, Name: "eth0", Flags: FlagUp | FlagRunning},
	}
}

// seededAddresses returns those of an interface, or with nil of all.
func seededAddresses(of *Interface) (all []Addr) {
	own, _ := runtime.SeededHooks.Lookup("")
	for i, ip := range []IP{IPv4(127, 0, 0, 1), IP(own[:]).To16()} {
		if of == nil || of.Index == i+1 {
			all = append(all, &IPNet{IP: ip, Mask: ip.DefaultMask()})
		}
	}
	return all
}
