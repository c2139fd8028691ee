package runcmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/places/kubernetes"
)

// This file implements "doctor --pods", which checks whether stalemate could inject faults into the
// user's Kubernetes pods. Faults are injected by helpers: ephemeral containers that stalemate adds
// to each pod. A finding is one line of doctor's output.

// addPodCheckFlags adds the flags of doctor that select pods, and stores their values in to.
func addPodCheckFlags(c *cobra.Command, to *kubernetes.Choice) {
	f := c.Flags()
	f.StringArrayVar(&to.Pods, "pods", nil, "check `pods` of Kubernetes: statefulset/NAME, a selector such as app=zk, or names; may be repeated")
	f.StringVar(&to.Namespace, "namespace", "", "`name` of the pods' namespace (default: the context's namespace)")
	f.StringVar(&to.Context, "context", "", "`name` of a context in the kubeconfig (default: the current one)")
	f.StringVar(&to.HelperImage, "helper-image", "", "`image` for the helpers in the pods, as for run")
	f.Bool("yes", false, "also start a helper, whose record stays in its pod")
	// These flags are refused without --pods.
	cli.OnlyWith(f, "--pods", "", "namespace", "context", "helper-image", "yes")
}

// diagnosePods prints the findings for the chosen pods. The command fails if any check does.
func diagnosePods(c *cobra.Command, choice kubernetes.Choice, asJSON bool) error {
	if err := choice.Check(); err != nil {
		return fmt.Errorf("--pods: %w", err)
	}
	return printPlaceDiagnosis(c, podFindings(c.Context(), choice, hasYesFlag(c)), asJSON)
}

// podFindings checks everything that a run with all kinds of faults needs. If startHelper is set,
// it also starts a helper. That needs the user's consent, because Kubernetes keeps the record of an
// ephemeral container until the pod is replaced.
func podFindings(ctx context.Context, choice kubernetes.Choice, startHelper bool) (all []finding) {
	add := func(name, result string, err error) {
		if err != nil {
			result = ""
		}
		all = append(all, whyMissing(finding{Name: name, Found: err == nil, Required: true, Where: result}, err))
	}
	pods, err := kubernetes.Find(ctx, choice)
	if err != nil {
		add("pods", "", err)
		return all
	}
	// Breaks stands for network faults.
	needs := kubernetes.Needs{Breaks: true, Pauses: true, Kills: true, Deletes: true}
	add("pods", strings.Join(pods.Names(), ", ")+" ("+pods.Where()+")", nil)
	all[0].Note = strings.Join(pods.Risks(needs), "; ")
	denied := pods.CheckPermissions(ctx, needs)
	add("permissions", "for all faults", denied)
	// Without even the basic permissions, the remaining checks would fail for the same reason.
	if denied != nil && pods.CheckPermissions(ctx, kubernetes.Needs{}) != nil {
		return all
	}
	refused := pods.CheckAdmission(ctx, needs)
	add("security level", "allows the helpers", refused)
	// If the cluster refuses helpers that can cut links, check the image without that need.
	needs.Breaks = refused == nil
	images, err := pods.CheckImages(ctx, needs, startHelper)
	add("helper image", strings.Join(images, ", "), err)
	if err == nil && !startHelper {
		all[len(all)-1].Note = "--yes starts a helper, which also shows whether the container runtime lets it cut links"
	}
	return all
}
