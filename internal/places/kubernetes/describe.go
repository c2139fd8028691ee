package kubernetes

import (
	"cmp"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
)

func (p pod) addresses() (all []netip.Addr) {
	for _, a := range p.Status.PodIPs {
		all = append(all, a.IP)
	}
	return all
}

// describeHost returns what a fleet has to know about the pod of a node. The address of a Service that
// always leads to this pod is one of its own.
func describeHost(node string, p pod, server container, routes []serviceRoute) fleet.Host {
	hostname := cmp.Or(p.Spec.Hostname, p.Metadata.Name)
	h := fleet.Host{
		Name: node, Aliases: []string{node, hostname}, Addresses: p.addresses(), Gateways: []netip.Addr{p.Status.HostIP},
		Published: map[int]string{}, Software: server.Image, Started: time.Now(), Group: new(fleet.Host),
	}
	if running := p.statusOf(server.Name).State.Running; running != nil {
		h.Started = running.StartedAt
	}
	publish := func(inside, outside int) {
		if outside != 0 {
			h.Published[inside] = netip.AddrPortFrom(p.Status.HostIP, uint16(outside)).String()
		}
	}
	if p.Spec.Subdomain != "" {
		addName(&h, hostname+"."+p.Spec.Subdomain, p.Metadata.Namespace)
	}
	for _, address := range p.addresses() {
		h.Stems = append(h.Stems, strings.NewReplacer(".", "-", ":", "-").Replace(address.String()))
	}
	for _, port := range server.Ports {
		h.Declared = append(h.Declared, port.ContainerPort)
		publish(port.ContainerPort, port.HostPort)
	}
	for _, r := range routes {
		switch {
		case !slices.Contains(r.ever, node):
			continue
		case len(r.ever) > 1:
			h.Balanced = append(h.Balanced, r.addresses...)
		default:
			h.Addresses = append(h.Addresses, r.addresses...)
		}
		switch {
		case !slices.Contains(r.now, node):
			continue
		case len(r.now) == 1:
			r.addNames(&h)
		case r.chosen:
			r.addNames(h.Group)
		}
		for _, port := range r.Spec.Ports {
			if inside := server.resolvePort(port.TargetPort); len(r.now) == 1 || h.Published[inside] == "" {
				publish(inside, port.NodePort)
			}
		}
	}
	return h
}

// addName adds the forms that a name has in the cluster's DNS.
func addName(to *fleet.Host, name, namespace string) {
	to.Aliases = append(to.Aliases, name, name+"."+namespace)
	to.Stems = append(to.Stems, name+"."+namespace+".svc")
}

func (r serviceRoute) addNames(to *fleet.Host) {
	addName(to, r.Metadata.Name, r.Metadata.Namespace)
	for _, address := range r.addresses {
		to.Aliases = append(to.Aliases, address.String())
	}
	for _, balancer := range r.Status.LoadBalancer.Ingress {
		to.Aliases = append(to.Aliases, balancer.Hostname)
	}
}

// resolvePort returns the port that a Service gives by its number or by its name.
func (c container) resolvePort(target json.RawMessage) (number int) {
	var name string
	if json.Unmarshal(target, &name) == nil {
		return xslices.Find(c.Ports, func(p containerPort) bool { return p.Name == name }).ContainerPort
	}
	_ = json.Unmarshal(target, &number) // the API server has checked it
	return number
}
