package docker

import (
	"testing"

	"github.com/moby/moby/api/types/container"

	"github.com/stalemate-io/stalemate/internal/places/internal/fleet"
)

func TestOnlyAContainerWithoutARoleMayFinish(t *testing.T) {
	a := &Adopted{cluster: fleet.Cluster{
		Nodes: []string{"node"}, Others: []string{"job", "sentinel"}, Roles: []fleet.Role{{Name: "Sentinel", Hosts: []string{"sentinel"}}},
	}}
	for _, test := range []struct {
		name string
		code int
		want bool
	}{{"job", 0, true}, {"job", 1, false}, {"node", 0, false}, {"sentinel", 0, false}} {
		ended := container.InspectResponse{State: &container.State{Status: container.StateExited, ExitCode: test.code}}
		if got := a.isFinishedJob(test.name, ended); got != test.want {
			t.Errorf("%s ended with %d: finished is %v", test.name, test.code, got)
		}
	}
}
