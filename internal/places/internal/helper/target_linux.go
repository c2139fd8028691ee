package helper

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
)

// targetProcesses are the processes on which a helper acts: those of a container, or of a host's server.
type targetProcesses struct {
	mu      sync.Mutex
	list    func() []int // nil until they are chosen
	release func()       // nil unless they are frozen
}

var errNoProcess = errors.New("no process of the server is visible")

func (t *targetProcesses) listProcesses() []int {
	if t.list == nil {
		return nil
	}
	return t.list()
}

// attach chooses the processes of a container. The helper may see others too, such as a sidecar's processes.
// Every runtime puts the id of a container into the path of its control group.
func (t *targetProcesses) attach(id string) error {
	return t.choose(func() []int {
		return slices.DeleteFunc(numbersIn("/proc"), func(process int) bool {
			groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", process))
			return id == "" || !bytes.Contains(groups, []byte(id))
		})
	})
}

func (t *targetProcesses) choose(list func() []int) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.list = list
	if len(list()) == 0 {
		return errNoProcess
	}
	return nil
}

func (t *targetProcesses) readFile(path string) ([]byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.list == nil {
		return ReadFile(path)
	}
	all := t.list()
	if len(all) == 0 {
		return nil, errNoProcess
	}
	return readFileOf(all[0], path)
}

func (t *targetProcesses) isFrozen() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.release != nil
}

func (t *targetProcesses) freeze() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.release != nil {
		return nil
	}
	release, err := (&tracer{processes: t.listProcesses}).stopAllThreads()
	if err == nil {
		t.release = release
	}
	return err
}

func (t *targetProcesses) thaw() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.release != nil {
		t.release()
		t.release = nil
	}
}

func (t *targetProcesses) kill() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	release, err := (&tracer{processes: t.listProcesses, kills: true}).stopAllThreads()
	release()
	return err
}
