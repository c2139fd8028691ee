package kubernetes

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// ephemeralSpec describes an ephemeral container to Kubernetes.
type ephemeralSpec struct {
	Name            string   `json:"name"`
	Image           string   `json:"image"`
	ImagePullPolicy string   `json:"imagePullPolicy"`
	Command         []string `json:"command"`
	// Target is the container whose processes it sees, if any.
	Target   string   `json:"targetContainerName,omitempty"`
	Security security `json:"securityContext"`
}

type security struct {
	RunAsUser                *int64 `json:"runAsUser,omitempty"`
	RunAsNonRoot             *bool  `json:"runAsNonRoot,omitempty"`
	AllowPrivilegeEscalation bool   `json:"allowPrivilegeEscalation"`
	Capabilities             struct {
		Add  []string `json:"add,omitempty"`
		Drop []string `json:"drop"`
	} `json:"capabilities"`
	SeccompProfile struct {
		Type string `json:"type"`
	} `json:"seccompProfile"`
}

// securityWith gives a helper only some capabilities, for which it has to be root. Without any, it is the
// server's user, which even the security level restricted allows.
func securityWith(server container, capabilities ...string) security {
	s := security{RunAsUser: server.SecurityContext.RunAsUser, RunAsNonRoot: server.SecurityContext.RunAsNonRoot}
	if s.RunAsUser == nil && s.RunAsNonRoot != nil && *s.RunAsNonRoot { // only the server's image names a user
		const nobody int64 = 65534
		s.RunAsUser = new(nobody)
	}
	if len(capabilities) > 0 {
		s = security{RunAsUser: new(int64), RunAsNonRoot: new(bool)}
	}
	s.Capabilities.Add = capabilities
	s.Capabilities.Drop = []string{"ALL"}
	s.SeccompProfile.Type = "RuntimeDefault"
	return s
}

func networkSpec(server container, n Needs) ephemeralSpec {
	if n.Breaks {
		return ephemeralSpec{Security: securityWith(server, "NET_ADMIN", "NET_RAW", "MKNOD")}
	}
	return ephemeralSpec{Security: securityWith(server)}
}

func processSpec(server container) ephemeralSpec {
	return ephemeralSpec{Target: server.Name, Security: securityWith(server, "SYS_PTRACE", "DAC_READ_SEARCH")}
}

// withBase completes a spec, with a name that no other has.
func (s ephemeralSpec) withBase(b helperBase) ephemeralSpec {
	s.Name = "stalemate-" + strings.ToLower(rand.Text()[:8])
	s.Image = b.image
	s.ImagePullPolicy = "IfNotPresent"
	// Kubernetes would take $(name) for a variable of its own.
	s.Command = []string{b.shell, "-c", strings.ReplaceAll(idleScript, "$", "$$")}
	return s
}

// query ends the path of a request that changes something.
type query string

const (
	forReal query = ""
	dryRun  query = "?dryRun=All"
)

// object is an object of which only a part is changed.
type object = map[string]json.RawMessage

// addContainers adds ephemeral containers to a pod. It tries again if the pod has changed meanwhile, as it
// does with each change of its status.
//
// kubectl debug has no dry run, and kubectl patch cannot add them in all versions.
func (k kubectl) addContainers(ctx context.Context, to pod, how query, specs ...ephemeralSpec) (refused error) {
	path := "pods/" + to.Metadata.Name
	for tried := ""; ; {
		whole, err := getResource[object](ctx, k, path)
		if err != nil {
			return err
		}
		var now metadata
		switch err := json.Unmarshal(whole["metadata"], &now); {
		case err != nil:
			return err
		case now.UID != to.Metadata.UID:
			return fmt.Errorf("the pod %s was replaced", now.Name)
		case now.ResourceVersion == tried:
			return refused
		}
		tried = now.ResourceVersion
		body, err := withContainers(whole, specs)
		if err != nil {
			return err
		}
		if _, refused = k.runForOutput(ctx, body, "replace", "--raw", k.resourceURL(path+"/ephemeralcontainers"+string(how)), "--filename=-"); refused == nil {
			return nil
		}
	}
}

// withContainers returns a pod with further ephemeral containers. It keeps the fields that it does not know.
func withContainers(whole object, specs []ephemeralSpec) (_ []byte, err error) {
	var podSpec object
	var old struct{ EphemeralContainers []json.RawMessage }
	if err := errors.Join(json.Unmarshal(whole["spec"], &podSpec), json.Unmarshal(whole["spec"], &old)); err != nil {
		return nil, err
	}
	all := old.EphemeralContainers
	for _, s := range specs {
		text, err := json.Marshal(s)
		if err != nil {
			return nil, err
		}
		all = append(all, text)
	}
	if podSpec["ephemeralContainers"], err = json.Marshal(all); err != nil {
		return nil, err
	}
	if whole["spec"], err = json.Marshal(podSpec); err != nil {
		return nil, err
	}
	return json.Marshal(whole)
}
