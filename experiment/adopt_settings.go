package experiment

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/places/docker"
	"github.com/stalemate-io/stalemate/systems"
)

// The settings that name containers of the user.
const (
	composeSetting    = "compose"
	containersSetting = "containers"
)

// Adopts reports whether the nodes are containers that the user names with Compose or Containers.
func (x *Experiment) Adopts() bool { return x.Compose != "" || x.Containers != "" }

func (x *Experiment) adoptionSettings() []systems.Setting {
	if _, ok := x.System.(systems.Adopting); !ok {
		return nil
	}
	all := []systems.Setting{
		{Name: composeSetting, Usual: true, To: &x.Compose, Usage: "test the cluster of a Compose `file`; it is started if it does not run"},
		{Name: containersSetting, Usual: true, To: &x.Containers, Usage: "test the cluster in running containers, whose `names` are separated by commas"},
		{Name: "services", To: &x.Services, Beside: composeSetting, Usage: "`names` of the services that are the nodes (default: those that answer)"},
	}
	for i := range all {
		all[i].Group, all[i].Places = systems.GroupCluster, []systems.Place{systems.Connected}
	}
	return all
}

// adopt makes a plan use the containers that it names, if it does.
func (p *plan) adopt() error {
	if !p.Adopts() {
		return nil
	}
	s, ok := p.System.(systems.Adopting)
	switch {
	case !ok:
		return fmt.Errorf("%s cannot run in containers that it did not start", p.System.Describe().Name)
	case p.Compose != "" && p.Containers != "":
		return errors.New("--compose and --containers cannot be used together; --services chooses among the services of a Compose file")
	case slices.Contains(listed(p.Containers), "") || slices.Contains(listed(p.Services), ""):
		return errors.New("--containers and --services: expected names that are separated by single commas")
	}
	p.Place = systems.Connected
	p.System = &adopting{System: p.System, Adopting: s, found: p.found, choice: docker.Choice{
		Compose: p.Compose, Services: listed(p.Services), Containers: listed(p.Containers), Port: p.clientPort,
	}.Of(s.Adoption())}
	return nil
}

// listed splits names that are separated by commas.
func listed(names string) []string {
	if names == "" {
		return nil
	}
	return strings.Split(strings.ReplaceAll(names, " ", ""), ",")
}

// Check checks the system's settings with an address that stands for those of the containers.
func (a *adopting) Check(p systems.Place) error {
	for _, s := range a.Settings() {
		if s.Name != "addr" {
			continue
		}
		if s.String() != "" {
			return errors.New("--addr cannot be used with --compose or --containers, which find the addresses")
		}
		if err := errors.Join(s.Set("container:1"), a.System.Check(p), s.Set("")); err != nil {
			return err
		}
	}
	if a.choice.Compose == "" {
		return nil
	}
	_, err := os.Stat(a.choice.Compose)
	return err
}
