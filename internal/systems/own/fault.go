package own

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/nemesis"
)

// fault is a fault in the file: a command that breaks a node, and one that heals it.
type fault struct {
	name        string
	begin, heal string
	// beginName and healName are what messages call the two commands.
	beginName, healName string
	on                  []string // the nodes that it may hit; all by default
	atLeader            bool     // it hits the node that leads
	traits              histories.Traits
	timeout             time.Duration
	line                int
}

// commandTime is how long a command of a fault may take by default.
const commandTime = 30 * time.Second

// readFaults reads names of faults and faults with commands. The experiment gets all of
// them by name.
func (f *file) readFaults(n *yaml.Node) error {
	var names []string
	for _, one := range itemsOf(n) {
		one = meant(one)
		var name string
		var err error
		if one.Kind == yaml.MappingNode {
			var own fault
			own, err = f.readFault(one)
			f.faults, name = append(f.faults, own), own.name
		} else {
			err = f.scalar(one, "the name of a fault", &name)
		}
		if err != nil {
			return err
		}
		names = append(names, name)
	}
	f.given = append(f.given, Given{"faults", strings.Join(names, ","), f.line["faults"]})
	return nil
}

func (f *file) readFault(n *yaml.Node) (own fault, err error) {
	own = fault{timeout: commandTime, line: n.Line}
	err = f.entries(n, func(key, value *yaml.Node) (err error) {
		switch key.Value {
		case "name":
			return f.word(value, "the name of a fault", &own.name)
		case "break":
			own.beginName = f.nameCommand(key.Value, key.Line)
			return f.scalar(value, "the command that breaks", &own.begin)
		case "heal":
			own.healName = f.nameCommand(key.Value, key.Line)
			return f.scalar(value, "the command that heals", &own.heal)
		case "on":
			return f.words(value, "the name of a node", &own.on)
		case "traits":
			own.traits, err = f.readTraits(value)
			return err
		case "timeout":
			if own.timeout, err = time.ParseDuration(value.Value); err != nil || own.timeout <= 0 {
				return f.fail(value.Line, "timeout: expected a duration, such as 2m, found %s", found(value))
			}
			return nil
		}
		return f.fail(key.Line, "a fault has no key %s; %s", quoteName(key.Value), suggest.Among(key.Value, []string{"name", "break", "heal", "on", "traits", "timeout"}))
	})
	if err == nil && (own.name == "" || own.begin == "" || own.heal == "") {
		err = f.fail(n.Line, "expected a fault with name, break and heal")
	}
	if err == nil && slices.Contains(nemesis.Names(), own.name) {
		err = f.fail(n.Line, "there is a fault %s already: choose another name", own.name)
	}
	return own, err
}

// readTraits reads what a fault does to its node.
func (f *file) readTraits(n *yaml.Node) (all histories.Traits, err error) {
	var names []string
	if err := f.words(n, "a trait, such as kills", &names); err != nil {
		return 0, err
	}
	for _, name := range names {
		trait := histories.TraitNamed(name)
		if trait == 0 {
			return 0, f.fail(n.Line, "no trait %q; %s", name, suggest.Among(name, histories.AllTraits.Names()))
		}
		all |= trait
	}
	return all, nil
}

// theLeader is the value of on for the node that leads, unless a node has that name.
const theLeader = "leader"

// checkFaults finds the faults that are aimed at the leader, and returns what is wrong with the
// names in the faults.
func (f *file) checkFaults() error {
	for i := range f.faults {
		own := &f.faults[i]
		asked := "${leader}"
		own.atLeader = own.atLeader || strings.Contains(own.begin+own.heal, asked)
		if slices.Equal(own.on, []string{theLeader}) && !slices.Contains(f.names(), theLeader) {
			asked, own.on, own.atLeader = "on: leader", nil, true
		}
		for _, node := range own.on {
			if !slices.Contains(f.names(), node) {
				hint := "expected " + systems.Either(f.names()) + ", or only the word leader"
				if node != theLeader {
					hint = suggest.Or(node, []string{theLeader}, hint)
				}
				return f.fail(own.line, "fault %s: no node %q: %s", own.name, node, hint)
			}
		}
		for _, command := range []string{own.begin, own.heal} {
			if _, err := fill(command, faultValues("")); err != nil {
				return f.fail(own.line, "fault %s: %v", own.name, err)
			}
		}
		if own.atLeader && f.leaderless() {
			return f.fail(own.line, "fault %s: %s needs the setting leader", own.name, asked)
		}
	}
	return nil
}

// faultValues returns the placeholders in the commands of a fault.
func faultValues(node string) map[string]string {
	return map[string]string{"node": node, "leader": node}
}

// OwnFaults returns the faults for which the file has commands. It is never nil, even if
// the file has none, so that asking for other faults returns an error that says what
// cannot be broken.
func (s *System) OwnFaults() []nemesis.Fault {
	all := []nemesis.Fault{}
	for _, own := range s.faults {
		if own.atLeader {
			all = append(all, nemesis.NewAtLeader(own.name, own.at).WithTraits(own.traits))
		} else {
			all = append(all, nemesis.New(own.name, func(systems.Shape) error { return nil }, own.plan).WithTraits(own.traits))
		}
	}
	return all
}

// plan chooses one of the nodes that the fault may hit.
func (own fault) plan(_ context.Context, c systems.Cluster, rng *rand.Rand) (nemesis.Disruption, error) {
	may := own.on
	if len(may) == 0 {
		may = c.Nodes()
	}
	return own.at(c, may[rng.IntN(len(may))])
}

// at returns what the fault does to a node.
func (own fault) at(c systems.Cluster, node string) (d nemesis.Disruption, err error) {
	if len(own.on) > 0 && !slices.Contains(own.on, node) {
		return d, fmt.Errorf("the leader is %s, and the fault may only target %s", node, systems.Either(own.on))
	}
	d = nemesis.Disruption{
		Targets: []string{node}, What: own.name + " hits " + node, Commands: []string{own.beginName, own.healName},
		Healing: healTries*own.timeout + time.Minute,
	}
	d.Begin = func(ctx context.Context) error { return c.(*cluster).wound(ctx, own, node) }
	d.End = func(context.Context) error {
		if err := c.(*cluster).healNow(); err != nil {
			return errors.Join(nemesis.ErrLeftBroken, err)
		}
		return nil
	}
	return d, nil
}
