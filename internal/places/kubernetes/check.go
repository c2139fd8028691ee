package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"

	"github.com/distribution/reference"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/places/internal/program"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Needs says what a run may do to pods.
type Needs struct {
	// Port is the usual port for clients, which shows the container of the server.
	Port int
	// Breaks says that it has faults of links.
	Breaks, Pauses, Kills, Deletes, ReadsFiles bool
	// Instances, if not nil, names the pods of an application, which have no data of their own to lose.
	Instances *systems.Instances
}

// HasFaults reports whether anything is broken.
func (n Needs) HasFaults() bool { return n.Breaks || n.Pauses || n.Kills || n.Deletes }

// needsProcessHelper reports whether pods need a process helper. Files only show who leads, so a run without
// faults does without them, and without capabilities.
func (n Needs) needsProcessHelper() bool {
	return n.Pauses || n.Kills || (n.ReadsFiles && n.HasFaults())
}

// Check returns why a run is impossible in these pods, or nil. It changes nothing.
func (p *Pods) Check(ctx context.Context, n Needs) error {
	if p.kept != nil {
		n = *p.kept
	}
	if p.checked != nil && *p.checked == n {
		return nil
	}
	if err := cmp.Or(checkProgram(ctx), p.checkComeback(n), p.CheckPermissions(ctx, n)); err != nil {
		return err
	}
	if err := p.CheckAdmission(ctx, n); err != nil {
		return err
	}
	p.checked = &n
	return nil
}

// checkProgram returns an error if there can be no program for any pod, as on a Mac without Go.
func checkProgram(ctx context.Context) error {
	if os.Getenv(program.Variable) != "" { // which may be for any processor
		return nil
	}
	return program.This().Check(ctx, runtime.GOARCH)
}

// permission is one verb of a rule in a Role.
type permission struct {
	Verb        string `json:"verb"`
	Resource    string `json:"resource"`
	Subresource string `json:"subresource,omitempty"`
	Name        string `json:"name,omitempty"`
	Namespace   string `json:"namespace"`
}

func (p permission) String() string { return p.Verb + " " + path.Join(p.Resource, p.Subresource) }

// neededPermissions lists what a run needs, besides what Find has used.
func (p *Pods) neededPermissions(n Needs) []permission {
	one := p.latestPod(p.names[0]).Metadata.Name // a Role may be limited to some pods
	all := []permission{
		{Verb: "watch", Resource: "pods"},
		{Verb: "list", Resource: "services"},
		{Verb: "get", Resource: "pods", Name: one},
		{Verb: "get", Resource: "pods", Subresource: "log", Name: one},
		{Verb: "create", Resource: "pods", Subresource: "exec", Name: one},
		{Verb: "update", Resource: "pods", Subresource: "ephemeralcontainers", Name: one},
	}
	if slices.ContainsFunc(p.names, func(name string) bool { return p.latestPod(name).serverContainer(n.Port).isProbed() }) {
		all = append(all, permission{Verb: "list", Resource: "events"})
	}
	if n.Deletes {
		all = append(all, permission{Verb: "delete", Resource: "pods", Name: one})
	}
	return all
}

// CheckPermissions returns an error that names all permissions that the user lacks for a run.
func (p *Pods) CheckPermissions(ctx context.Context, n Needs) error {
	all := p.neededPermissions(n)
	allowed, errs := background.Try(all, func(one permission) (bool, error) { return p.kubectl.isAllowed(ctx, one) })
	var missing []string
	for i := range all {
		if !allowed[i] {
			missing = append(missing, all[i].String())
		}
	}
	if err := cmp.Or(errs...); err != nil || missing == nil {
		return err
	}
	return fmt.Errorf("you lack these permissions (%s): %s; examples/kubernetes/role.yaml grants them", p.Where(), strings.Join(missing, ", "))
}

