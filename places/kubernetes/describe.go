package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/places/internal/fleet"
)

// route is a Service, and the pods to which it led at the beginning.
type route struct {
	service
	pods []string // the names of nodes, and of other pods
}

// routes lists the Services of the namespace.
func (p *Pods) routes(ctx context.Context) ([]route, error) {
	services, err := get[list[service]](ctx, p.kubectl, "services")
	var all []route
	for _, s := range services.Items {
		r := route{service: s}
		for _, one := range p.all() {
			if one.runs() && s.selects(one) {
				r.pods = append(r.pods, p.nameOf(one))
			}
		}
		slices.Sort(r.pods)
		all = append(all, r)
	}
	return all, err
}

// nameOf returns the name of a pod's node, or else its own.
func (p *Pods) nameOf(one pod) string {
	return cmp.Or(first(p.names, func(node string) bool { return p.latest(node).Metadata.UID == one.Metadata.UID }), one.Metadata.Name)
}

func (s service) selects(p pod) bool {
	for key, wanted := range s.Spec.Selector {
		if value, has := p.Metadata.Labels[key]; !has || value != wanted {
			return false
		}
	}
	return len(s.Spec.Selector) > 0
}

// addresses returns none for a headless Service.
func (s service) addresses() (all []netip.Addr) {
	texts := slices.Concat(s.Spec.ClusterIPs, s.Spec.ExternalIPs)
	for _, balancer := range s.Status.LoadBalancer.Ingress {
		texts = append(texts, balancer.IP)
	}
	for _, text := range texts {
		if address, err := netip.ParseAddr(text); err == nil {
			all = append(all, address)
		}
	}
	return all
}

func (p pod) addresses() (all []netip.Addr) {
	for _, a := range p.Status.PodIPs {
		all = append(all, a.IP)
	}
	return all
}

// describe returns what a fleet has to know about the pod of a node. The address of a Service that
// leads only to this pod is one of its own.
func describe(node string, p pod, server container, routes []route) fleet.Host {
	hostname := cmp.Or(p.Spec.Hostname, p.Metadata.Name)
	h := fleet.Host{
		Name: node, Aliases: []string{hostname}, Addresses: p.addresses(), Gateways: []netip.Addr{p.Status.HostIP},
		Published: map[int]string{}, Software: server.Image, Started: time.Now(),
	}
	if running := p.statusOf(server.Name).State.Running; running != nil {
		h.Started = running.StartedAt
	}
	addName := func(name string) {
		h.Aliases = append(h.Aliases, name, name+"."+p.Metadata.Namespace)
		h.Stems = append(h.Stems, name+"."+p.Metadata.Namespace+".svc")
	}
	publish := func(inside, outside int) {
		if outside != 0 {
			h.Published[inside] = netip.AddrPortFrom(p.Status.HostIP, uint16(outside)).String()
		}
	}
	if p.Spec.Subdomain != "" {
		addName(hostname + "." + p.Spec.Subdomain)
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
		case !slices.Contains(r.pods, node):
			continue
		case len(r.pods) > 1:
			h.Balanced = append(h.Balanced, r.addresses()...)
		default:
			h.Addresses = append(h.Addresses, r.addresses()...)
			addName(r.Metadata.Name)
			for _, balancer := range r.Status.LoadBalancer.Ingress {
				h.Aliases = append(h.Aliases, balancer.Hostname)
			}
		}
		for _, port := range r.Spec.Ports {
			if inside := server.port(port.TargetPort); len(r.pods) == 1 || h.Published[inside] == "" {
				publish(inside, port.NodePort)
			}
		}
	}
	return h
}

// port returns the port that a Service gives by its number or by its name.
func (c container) port(target json.RawMessage) (number int) {
	var name string
	if json.Unmarshal(target, &name) == nil {
		return first(c.Ports, func(p containerPort) bool { return p.Name == name }).ContainerPort
	}
	_ = json.Unmarshal(target, &number) // the API server has checked it
	return number
}

// unnamedPartners has a sentence for each pod of the namespace that a node has connected to, and that the
// user has not named. It may be part of the cluster, as the etcd of Patroni is.
func (p *Pods) unnamedPartners(c fleet.Cluster, routes []route) (sentences []string) {
	behind := map[netip.Addr][]string{}
	for _, one := range p.all() {
		if !one.runs() || one.Spec.HostNetwork {
			continue
		}
		for _, address := range one.addresses() {
			behind[address] = []string{p.nameOf(one)}
		}
	}
	for _, r := range routes {
		for _, address := range r.addresses() {
			behind[address] = r.pods
		}
	}
	known := c.Members()
	for _, node := range c.Nodes {
		for _, to := range c.Dialled[node] {
			if other := first(behind[to], func(name string) bool { return !slices.Contains(known, name) }); other != "" {
				known = append(known, behind[to]...)
				sentences = append(sentences, fmt.Sprintf("%s is connected to the pod %s, which cannot be cut off; name that one too, with --pods", node, other))
			}
		}
	}
	return sentences
}
