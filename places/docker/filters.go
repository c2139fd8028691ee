package docker

import (
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client/pkg/versions"
)

// unfiltered returns the settings with which an engine turns off the reverse path filters of a
// container. A filter drops packets from addresses to which there is no route, and so would
// also cut the opposite direction of a link. Containers inherit the filters of their
// machine, and may not write under /proc/sys themselves.
//
// The kernel uses the higher of the values for all interfaces and for the one. An interface
// that already has an address ignores a new default, so it has to be named.
func unfiltered(apiVersion string) (sysctls map[string]string, endpoint *network.EndpointSettings) {
	sysctls = map[string]string{"net.ipv4.conf.all.rp_filter": "0", "net.ipv4.conf.default.rp_filter": "0"}
	endpoint = new(network.EndpointSettings)
	if versions.LessThan(apiVersion, "1.46") {
		sysctls["net.ipv4.conf.eth0.rp_filter"] = "0"
	} else { // from 1.48 on, engines refuse the name of an interface among the container's settings
		endpoint.DriverOpts = map[string]string{"com.docker.network.endpoint.sysctls": "net.ipv4.conf.IFNAME.rp_filter=0"}
	}
	return sysctls, endpoint
}
