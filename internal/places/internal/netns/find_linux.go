package netns

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
)

// Find returns why processes on this machine cannot have namespaces, with the remedy, or nil.
func Find() error {
	d, wire, err := NewDialer(netip.MustParsePrefix("10.0.0.1/24"))
	if err != nil {
		return fmt.Errorf("this user cannot create network namespaces (%w). %s", err, adviceToAllowNamespaces(readSysctl))
	}
	d.Close()
	return wire.Close()
}

// bans are the kernel's settings that keep users from having namespaces.
var bans = []struct{ name, forbids, allows, who string }{
	{"kernel.apparmor_restrict_unprivileged_userns", "1", "0", "AppArmor"},
	{"kernel.unprivileged_userns_clone", "0", "1", "The kernel"},
	{"user.max_user_namespaces", "0", "15000", "The kernel"},
	{"user.max_net_namespaces", "0", "15000", "The kernel"},
}

// adviceToAllowNamespaces says how to allow namespaces, given the kernel's settings.
func adviceToAllowNamespaces(setting func(name string) string) string {
	for _, b := range bans {
		if setting(b.name) == b.forbids {
			return fmt.Sprintf("%s forbids them; allow them with: sudo sysctl -w %s=%s", b.who, b.name, b.allows)
		}
	}
	return "They need the kernel module veth. In a Docker container they also need --security-opt seccomp=unconfined --security-opt apparmor=unconfined"
}

func readSysctl(name string) string {
	value, _ := os.ReadFile("/proc/sys/" + strings.ReplaceAll(name, ".", "/"))
	return strings.TrimSpace(string(value))
}
