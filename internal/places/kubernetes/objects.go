package kubernetes

import (
	"cmp"
	"encoding/json"
	"net/netip"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// These types have the fields of Kubernetes' objects that this package reads. They have the same names as in the API.

type list[T any] struct {
	Metadata metadata
	Items    []T
}

type metadata struct {
	Name, Namespace, UID, ResourceVersion string
	Labels, Annotations                   map[string]string
	OwnerReferences                       []owner
	CreationTimestamp, DeletionTimestamp  time.Time
}

type owner struct {
	Kind, UID  string
	Controller bool
}

// The kinds of controllers.
const (
	statefulSet   = "StatefulSet"
	strimziPodSet = "StrimziPodSet"
)

// renamesReplacement reports whether a controller gives another name to the pod with which it replaces one.
func (o owner) renamesReplacement() bool { return o.Kind == "ReplicaSet" || o.Kind == "DaemonSet" }

type pod struct {
	Metadata metadata
	Spec     struct {
		Containers                                   []container
		Volumes                                      []volume
		Hostname, Subdomain, NodeName, RestartPolicy string
		SecurityContext                              security
		HostNetwork                                  bool
		TerminationGracePeriodSeconds                int
	}
	Status struct {
		Phase, Reason                                 string
		HostIP                                        netip.Addr
		PodIPs                                        []struct{ IP netip.Addr }
		ContainerStatuses, EphemeralContainerStatuses []containerStatus
	}
	gone bool // it was deleted, and this is the last that was seen of it
}

type container struct {
	Name, Image                 string
	Ports                       []containerPort
	VolumeMounts                []mount
	VolumeDevices               []mount
	LivenessProbe, StartupProbe json.RawMessage
	Lifecycle                   struct{ PreStop json.RawMessage }
	SecurityContext             security
	Env                         []struct{ Name, Value string }
	Command, Args               []string
	Resources                   struct {
		Limits struct{ Memory, CPU quantity }
	}
}

type containerPort struct {
	Name                    string
	ContainerPort, HostPort int
}

type mount struct {
	Name, MountPath string
	ReadOnly        bool
}

// volume names only the kinds that do not outlast their pod.
type volume struct {
	Name string
	// These two outlast a restart of a container.
	EmptyDir, Ephemeral json.RawMessage
	// These cannot be written to.
	ConfigMap, Secret, Projected, DownwardAPI, Image json.RawMessage
}

// containerStatus is the status of a container. Each start gives it another ContainerID.
type containerStatus struct {
	Name, ContainerID string
	RestartCount      int
	State, LastState  containerState
}

type containerState struct {
	Waiting    *struct{ Reason, Message string }
	Running    *struct{ StartedAt time.Time }
	Terminated *termination
}

type termination struct {
	ContainerID, Reason, Message string
	ExitCode                     int
	StartedAt                    time.Time
}

type service struct {
	Metadata metadata
	Spec     struct {
		Selector                map[string]string
		ClusterIPs, ExternalIPs []string
		Ports                   []struct {
			Port, NodePort int
			TargetPort     json.RawMessage // a number or a name
		}
	}
	Status struct {
		LoadBalancer struct {
			Ingress []struct{ IP, Hostname string }
		}
	}
}

type event struct {
	InvolvedObject struct{ FieldPath string }
	LastTimestamp  time.Time
}

// controller returns what replaces the pod after its deletion. It is zero if nothing does.
func (p pod) controller() owner {
	return xslices.Find(p.Metadata.OwnerReferences, func(o owner) bool { return o.Controller })
}

// isDeleted also reports a pod that its machine has evicted, which is deleted later.
func (p pod) isDeleted() bool {
	return p.gone || !p.Metadata.DeletionTimestamp.IsZero() || (p.Status.Phase == "Failed" && p.Status.Reason != "")
}

func (p pod) isRunning() bool { return p.Status.Phase == "Running" && !p.isDeleted() }

// statusOf returns the status of a container, which is zero if it has none yet.
func (p pod) statusOf(container string) containerStatus {
	return xslices.Find(slices.Concat(p.Status.ContainerStatuses, p.Status.EphemeralContainerStatuses), func(s containerStatus) bool { return s.Name == container })
}

// defaultContainer is the annotation that tells kubectl which container of a pod is meant.
const defaultContainer = "kubectl.kubernetes.io/default-container"

// serverContainer returns the container that declares the port for clients, or else the one that kubectl would choose.
// It has the pod's user unless it names its own.
func (p pod) serverContainer(port int) container {
	c := p.containerAt(port)
	own := &c.SecurityContext
	own.RunAsUser = cmp.Or(own.RunAsUser, p.Spec.SecurityContext.RunAsUser)
	own.RunAsNonRoot = cmp.Or(own.RunAsNonRoot, p.Spec.SecurityContext.RunAsNonRoot)
	return c
}

func (p pod) containerAt(port int) container {
	for _, c := range p.Spec.Containers {
		if slices.ContainsFunc(c.Ports, func(declared containerPort) bool { return declared.ContainerPort == port }) {
			return c
		}
	}
	i := slices.IndexFunc(p.Spec.Containers, func(c container) bool { return c.Name == p.Metadata.Annotations[defaultContainer] })
	return p.Spec.Containers[max(0, i)]
}

// isProbed reports whether Kubernetes restarts the container when it does not answer.
func (c container) isProbed() bool { return c.LivenessProbe != nil || c.StartupProbe != nil }
