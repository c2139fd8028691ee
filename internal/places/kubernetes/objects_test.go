package kubernetes

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func parse[T any](t *testing.T, text string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

// podOf returns a pod whose UID and address are made from n. Its labels are app, name and n.
func podOf(t *testing.T, kind, app, name string, n int) pod {
	return parse[pod](t, fmt.Sprintf(`{
		"metadata": {"name": %[3]q, "namespace": "ns", "uid": "%[4]d", "labels": {"app": %[2]q, "name": %[3]q, "n": "%[4]d"},
			"ownerReferences": [{"kind": %[1]q, "uid": %[2]q, "controller": true}]},
		"spec": {"subdomain": "peers", "containers": [{"name": "server", "ports": [{"name": "client", "containerPort": 2181}]}]},
		"status": {"phase": "Running", "hostIP": "10.9.0.1", "podIPs": [{"ip": "10.0.0.%[4]d"}]}}`, kind, app, name, n))
}

// chosen returns a namespace of which the first pods are nodes.
func chosen(nodes int, all ...pod) *Pods {
	p := newPods(Choice{})
	p.namespace = map[string]pod{}
	for i, one := range all {
		p.namespace[one.Metadata.Name] = one
		if i < nodes {
			p.nodes[one.Metadata.Name] = one
			p.names = append(p.names, one.Metadata.Name)
		}
	}
	p.noteOthers()
	return p
}

func TestWordsOfAChoice(t *testing.T) {
	for text, want := range map[string]string{
		"sts/a, statefulset.apps/b,c-0": "sts/a|statefulset.apps/b|c-0",
		"app=zk,tier!=web":              "app=zk,tier!=web",
		"app in (a,b)":                  "app in (a,b)",
		"":                              "", "a,,b": "", "--all": "", "sts/": "", "a b": "", "../a": "",
	} {
		c := Choice{Pods: []string{text}}
		if err := c.Check(); (err != nil) != (want == "") || (err == nil && strings.Join(c.podArguments(), "|") != want) {
			t.Errorf("%q: got %q, %v", text, c.podArguments(), err)
		}
	}
}

func TestSelectorsOfWorkloadsAndServices(t *testing.T) {
	for text, want := range map[string]string{
		`{"b": "2", "a": "1"}`: "a=1,b=2",
		`{"matchLabels": {"a": "1"}, "matchExpressions": [{"key": "b", "operator": "NotIn", "values": ["x", "y"]},
			{"key": "c", "operator": "Exists"}, {"key": "d", "operator": "DoesNotExist"}]}`: "a=1,b notin (x,y),c,!d",
		`{}`: "", ``: "",
	} {
		if got := selectorOf([]byte(text)); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestANodeFollowsOnlyThePodThatReplacesItsOwn(t *testing.T) {
	for _, test := range []struct {
		kind      string
		nodes     int
		app, name string // of the new pod
		follows   bool
	}{
		{statefulSet, 1, "zk", "a", true},
		{statefulSet, 2, "zk", "c", false},
		{statefulSet, 2, "other", "a", false},
		{"StrimziPodSet", 2, "zk", "b", false},
		{"ReplicaSet", 2, "zk", "c", true},
		{"ReplicaSet", 1, "zk", "c", false},
		{"ReplicaSet", 2, "other", "c", false},
	} {
		p := chosen(test.nodes, podOf(t, test.kind, "zk", "a", 1), podOf(t, test.kind, "zk", "b", 2))
		p.updatePods(func() { delete(p.namespace, "a") })
		p.updatePods(func() { p.namespace[test.name] = podOf(t, test.kind, test.app, test.name, 3) })
		if now := p.latestPod("a"); now.gone == test.follows || (now.Metadata.UID == "3") != test.follows {
			t.Errorf("%+v: a is now %+v", test, now.Metadata)
		}
	}
}

func TestWhereAddressesAndServicesLead(t *testing.T) {
	p := chosen(2, podOf(t, statefulSet, "zk", "a", 1), podOf(t, statefulSet, "zk", "b", 2), podOf(t, statefulSet, "other", "c", 3))
	var routes []serviceRoute
	for i, s := range [][2]string{{"only-a", `"name": "a"`}, {"both", `"app": "zk"`}, {"primary", `"n": "2"`}, {"other", `"app": "other"`}} {
		routes = append(routes, p.routeOf(parse[service](t, fmt.Sprintf(`{"metadata": {"name": %q, "namespace": "ns"},
			"spec": {"selector": {%s}, "clusterIPs": ["10.1.0.%d"], "ports": [{"targetPort": "client", "nodePort": 3000%[3]d}]},
			"status": {"loadBalancer": {"ingress": [{"ip": "10.9.0.1"}]}}}`, s[0], s[1], i+1))))
	}
	f := fleet.New()
	for name, want := range map[string]string{"a": "[10.0.0.1 10.1.0.1] [10.1.0.2 10.1.0.3]", "b": "[10.0.0.2] [10.1.0.2 10.1.0.3]"} {
		h := describeHost(name, p.latestPod(name), p.latestPod(name).serverContainer(0), routes)
		if err := f.Set(h, nil); err != nil || fmt.Sprint(h.Addresses, h.Balanced) != want {
			t.Errorf("%s has the addresses %v and shares %v, want %s: %v", name, h.Addresses, h.Balanced, want, err)
		}
	}
	for address, want := range map[string]string{
		"a:1": "a", "a.peers:1": "a", "b.peers.ns.svc.cluster.local.:1": "b", "b.peers.ns.svc": "b", "10-0-0-2.ns.pod.cluster.local": "b",
		"only-a.ns": "a", "10.1.0.1:1": "a", "10.9.0.1:30001": "a", "primary": "b",
		"a.peers.other.svc": "", "both": "", "c": "",
	} {
		if got := f.Locate(address); got != want {
			t.Errorf("%s leads to %q, want %q", address, got, want)
		}
	}
	if got := slices.Concat(f.Spread("both.ns.svc:2181"), f.Spread("other:1")); !slices.Equal(got, []string{"a:2181", "b:2181", "other:1"}) {
		t.Errorf("the Services are spread to %v", got)
	}
	dialled := parse[[]netip.Addr](t, `["10.1.0.2", "10.1.0.4", "10.0.0.3", "10.7.0.1", "127.0.0.1"]`)
	strangers, outside := p.unnamedPartners(fleet.Cluster{Nodes: p.names, Dialled: map[string][]netip.Addr{"a": dialled}}, routes)
	if len(strangers) != 1 || !strings.Contains(strangers[0], "the pod c,") || !slices.Equal(outside, []string{"10.7.0.1"}) {
		t.Errorf("got %q and %q", strangers, outside)
	}
}

func TestWhichVolumesKeepData(t *testing.T) {
	for _, test := range []struct {
		kind, path             string
		killWipes, deleteWipes bool
	}{
		{"persistentVolumeClaim", "/data", false, false},
		{"hostPath", "/data", false, false},
		{"emptyDir", "/data", false, true},
		{"emptyDir", "/tmp/", true, true},
		{"configMap", "/conf", true, true},
	} {
		p := parse[pod](t, fmt.Sprintf(`{"spec": {"volumes": [{"name": "v", %q: {}}], "containers": [{"volumeMounts": [{"name": "v", "mountPath": %q}]}]}}`, test.kind, test.path))
		if got := p.describeComeback(p.serverContainer(0)); got.KillWipes != test.killWipes || got.DeleteWipes != test.deleteWipes {
			t.Errorf("%+v: got %+v", test, got)
		}
	}
}

func TestOnlyACrashIsHeldAgainstAServer(t *testing.T) {
	started := time.Unix(1000, 0)
	probed := parse[container](t, `{"name": "s", "livenessProbe": {}}`)
	killing := func(container string, after time.Duration) []event {
		e := event{LastTimestamp: started.Add(after)}
		e.InvolvedObject.FieldPath = "spec.containers{" + container + "}"
		return []event{e}
	}
	for name, test := range map[string]struct {
		seen   exitCircumstances
		code   int
		reason string
		want   exitCause
	}{
		"an event":                    {exitCircumstances{server: probed, killings: killing("s", time.Minute)}, 1, "Error", failedProbe},
		"an event of the last life":   {exitCircumstances{server: probed, killings: killing("s", 0)}, 2, "Error", crashed},
		"an event of a sidecar":       {exitCircumstances{server: probed, killings: killing("x", time.Minute)}, 2, "Error", crashed},
		"a lost event":                {exitCircumstances{server: probed, disturbed: true}, 137, "Error", failedProbe},
		"a kill without a fault":      {exitCircumstances{server: probed}, 137, "Error", crashed},
		"a kill without a probe":      {exitCircumstances{disturbed: true}, 137, "Error", crashed},
		"a panic under a fault":       {exitCircumstances{server: probed, disturbed: true}, 2, "Error", crashed},
		"no memory under a fault":     {exitCircumstances{server: probed, disturbed: true}, 137, outOfMemory, crashed},
		"an exit before it serves":    {exitCircumstances{mayRefuse: true}, 1, "Error", refusal},
		"a panic before it serves":    {exitCircumstances{mayRefuse: true}, 2, "Error", crashed},
		"an exit after it has served": {exitCircumstances{}, 1, "Error", crashed},
		"no address in a new pod":     {exitCircumstances{created: started.Add(-time.Minute)}, cannotBind, "Error", staleName},
		"no address in an old pod":    {exitCircumstances{created: started.Add(-time.Hour)}, cannotBind, "Error", crashed},
		"a deletion":                  {exitCircumstances{deleted: true}, 143, "Error", shutdown},
		"a panic in a deletion":       {exitCircumstances{deleted: true}, 2, "Error", badShutdown},
		"a restart of the machine":    {exitCircumstances{}, 255, "Unknown", machineRestart},
	} {
		if got := test.seen.causeOf(&termination{ExitCode: test.code, Reason: test.reason, StartedAt: started}); got != test.want {
			t.Errorf("%s: cause %d, want %d", name, got, test.want)
		}
	}
}

func TestWhichLimitsAreTight(t *testing.T) {
	for limits, want := range map[string]bool{
		``: false, `"memory": "1Gi", "cpu": "500m"`: false, `"memory": "2G", "cpu": "2"`: false, `"memory": "2e9"`: false,
		`"memory": "768Mi"`: true, `"memory": "900M"`: true, `"memory": "4Gi", "cpu": "150m"`: true,
	} {
		if got := parse[container](t, `{"resources": {"limits": {`+limits+`}}}`).hasTightLimits(); got != want {
			t.Errorf("%s: got %v", limits, got)
		}
	}
}

func TestARefusalNamesTheVariableWithTheLogin(t *testing.T) {
	server := parse[container](t, `{"name": "db", "env": [{"name": "POSTGRES_PASSWORD", "valueFrom": {}}]}`)
	a := &Adopted{pods: chosen(1, podOf(t, statefulSet, "db", "a", 1)), all: map[string]*node{"a": {server: server}}}
	if err := a.explainLogin(&systems.DeniedError{Err: errors.New("no")}); !strings.HasSuffix(err.Error(), "db of a has a login in POSTGRES_PASSWORD") {
		t.Error(err)
	}
}
