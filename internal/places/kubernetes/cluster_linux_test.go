package kubernetes_test

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The exit codes.
const (
	passed    = 0
	undecided = 2
	failed    = 3
	misused   = 254
)

// expectStaleLeader expects stale reads at a leader that was cut off, and none on a linearizable path. It may
// have stepped down by then, if the election was slow.
func (l lab) expectStaleLeader(linearizable string) {
	l.Helper()
	v := l.verdict()
	var cutOff []string
	for _, f := range v.Tested.Faults {
		if f.AimedAtLeader && f.TookEffect {
			cutOff = append(cutOff, f.Targets...)
		}
	}
	if !slices.ContainsFunc(v.Episodes, func(e verdicts.Episode) bool { return slices.Contains(cutOff, e.Node) && e.StaleReads >= 10 }) {
		l.Errorf("no cut-off leader served stale reads: %+v", v.Episodes)
	}
	if path := v.Paths[linearizable]; path.Class != verdicts.ClassLinearizable || path.Reads == 0 {
		l.Errorf("the path %s is %s, after %d reads", linearizable, path.Class, path.Reads)
	}
}

func TestACutOffLeaderOfEtcdServesStaleReads(t *testing.T) {
	l := newLab(t, "testdata/plain.yaml")
	t.Log(l.start("run etcd --pods statefulset/e --read all --faults isolate-leader --time 20s --yes").ends(passed, "namespace "+l.namespace, "pods e-0, e-1, e-2"))
	l.expectStaleLeader("linearizable")
	l.start("logs store/latest").ends(passed, "became leader") // from the log of a pod
	if !l.isClean() {
		t.Error("keys or helpers are left")
	}
}

func TestACutOffLeaderOfZooKeeperServesStaleReads(t *testing.T) {
	l := newLab(t, examples+"zookeeper.yaml")
	t.Log(l.start("run zookeeper --pods statefulset/zk --read get,watch,write --faults isolate-leader --time 90s --yes").ends(passed))
	l.expectStaleLeader("write")
}

func TestADeletedPodOfZooKeeperIsNoCrash(t *testing.T) {
	for name, replacements := range map[string][]string{"full names": nil, "short names": {".$(NAMESPACE).svc.cluster.local", ""}} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t, examples+"zookeeper.yaml", replacements...)
			l.write("faults", "at 1s for 1s delete-pod-node zk-3\nat 3s for 2m await recovery\n")
			t.Log(l.start("run zookeeper --pods statefulset/zk --read write --rate 50 --schedule faults --yes").ends(passed))
			l.expectFaults("delete-pod-node")
		})
	}
}

func TestARollingRestartOfPodsIsNoCrash(t *testing.T) {
	l := newLab(t, examples+"etcd.yaml")
	l.start("run etcd --pods statefulset/etcd --faults rolling-restart --yes").ends(passed)
	l.expectFaults("rolling-restart", "rolling-restart", "rolling-restart")
}

func TestFaultsEndWithoutTheProgram(t *testing.T) {
	l := newLab(t, examples+"etcd.yaml")
	l.write("faults", "at 1s for 10m isolate-node etcd-0\nat 1s for 10m pause-node etcd-1\n")
	broken := func() *process {
		p := l.start("run etcd --pods statefulset/etcd --schedule faults --yes").until("; ")
		l.await(time.Minute, "the cluster is broken", func() bool { return !l.isWhole() })
		return p
	}
	killWatchdog := func() { l.must(exec.Command("pkill", "-KILL", "-f", "stalemate-watchdog store/etcd").Run()) }

	p := broken()
	killWatchdog()
	l.must(p.Process.Kill())
	l.await(helper.Lease, "kill -9 has healed the pods", l.isWhole)
	l.start("clean").ends(passed, "the helpers in the pods have ended", "removed")
	l.await(0, "clean has removed the rest", l.isClean)

	p = broken()
	l.start("run etcd --pods statefulset/etcd --faults halves --store other --yes").ends(failed, "another run injects faults")
	l.must(p.Process.Signal(syscall.SIGSTOP)) // its connections stay open, as when a laptop sleeps
	l.await(helper.Lease+10*time.Second, "silence has healed the pods", l.isWhole)
	l.await(90*time.Second, "the helpers have ended", func() bool { return l.runningHelpers() == 0 })
	l.must(p.Process.Kill())
	l.await(time.Minute, "the watchdog has removed the rest", l.isClean)
	l.start("clean").ends(passed) // which waits for the watchdog
}

func TestEveryFaultTakesEffect(t *testing.T) {
	l := newLab(t, examples+"etcd.yaml")
	before := l.ofPods("status.podIP")
	faults := strings.Fields("delete-pod-all isolate-leader cut-one-way halves bridge slow-link reset-connections-leader hold-connections-leader kill-leader pause-leader")
	var schedule strings.Builder
	for i, fault := range faults {
		fmt.Fprintf(&schedule, "at %ds for 2s %s\nat %ds for 2m await recovery\n", 4*i+1, fault, 4*i+4)
	}
	l.write("faults", schedule.String())
	l.start("run etcd --pods app=etcd --schedule faults --yes").ends(passed)
	l.expectFaults(faults...)
	if after := l.ofPods("status.podIP"); slices.Contains(before, after[0]) {
		t.Errorf("the addresses were %v, and are %v", before, after)
	}
	const exitCodes = "status.containerStatuses[*].lastState.terminated.exitCode"
	l.await(time.Minute, "the kubelet has reported the kill", func() bool { return len(l.ofPods(exitCodes)) > 0 })
	if codes := l.ofPods(exitCodes); !slices.Equal(codes, []string{"137"}) {
		t.Errorf("servers have ended with %v, want one SIGKILL", codes)
	}
}

