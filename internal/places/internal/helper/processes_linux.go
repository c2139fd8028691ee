package helper

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
)

// ReapOrphans makes the kernel reap the children of the first process of a namespace. Before
// Linux 6.11, a power loss waits until all processes of its node are reaped.
func ReapOrphans() {
	if os.Getpid() == 1 {
		signal.Ignore(syscall.SIGCHLD)
	}
}

// SetPaused stops or continues the processes next to this one, which has to be the
// first of its namespace: otherwise these would be all processes of the machine.
func SetPaused(paused bool) error {
	if os.Getpid() != 1 {
		return errors.New("expected to be the first process of a container")
	}
	if paused {
		return syscall.Kill(-1, syscall.SIGSTOP)
	}
	return syscall.Kill(-1, syscall.SIGCONT)
}

// maxReadBytes limits the size of a file that is read.
const maxReadBytes = 64 << 10

// ReadFile returns a small file as the first process of this container sees it.
func ReadFile(path string) ([]byte, error) { return readFileOf(1, path) }

func readFileOf(process int, path string) ([]byte, error) {
	from := "cwd/"
	if len(path) > 0 && path[0] == '/' {
		from = "root"
	}
	f, err := os.Open(fmt.Sprintf("/proc/%d/%s%s", process, from, path))
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(f, maxReadBytes))
	return text, errors.Join(err, f.Close())
}
