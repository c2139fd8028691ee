package kubernetes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
)

// serviceRoute is a Service, and the pods to which it leads. Pods have the names of their nodes, if they are nodes.
type serviceRoute struct {
	service
	addresses []netip.Addr
	// now are the pods that it selected at the beginning, and ever are the pods that it may select. A Service for
	// role=primary has one of the first kind, and all replicas of the second.
	now, ever []string
	// chosen is true if all that it selected are nodes.
	chosen bool
}

// listRoutes lists the Services of the namespace.
func (p *Pods) listRoutes(ctx context.Context) (all []serviceRoute, err error) {
	services, err := getResource[list[service]](ctx, p.kubectl, "services")
	for _, s := range services.Items {
		all = append(all, p.routeOf(s))
	}
	return all, err
}

// apiServerAddresses returns the addresses at which pods reach the API server.
func (p *Pods) apiServerAddresses(ctx context.Context) ([]netip.Addr, error) {
	inDefault := p.kubectl
	inDefault.namespace = "default"
	s, err := getResource[service](ctx, inDefault, "services/kubernetes")
	return s.addresses(), err
}

func (p *Pods) routeOf(s service) serviceRoute {
	r := serviceRoute{service: s, addresses: s.addresses(), chosen: true}
	pods := p.allPods()
	var controllers []owner
	for _, one := range pods {
		// The load balancer of k3s has the addresses of the machines.
		r.addresses = slices.DeleteFunc(r.addresses, func(a netip.Addr) bool { return a == one.Status.HostIP })
		if !one.isRunning() || !s.selectsPod(one) {
			continue
		}
		r.now = append(r.now, p.nameOf(one))
		r.chosen = r.chosen && slices.Contains(p.names, p.nameOf(one))
		if one.controller().Controller && !s.isBoundTo(one) {
			controllers = append(controllers, one.controller())
		}
	}
	for _, one := range pods {
		if name := p.nameOf(one); slices.Contains(r.now, name) || slices.Contains(controllers, one.controller()) {
			r.ever = append(r.ever, name)
		}
	}
	slices.Sort(r.now)
	return r
}

// isBoundTo reports whether a Service selects a pod by its name or its number, which never change.
func (s service) isBoundTo(p pod) bool {
	return s.Spec.Selector["apps.kubernetes.io/pod-index"] != "" || slices.Contains(slices.Collect(maps.Values(s.Spec.Selector)), p.Metadata.Name)
}

// nameOf returns the name of a pod's node, or else its own.
func (p *Pods) nameOf(one pod) string {
	return cmp.Or(xslices.Find(p.names, func(node string) bool { return p.latestPod(node).Metadata.UID == one.Metadata.UID }), one.Metadata.Name)
}

func (s service) selectsPod(p pod) bool {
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

// unnamedPartners has a sentence for each pod of the namespace that a node has connected to, and that the
// user has not named. It may be part of the cluster, as the etcd of Patroni is. outside lists the other
// addresses that nodes have connected to, such as addresses of the API server and of other namespaces.
func (p *Pods) unnamedPartners(c fleet.Cluster, routes []serviceRoute) (sentences, outside []string) {
	behind := map[netip.Addr][]string{}
	for _, one := range p.allPods() {
		if !one.isRunning() || one.Spec.HostNetwork {
			continue
		}
		for _, address := range one.addresses() {
			behind[address] = []string{p.nameOf(one)}
		}
	}
	for _, r := range routes {
		for _, address := range r.addresses {
			behind[address] = r.now
		}
	}
	known := c.Members()
	for _, node := range c.Nodes {
		for _, to := range c.Dialled[node] {
			if behind[to] == nil && !to.IsLoopback() && !slices.Contains(outside, to.String()) {
				outside = append(outside, to.String())
			}
			if other := xslices.Find(behind[to], func(name string) bool { return !slices.Contains(known, name) }); other != "" {
				known = append(known, behind[to]...)
				sentences = append(sentences, fmt.Sprintf("%s is connected to the pod %s, which cannot be cut off; name that one too, with --pods", node, other))
			}
		}
	}
	return sentences, outside
}
