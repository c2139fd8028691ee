package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file has the faults that drop or reorder Kafka's metadata updates. An update tells a broker
// what the controller has decided. With ZooKeeper the controller pushes it, and with KRaft the
// broker fetches it. These faults hit only that one request, so that both designs can be tested
// with the same fault.
//
// A network partition would not do. With KRaft, clients reach the controller through the brokers,
// so a controller that is cut off from the brokers has nothing to decide.

// The names of the faults that hit updates.
const (
	DropUpdates    = "drop-updates"
	DropAllUpdates = "drop-all-updates"
	ReorderUpdates = "reorder-updates"
)

// updateFault describes one of these faults.
type updateFault struct {
	name           string
	drops          bool // if false, it holds some updates until it ends
	hitsAllBrokers bool
}

func updateFaults() (faults []Fault) {
	for _, u := range []updateFault{
		{name: DropUpdates, drops: true},
		{name: DropAllUpdates, drops: true, hitsAllBrokers: true},
		{name: ReorderUpdates},
	} {
		f := Fault{name: u.name, available: updatesNeeded, plan: u.plan, action: action{name: u.name, family: Network, onRequest: true}}
		if !u.hitsAllBrokers {
			f.takes = oneNode // a script may name the broker
		}
		faults = append(faults, f)
	}
	return faults
}

var errNoUpdates = errors.New("no controller sends updates to brokers; only Kafka and its models have them")

// updatesNeeded returns an error unless the cluster has updates that can be recognised on the
// network.
func updatesNeeded(s systems.Shape) error {
	switch {
	case s.Updates.By == "": // neither pushed nor fetched
		return errNoUpdates
	case s.Updates.WhyHidden != "": // for example, by TLS
		return errors.New(s.Updates.WhyHidden)
	}
	return leaderNeeded(linksNeeded(2))(s)
}

// plan chooses the brokers, and returns the Disruption whose Begin installs an interceptor on the
// link between each broker and the current controller. If another node becomes controller during
// the fault, its updates are not affected.
func (u updateFault) plan(ctx context.Context, c systems.Cluster, a aim) (Disruption, error) {
	abilities := c.Abilities()
	catch := systems.LinkAbilitiesOf(c.Links()).CatchMessages
	if abilities.Updates == nil || catch == nil {
		return Disruption{}, errNoUpdates
	}
	controller, err := a.leader(ctx)
	if err != nil {
		return Disruption{}, err
	}
	brokers := without(systems.NodesOf(c, systems.Broker), controller)
	if !u.hitsAllBrokers {
		brokers = a.one(brokers) // the one that a script names, or a random one
	}
	if len(brokers) == 0 {
		return Disruption{}, errNoTarget
	}
	method := abilities.Updates().By
	var installed interceptors
	return Disruption{
		Targets: brokers,
		What:    u.describe(method, controller, brokers),
		Begin: func(context.Context) (err error) {
			for _, broker := range brokers {
				l := link{controller, broker}
				if method == systems.ByFetch {
					l = link{broker, controller}
				}
				what := systems.Catch{Pattern: abilities.UpdatePattern(controller, broker), Drop: u.drops}
				err = cmp.Or(err, installed.add(catch(l.from, l.to, what)))
			}
			return err
		},
		NoEffect: func() string { return installed.noEffectReason("no update was seen on the link") },
		End:      installed.release,
	}, nil
}

// describe returns the sentence that the history records for the fault.
func (u updateFault) describe(method systems.UpdateMethod, controller string, brokers []string) string {
	requests := fmt.Sprintf("pushes of %s to %s", controller, english.List(brokers))
	if method == systems.ByFetch {
		requests = fmt.Sprintf("fetches of %s from %s", english.List(brokers), controller)
	}
	if u.drops {
		return "the " + requests + " are lost"
	}
	return "some " + requests + " are held, to arrive after later ones"
}
