// Command scheduler runs a job ten times a second while it holds a Lease of Kubernetes. Like most controllers, it
// exits when it loses the lead.
package main

import (
	"context"
	"crypto/rand"
	"flag"
	"log"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

var (
	server = flag.String("server", "", "URL of the API server, in place of that of the kubeconfig or the pod")
	unsafe = flag.Bool("unsafe", false, "set ReleaseOnCancel, which tries to release the lease before the work is told to stop")
)

func main() {
	flag.Parse()
	log.SetFlags(log.Lmicroseconds)
	var overrides clientcmd.ConfigOverrides
	overrides.ClusterInfo.Server = *server
	config, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(clientcmd.NewDefaultClientConfigLoadingRules(), &overrides).ClientConfig()
	if err != nil {
		log.Fatal(err)
	}
	election := leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta:  metav1.ObjectMeta{Namespace: "default", Name: "stalemate-scheduler"},
			Client:     coordination.NewForConfigOrDie(config),
			LockConfig: resourcelock.ResourceLockConfig{Identity: rand.Text()},
		},
		// The library has no defaults. These are the values that it documents, and Kubernetes' own controllers use.
		LeaseDuration: 15 * time.Second,
		RenewDeadline: 10 * time.Second,
		RetryPeriod:   2 * time.Second,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: runJobs,
			OnStoppedLeading: func() { log.Fatal("lost leadership") },
		},
	}
	election.ReleaseOnCancel = *unsafe
	leaderelection.RunOrDie(context.Background(), election)
}

func runJobs(ctx context.Context) {
	log.Print("became leader")
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		log.Print("ran a job")
	}
}
