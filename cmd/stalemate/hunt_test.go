package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

func TestHuntRefusesBadUsageBeforeItWritesAnything(t *testing.T) {
	t.Chdir(runtest.Store(t))
	for _, line := range []string{
		"hunt", "hunt etdc", "hunt none.yaml", "hunt kraft --on sim", "hunt etcd --on connect", "hunt etcd --time 0s",
		"hunt etcd --repeat -1", "hunt etcd --shard 2/2", "hunt etcd --faults none", "hunt etcd --faults kil", "hunt etcd --size 2",
		"hunt merge nowhere", "hunt etcd --server-version latest", "run nats --server-version ../1.2.3",
		"run etcd --server-version 3.5.8 --etcd etcd", "run redis --server-version 7.0.0",
	} {
		if out, code := stalemate(t, "", strings.Fields(line)...); code != exitUsage {
			t.Errorf("%s: exit code %d: %s", line, code, out)
		}
	}
	if left, _ := os.ReadDir("."); len(left) > 0 {
		t.Error("left behind: ", left)
	}
}