func TestARestartByALivenessProbeIsNoCrash(t *testing.T) {
	const probe = "livenessProbe: {httpGet: {path: /version, port: 2379}, initialDelaySeconds: 20, periodSeconds: 1, terminationGracePeriodSeconds: 1}"
	l := newLab(t, examples+"etcd.yaml", "command:", probe+"\n          command:")
	l.write("faults", "at 8s for 15s pause-node etcd-1\n")
	l.start("run etcd --pods etcd-0,etcd-1 --pods pod/etcd-2 --schedule faults --yes").ends(passed, "etcd-1 was restarted by Kubernetes")
	l.expectFaults("pause-node", "liveness-restart")
}

func TestAPartitionThatWouldMissAMemberIsRefused(t *testing.T) {
	l := newLab(t, examples+"etcd.yaml")
	l.start("run etcd --pods etcd-0,etcd-1 --faults isolate-node --time 8s --yes").ends(misused, "is in none of the given pods")
	if added := l.kubectl("get pod etcd-2 -o jsonpath={.spec.ephemeralContainers}"); added != "" {
		t.Errorf("a pod that was not chosen has got %s", added)
	}
}

func TestEndsOfAServerBesideASidecar(t *testing.T) {
	l := newLab(t, "testdata/single.yaml")
	l.write("kill", "at 1s for 1s kill-node\n")
	l.start("run etcd --pods app=single --schedule kill --yes").ends(passed)
	if restarts := l.ofPods("status.containerStatuses[*].restartCount"); !slices.Equal(restarts, []string{"1", "0"}) {
		t.Errorf("etcd and its sidecar have restarted %v times", restarts)
	}

	l.write("delete", "at 1s for 1s delete-pod-node\n")
	l.start("run etcd --pods app=single --schedule delete --settle 3s --yes").ends(undecided, "in no persistent volume", "delete-pod-node erased the data")

	p := l.start("run etcd --pods app=single --faults none --time 8s").until("5s of 8s")
	l.must(exec.Command("kubectl", "exec", "deployment/single", "--namespace", l.namespace, "--", "killall", "-ABRT", "etcd").Run())
	p.ends(failed, "ended by itself (exit status 2)")
}

func TestRefusalsComeBeforeAnyChange(t *testing.T) {
	l := newLab(t, "testdata/single.yaml")
	const run = "run etcd --pods app=single --time 6s "
	l.start("doctor --pods app=single --helper-image busybox:1.37").ends(passed)
	l.start(run+"--faults pause-node").ends(misused, "context local", "--yes")
	l.start("hunt etcd --pods app=single").ends(misused, "--yes")
	l.start(run+"--faults pause-node --dry-run --yes").ends(passed, "pause-node: suspends")
	l.start(run+"--namespace default").ends(failed, "forbidden")
	l.start(run+"--pods app=nothing").ends(failed, "found no pod")

	l.kubectl("label namespace", l.namespace, "pod-security.kubernetes.io/enforce=restricted")
	l.start(run+"--faults pause-node --yes").ends(failed, "PodSecurity", "enforce=privileged")
	l.start("doctor --pods app=single").ends(failed, "MISSING security level")

	l.write("role.yaml", strings.NewReplacer("[delete]", "[get]", "pods/log", "pods").Replace(l.read(examples+"role.yaml")))
	l.kubectl("apply -f", l.path("role.yaml"))
	l.start(run+"--faults delete-pod-node --yes").ends(failed, "get pods/log, delete pods;")
	l.start("doctor --pods app=single").ends(failed, "MISSING permissions")
	if n := l.helperRecords(); n != 0 {
		t.Errorf("the pod has got %d containers", n)
	}

	l.kubectl("apply -f", examples+"role.yaml")
	l.start(run+"--faults none --helper-image local.test/missing:1").ends(failed, "local.test/missing:1 is not available", "--helper-image")
	l.start(run+"--faults none --helper-image quay.io/coreos/etcd:v3.5.21").ends(failed, "names an image with sh")
	l.start(run + "--faults none").ends(passed) // which needs no capability
}

func TestTheTrialsOfAHuntShareTheirHelpers(t *testing.T) {
	l := newLab(t, examples+"etcd.yaml")
	l.write("mine.yaml", "client: etcd\npods: statefulset/etcd\nreads: {linearizable: linearizable}\n")
	l.start("hunt mine.yaml --time 1m --seed 1 --faults isolate-leader,pause-node --yes").ends(passed)
	if n := l.helperRecords(); n != 6 || !l.isClean() {
		t.Errorf("the pods have got %d containers, of which %d run", n, l.runningHelpers())
	}
}

func TestAnExperimentFileWithItsOwnClient(t *testing.T) {
	l := newLab(t, "testdata/redis.yaml")
	l.write("mine.yaml", "client: redis\npods: statefulset/r\nports: 6379\nwrites: r-0\nleader: r-0\nreads: {get: ordered-lag}\nschedule: faults\n")
	l.write("faults", "at 1s for 2s isolate-node r-1\nat 4s for 1s pause-leader\nat 6s for 1s delete-pod-leader\n")
	l.start("run mine.yaml").ends(misused, "pods r-0, r-1", "--yes")
	l.start("run mine.yaml --try").ends(passed)
	l.start("run mine.yaml --yes").ends(passed, "r-1 was cut off")
	l.expectFaults("isolate-node", "pause-leader", "delete-pod-leader")
}
