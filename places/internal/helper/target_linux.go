package helper

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
)

// target is the container on whose processes a helper acts.
type target struct {
	mu      sync.Mutex
	id      string // empty until attach
	release func() // nil unless it is frozen
}

var errNoProcess = errors.New("no process of the container is visible")

// processes lists the processes of the container. The helper may see others too, such as a sidecar's processes.
// Every runtime puts the id of a container into the path of its control group.
func (t *target) processes() []int {
	return slices.DeleteFunc(numbersIn("/proc"), func(process int) bool {
		groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", process))
		return t.id == "" || !bytes.Contains(groups, []byte(t.id))
	})
}

func (t *target) attach(id string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.id = id
	if len(t.processes()) == 0 {
		return errNoProcess
	}
	return nil
}

func (t *target) readFile(path string) ([]byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.id == "" {
		return ReadFile(path)
	}
	all := t.processes()
	if len(all) == 0 {
		return nil, errNoProcess
	}
	return readFileOf(all[0], path)
}

func (t *target) freeze() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.release != nil {
		return nil
	}
	release, err := (&tracer{processes: t.processes}).hold()
	if err == nil {
		t.release = release
	}
	return err
}

func (t *target) thaw() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.release != nil {
		t.release()
		t.release = nil
	}
}

func (t *target) kill() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	release, err := (&tracer{processes: t.processes, kills: true}).hold()
	release()
	return err
}
