package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Choice says which pods are meant.
type Choice struct {
	// Pods has words as kubectl takes them: statefulset/zk, a selector such as app=zk,tier=db, or names of
	// pods. Several of the first and the last kind may be separated by commas.
	Pods []string `json:"pods"`
	// Namespace and Context are taken from the kubeconfig if they are empty.
	Namespace string `json:"namespace"`
	Context   string `json:"context"`
	// Server, if set, is the address of the API server that the context must have.
	Server string `json:"server,omitempty"`
	// HelperImage needs sh or bash. By default it is the pod's own image if that has one, and DefaultImage if not.
	HelperImage string `json:"helper_image,omitempty"`
}

// isSelector reports whether a word has an operator of selectors, which no name can have.
func isSelector(word string) bool { return strings.ContainsAny(word, "=!(") }

// podArguments splits Pods into selectors, workloads and names.
func (c Choice) podArguments() (all []string) {
	for _, text := range c.Pods {
		if isSelector(text) {
			all = append(all, text)
			continue
		}
		for word := range strings.SplitSeq(text, ",") {
			all = append(all, strings.TrimSpace(word))
		}
	}
	return all
}

// namedObject matches a name, with or without a kind.
var namedObject = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9.]*/)?[a-z0-9][a-z0-9.-]*$`)

// Check returns what is wrong with a choice, without asking Kubernetes.
func (c Choice) Check() error {
	if len(c.Pods) == 0 {
		return errors.New("expected a name, found nothing")
	}
	for _, word := range c.podArguments() {
		if !isSelector(word) && !namedObject.MatchString(word) {
			return fmt.Errorf("expected statefulset/NAME, a selector such as app=zk, or names of pods; found %q", word)
		}
	}
	return nil
}

// workload is anything that has pods, or a pod.
type workload struct {
	Kind     string
	Metadata metadata
	Spec     struct {
		Selector json.RawMessage
		Replicas int
	}
}

func (k kubectl) podsOf(ctx context.Context, word string) ([]pod, error) {
	if isSelector(word) {
		return k.listPods(ctx, "--selector="+word)
	}
	if !strings.Contains(word, "/") {
		word = "pod/" + word
	}
	w, err := runForJSON[workload](ctx, k, nil, "get", word, "--output=json")
	if err != nil {
		return nil, err
	}
	if w.Kind == "Pod" {
		return k.listPods(ctx, "--field-selector=metadata.name="+w.Metadata.Name)
	}
	selector := selectorOf(w.Spec.Selector)
	if selector == "" {
		return nil, fmt.Errorf("this %s selects no pods; expected a StatefulSet, a Deployment, or a selector such as strimzi.io/name=NAME-kafka", w.Kind)
	}
	all, err := k.listPods(ctx, "--selector="+selector)
	if w.Kind == statefulSet { // other pods may have the same labels
		all = slices.DeleteFunc(all, func(p pod) bool { return p.controller().UID != w.Metadata.UID })
	}
	if err == nil && len(all) < w.Spec.Replicas {
		err = fmt.Errorf("it has only %d of %d pods; kubectl rollout status %s waits for them", len(all), w.Spec.Replicas, word)
	}
	return all, err
}

// listPods leaves out the pods of jobs that have finished.
func (k kubectl) listPods(ctx context.Context, filter string) ([]pod, error) {
	all, err := runForJSON[list[pod]](ctx, k, nil, "get", "pods", filter, "--output=json")
	return slices.DeleteFunc(all.Items, func(p pod) bool { return p.Status.Phase == "Succeeded" }), err
}

// selectorOf returns the selector of a workload or of a Service as kubectl takes it, or "".
func selectorOf(text json.RawMessage) string {
	var s struct {
		MatchLabels      map[string]string
		MatchExpressions []struct {
			Key, Operator string
			Values        []string
		}
	}
	var labels map[string]string
	if json.Unmarshal(text, &labels) != nil {
		if json.Unmarshal(text, &s) != nil {
			return ""
		}
		labels = s.MatchLabels
	}
	var terms []string
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		terms = append(terms, key+"="+labels[key])
	}
	for _, e := range s.MatchExpressions {
		switch e.Operator {
		case "Exists":
			terms = append(terms, e.Key)
		case "DoesNotExist":
			terms = append(terms, "!"+e.Key)
		default:
			terms = append(terms, fmt.Sprintf("%s %s (%s)", e.Key, strings.ToLower(e.Operator), strings.Join(e.Values, ",")))
		}
	}
	return strings.Join(terms, ",")
}
