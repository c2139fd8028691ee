package helper

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
)

// targetContainer is the container on whose processes a helper acts.
type targetContainer struct {
	mu      sync.Mutex
	id      string // empty until attach
	release func() // nil unless it is frozen
}

var errNoProcess = errors.New("no process of the container is visible")

// listProcesses lists the processes of the container. The helper may see others too, such as a sidecar's processes.
// Every runtime puts the id of a container into the path of its control group.
func (t *targetContainer) listProcesses() []int {
	return slices.DeleteFunc(numbersIn("/proc"), func(process int) bool {
		groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", process))
		return t.id == "" || !bytes.Contains(groups, []byte(t.id))
	})
}

func (t *targetContainer) attach(id string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.id = id
	if len(t.listProcesses()) == 0 {
		return errNoProcess
	}
	return nil
}

func (t *targetContainer) readFile(path string) ([]byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.id == "" {
		return ReadFile(path)
	}
	all := t.listProcesses()
	if len(all) == 0 {
		return nil, errNoProcess
	}
	return readFileOf(all[0], path)
}

func (t *targetContainer) freeze() error {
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

func (t *targetContainer) thaw() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.release != nil {
		t.release()
		t.release = nil
	}
}

func (t *targetContainer) kill() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	release, err := (&tracer{processes: t.listProcesses, kills: true}).stopAllThreads()
	release()
	return err
}
