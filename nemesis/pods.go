package nemesis

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

// DeletePod is the action that deletes pods. Their servers get the usual time to shut down.
const DeletePod = "delete-pod"

func podActions() []action {
	return Processes.assignTo(action{
		name: DeletePod, alias: "delete", traits: histories.Restarts,
		onRequest: true, available: podsNeeded, deposes: true, stopsNodes: true, disrupt: deletePod,
	})
}

func podsNeeded(s systems.Shape) error {
	if !s.Pods {
		return errors.New("it needs pods of Kubernetes, which --pods names")
	}
	return nil
}

func deletePod(c systems.Cluster, h actionArgs) Disruption {
	d := Disruption{
		Targets: h.nodes,
		What:    h.describeAs("deleted, to be replaced by Kubernetes"),
		Begin: func(ctx context.Context) error {
			return forEachNode(h.nodes, func(node string) error { return changeNode(ctx, systems.AbilitiesOf(c).Delete, node) })
		},
		End:      func(ctx context.Context) error { return restartNodes(ctx, c, h.nodes) },
		restarts: func() []string { return h.nodes },
	}
	return d.adjustForKubernetes(c, func(comeback systems.Comeback) bool { return comeback.DeleteWipes })
}

// adjustForKubernetes adapts a disruption that ends its targets to the way in which Kubernetes brings them back.
func (d Disruption) adjustForKubernetes(c systems.Cluster, losesData func(systems.Comeback) bool) Disruption {
	comebackOf := systems.AbilitiesOf(c).Comeback
	if comebackOf == nil {
		return d
	}
	for _, node := range d.Targets {
		comeback := comebackOf(node)
		d.Healing = max(d.Healing, comeback.Delay+healTimeout*time.Duration(len(d.Targets)))
		d.wipes = d.wipes || losesData(comeback)
	}
	return d
}
