package own

import (
	"cmp"
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/kubernetes"
	"github.com/stalemate-io/stalemate/internal/places/ssh"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// adoptedHosts is containers or pods of the user, as a place gives them to Adoption.Connect.
type adoptedHosts interface {
	systems.Hosts
	systems.Site
}

// AdoptionIn says how the containers or pods that the file names are used. The cluster keeps its files in
// dir. Since the file names its nodes, nothing has to be asked to find them.
func (s *System) AdoptionIn(dir string) systems.Adoption {
	contenders := s.newContenders(dir)
	connect := func(ctx context.Context, hosts systems.Adopted) (systems.Running, error) {
		site, ok := hosts.(adoptedHosts)
		if !ok {
			return nil, errors.New("the hosts are no systems.Site")
		}
		can := site.HostAbilities()
		c := &cluster{file: &s.file, Group: new(places.Group), adopted: site, created: can.Created, contenders: contenders}
		return c.begin(ctx, dir, func() (err error) {
			if can.Proxy != nil {
				c.proxy, err = can.Proxy()
			}
			return cmp.Or(err, c.connectStore(ctx))
		})
	}
	return systems.Adoption{Port: portNumber(s.ports[0]), Connect: connect, Instances: contenders.forPlace(&s.file)}
}

// findHostsAndConnect lets Start work outside an experiment, where no place brings the hosts.
func (s *System) findHostsAndConnect(ctx context.Context, dir string, needs systems.Needs) (systems.Running, error) {
	adoption := s.AdoptionIn(dir)
	if s.pods != nil {
		if s.foundPods == nil {
			return nil, errors.New("the pods were not looked for: see UsePods")
		}
		pods, err := s.foundPods.Adopt(ctx, kubernetes.Run{Hide: needs.Hide}, adoption, dir)
		if err != nil {
			return nil, err
		}
		return adoption.Connect(ctx, pods)
	}
	if s.ssh != nil {
		hosts, err := ssh.Connect(ctx, ssh.Choice{Destinations: s.ssh}, false)
		if err != nil {
			return nil, err
		}
		adopted, err := hosts.Adopt(ctx, ssh.Run{Dir: dir, Hide: needs.Hide, ClosesHosts: true}, adoption)
		if err != nil {
			return nil, err
		}
		return adoption.Connect(ctx, adopted)
	}
	choice, _ := s.Choice()
	choice.Instances = adoption.Instances
	choice.Hide = needs.Hide
	choice.Breaks = needs.Hardware&systems.Dials != 0
	containers, err := docker.Adopt(ctx, choice, dir)
	if err != nil {
		return nil, err
	}
	if why := containers.WhyUnbreakable(); why != "" && choice.Breaks {
		return nil, errors.Join(errors.New("links cannot be cut: "+why), containers.Close())
	}
	return adoption.Connect(ctx, containers)
}

// hostAbilities returns those of the user's containers or pods. Nodes in other places have none.
func (c *cluster) hostAbilities() systems.HostAbilities {
	if c.adopted == nil {
		return systems.HostAbilities{}
	}
	return c.adopted.HostAbilities()
}

// Delete deletes the pod of a node. It is unsupported for a node that is no pod.
func (c *cluster) Delete(ctx context.Context, node string) error {
	if del := c.hostAbilities().Delete; del != nil {
		return del(ctx, node)
	}
	return errors.ErrUnsupported
}

func (c *cluster) Comeback(node string) systems.Comeback {
	if comeback := c.hostAbilities().Comeback; comeback != nil {
		return comeback(node)
	}
	return systems.Comeback{}
}
