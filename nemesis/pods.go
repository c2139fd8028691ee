package nemesis

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the action delete-pod, for clusters in Kubernetes. An action is combined with a
// target to make a fault, such as delete-pod-leader. One use of a fault is a Disruption, whose
// Begin breaks the chosen nodes, and whose End heals them.
//
// The file also adapts the other actions that stop a node, since Kubernetes decides when and how
// such a node comes back.

// DeletePod is the name of the action that deletes a node's pod. The server gets the pod's usual
// grace period to shut down.
const DeletePod = "delete-pod"

// podActions returns the action delete-pod. It stops its nodes, so a leader loses its role. It is
// used only on request, which means that the user has to name it.
func podActions() []action {
	return Processes.assignTo(action{
		name: DeletePod, alias: "delete", traits: histories.Restarts,
		onRequest: true, available: podsNeeded, deposes: true, stopsNodes: true, disrupt: deletePod,
	})
}

// podsNeeded returns an error unless the cluster runs in Kubernetes.
func podsNeeded(s systems.Shape) error {
	if !s.Pods {
		return errors.New("it needs pods of Kubernetes, which --pods names")
	}
	return nil
}

// deletePod returns the disruption that deletes the pods of the chosen nodes. Its End waits until
// the pods that replace them serve.
func deletePod(c systems.Cluster, args actionArgs) Disruption {
	d := stopAndRestart(c, args, "deleted, to be replaced by Kubernetes", func(ctx context.Context) error {
		return forEachNode(args.nodes, func(node string) error { return changeNode(ctx, c.Abilities().Delete, node) })
	})
	return d.adjustForKubernetes(c, func(comeback systems.Comeback) bool { return comeback.DeleteWipes })
}

// adjustForKubernetes adapts a disruption that stops its targets, if they are pods. Otherwise it
// returns d unchanged. It makes two changes:
//
//   - Healing may take longer, by the time that Kubernetes may wait before it restarts a pod.
//   - If a pod comes back without its data, the history records the fault as one that wipes disks.
//
// A pod may keep its data when its process is killed, and lose it when it is deleted. So the caller
// passes losesData, which picks the field of systems.Comeback that applies to its action.
func (d Disruption) adjustForKubernetes(c systems.Cluster, losesData func(systems.Comeback) bool) Disruption {
	comebackOf := c.Abilities().Comeback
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