func (k kubectl) isAllowed(ctx context.Context, do permission) (bool, error) {
	type review struct{ Status struct{ Allowed bool } }
	do.Namespace = k.namespace
	attributes, err := json.Marshal(do)
	if err != nil {
		return false, err
	}
	question := fmt.Appendf(nil, `{"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview", "spec": {"resourceAttributes": %s}}`, attributes)
	answer, err := runForJSON[review](ctx, k, question, "create", "--raw", k.prefix+"/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", "--filename=-")
	return answer.Status.Allowed, err
}

// CheckAdmission returns an error if the cluster would refuse the helpers of a run, as the security level of
// a namespace does. It asks with a dry run.
func (p *Pods) CheckAdmission(ctx context.Context, n Needs) error {
	for _, name := range p.oneNodePerImage(n) {
		one := p.latestPod(name)
		server := one.serverContainer(n.Port)
		image := helperBase{cmp.Or(p.choice.HelperImage, server.Image), "sh"}
		specs := []ephemeralSpec{networkSpec(server, n).withBase(image)}
		if n.needsProcessHelper() {
			specs = append(specs, processSpec(server).withBase(image))
		}
		if err := p.kubectl.addContainers(ctx, one, dryRun, specs...); err != nil {
			return fmt.Errorf("the pod %s may not have the helpers of this run: %w\n%s", name, err, p.admissionAdvice(n))
		}
	}
	return nil
}

func (p *Pods) admissionAdvice(n Needs) string {
	if !n.Breaks && !n.needsProcessHelper() {
		return "they are ephemeral containers without capabilities, which need Kubernetes 1.25 or later"
	}
	return "faults of the network need NET_ADMIN, and access to a server's process needs SYS_PTRACE. Only the security level privileged allows these: " +
		"kubectl label namespace " + p.kubectl.namespace + " pod-security.kubernetes.io/enforce=privileged --overwrite"
}

// oneNodePerImage returns one node for each image of a server.
func (p *Pods) oneNodePerImage(n Needs) (names []string) {
	seen := map[string]bool{}
	for _, name := range p.names {
		image := p.latestPod(name).serverContainer(n.Port).Image
		if !seen[image] {
			names = append(names, name)
		}
		seen[image] = true
	}
	return names
}

// CheckImages returns the images of the helpers, and an error unless it has seen that they can be used. That
// is certain only for the pods' own images. With try, it also starts a helper from any other.
func (p *Pods) CheckImages(ctx context.Context, n Needs, try bool) (images []string, err error) {
	for _, name := range p.oneNodePerImage(n) {
		one := p.latestPod(name)
		server := one.serverContainer(n.Port)
		image := p.basesFor(ctx, one, server)[0].image
		images = append(images, image)
		switch {
		case try:
			err = cmp.Or(err, p.tryHelper(ctx, name, n))
		case image != server.Image && !p.kubectl.hasImage(ctx, one.Spec.NodeName, image):
			err = cmp.Or(err, fmt.Errorf("%s is not known to be on the machine of %s, and only a helper shows whether it can be pulled; --yes starts one", image, name))
		}
	}
	slices.Sort(images)
	return slices.Compact(images), err
}

// hasImage reports whether a machine lists an image. It lists only its largest, and not every user may ask.
func (k kubectl) hasImage(ctx context.Context, machine, image string) bool {
	out, _ := k.runForOutput(ctx, nil, "get", "node/"+machine, "--output=jsonpath={.status.images[*].names[*]}")
	name, err := reference.ParseDockerRef(image)
	return err == nil && slices.Contains(strings.Fields(string(out)), name.String())
}

// tryHelper starts the network helper of a node, and ends it.
func (p *Pods) tryHelper(ctx context.Context, node string, n Needs) (err error) {
	stop, err := p.watchPods(ctx)
	if err != nil {
		return err
	}
	defer func() {
		stop()
		err = errors.Join(err, p.endHelpers())
	}()
	server := p.latestPod(node).serverContainer(n.Port)
	client, err := p.startHelper(ctx, node, server, networkSpec(server, n))
	if err != nil {
		return err
	}
	defer client.Close()
	if n.Breaks {
		return client.Shape(ctx, nil) // which needs the rights, and changes no route
	}
	return nil
}
