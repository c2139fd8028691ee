// Package roster has what systems share when they list their members among containers of the user.
package roster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
)

// Nodes are servers that can be reached, such as the nodes of a systems.Site or of systems.Hosts.
type Nodes interface {
	Nodes() []string
	ClientAddr(node string) string
}

// FormationTimeout is how long nodes that all serve may take to become a cluster, before it is refused.
const FormationTimeout = 9 * time.Second

// Await is systems.Await for at most FormationTimeout.
func Await(ctx context.Context, hosts systems.Hosts, what string, cond func(context.Context) error) error {
	return launch.AwaitFor(ctx, FormationTimeout, hosts, what, cond)
}

// Ask asks the nodes at once, and returns their answers in their order. It fails if one does not
// answer, or if there is none.
func Ask[T any](ctx context.Context, nodes []string, ask func(ctx context.Context, node string) (T, error)) ([]T, error) {
	if len(nodes) == 0 {
		return nil, errors.New("no node serves yet")
	}
	answers := make([]T, len(nodes))
	errs := make([]error, len(nodes))
	var wait sync.WaitGroup
	for i, node := range nodes {
		wait.Go(func() {
			if answers[i], errs[i] = ask(ctx, node); errs[i] != nil {
				errs[i] = fmt.Errorf("%s: %w", node, errs[i])
			}
		})
	}
	wait.Wait()
	return answers, errors.Join(errs...)
}

// Apart returns the refusal of two nodes that belong to different clusters.
func Apart(one, other string) error {
	return &systems.DeniedError{
		Err:    fmt.Errorf("expected one cluster, but %s and %s belong to different ones", one, other),
		Advice: "name the nodes of one with --services, --containers, --pods or --ssh",
	}
}

// Local reports whether an address, with or without a port, means whichever machine uses it.
func Local(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	}
	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return host == "" || host == "localhost" || (err == nil && (ip.IsLoopback() || ip.IsUnspecified()))
}

// Remote returns the addresses that are not Local.
func Remote(addresses []string) []string { return slices.DeleteFunc(slices.Clone(addresses), Local) }

// Locate returns the container of the first address that has one, or "".
func Locate(site systems.Site, addresses []string) string {
	for _, address := range addresses {
		if container := site.Locate(address); container != "" {
			return container
		}
	}
	return ""
}

// Behind takes nodes at which one and the same server answers, and returns the one in which it
// runs. The others are proxies, to which none of the cluster's advertised addresses leads.
func Behind(site systems.Site, nodes, advertised []string) (string, error) {
	if len(nodes) == 1 {
		return nodes[0], nil
	}
	known := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
		return !slices.ContainsFunc(advertised, func(address string) bool { return site.Locate(address) == node })
	})
	if len(known) != 1 {
		return "", &systems.DeniedError{
			Err:    fmt.Errorf("%s answer as the same server, and the cluster does not tell which is a proxy or a copy", strings.Join(nodes, " and ")),
			Advice: "name the nodes with --services, --containers, --pods or --ssh",
		}
	}
	return known[0], nil
}
