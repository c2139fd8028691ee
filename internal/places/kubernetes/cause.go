package kubernetes

import (
	"slices"
	"time"
)

// exitCause says why a server has ended that no fault has killed.
type exitCause int

const (
	crashed  exitCause = iota
	shutdown           // with its pod
	badShutdown
	machineRestart
	failedProbe
	refusal // to start: see maxStartRefusals
	staleName
)

// exitCircumstances has what is known about an unexpected end of a server, besides its exit status.
type exitCircumstances struct {
	server   container
	created  time.Time // its pod
	killings []event   // of its pod
	// deleted says that its pod is being deleted, disturbed that a fault is or was just in force, and mayRefuse
	// that it has yet to serve after a restart.
	deleted, disturbed, mayRefuse bool
}

// outOfMemory is the reason of a container that the kernel has killed.
const outOfMemory = "OOMKilled"

const (
	// cannotBind is the exit code of a ZooKeeper that cannot listen at its own name. It may have served by then.
	cannotBind = 14
	// dnsTimeout is for how long the name of a new pod may lead nowhere, or to the pod before it.
	dnsTimeout = 2 * time.Minute
)

func (c exitCircumstances) causeOf(t *termination) exitCause {
	// A server that gets SIGTERM exits by itself, or by that signal, or later by SIGKILL.
	obeyed := slices.Contains([]int{0, 128 + 15, 128 + 9}, t.ExitCode)
	announced := slices.ContainsFunc(c.killings, func(e event) bool {
		return e.InvolvedObject.FieldPath == "spec.containers{"+c.server.Name+"}" && e.LastTimestamp.After(t.StartedAt)
	})
	switch {
	case c.deleted && obeyed:
		return shutdown
	case c.deleted:
		return badShutdown
	case t.Reason == "Unknown" || t.Reason == "ContainerStatusUnknown":
		return machineRestart
	case t.Reason == outOfMemory:
		return crashed
	case announced:
		return failedProbe
	// After 25 events of a pod, the kubelet drops most.
	case obeyed && c.disturbed && c.server.LivenessProbe != nil:
		return failedProbe
	case c.mayRefuse && t.ExitCode == 1:
		return refusal
	case t.ExitCode == cannotBind && t.StartedAt.Before(c.created.Add(dnsTimeout)):
		return staleName
	}
	return crashed
}
