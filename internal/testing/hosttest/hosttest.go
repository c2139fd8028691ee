// Package hosttest sets up servers on the hosts of scripts/with-hosts. A test that uses it needs needs.Hosts.
package hosttest

import (
	_ "embed"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
)

// List names all hosts, as --ssh does.
const List = "h1,h2,h3"

//go:embed install.sh
var installScript string

// OnEach runs a script of bash as root on all hosts. It returns an error with the output of those where it fails.
func OnEach(script string) error {
	return errors.Join(background.Map(strings.Split(List, ","), func(host string) error {
		cmd := exec.Command("ssh", host, "sudo", "bash", "-es")
		cmd.Stdin = strings.NewReader(script)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", host, err, out)
		}
		return nil
	})...)
}

// Await repeats OnEach until it succeeds.
func Await(t *testing.T, script string) {
	t.Helper()
	const patience = 90 * time.Second
	for end := time.Now().Add(patience); ; time.Sleep(time.Second) {
		err := OnEach(script)
		if err == nil {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("%s\n%v", script, err)
		}
	}
}

// ZooKeeperServes is a script that succeeds if the host's ZooKeeper has a quorum.
const ZooKeeperServes = `exec 3<>/dev/tcp/localhost/2181; echo srvr >&3; timeout 2 grep Mode: <&3`

// readyScripts succeed once a server is ready, by its name in install.sh.
var readyScripts = map[string]string{
	"zookeeper": ZooKeeperServes,
	"kafka":     "grep 'KafkaServer id=.. started' /var/lib/kafka/server.log",
	"patroni":   "curl -fsS localhost:8008/readiness",
	"bystander": "exec 3<>/dev/tcp/localhost/8000",
}

// ExitOnce is a script after which the next start of ZooKeeper exits, as a broker does while its old session lasts.
const ExitOnce = "touch /var/lib/zookeeper/exit-once"

// Install starts servers as units of systemd on all hosts, in their order, and removes them after the test.
func Install(t *testing.T, servers ...string) {
	t.Helper()
	install := func(server string) {
		if err := OnEach("set -- " + server + "\n" + installScript); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { install("nothing") })
	for _, server := range servers {
		install(server)
		Await(t, readyScripts[server])
	}
}
