//go:build unix

package docker

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
)

func TestAUserWhoMayNotUseTheSocketIsNotToldToStartAnEngine(t *testing.T) {
	t.Chdir(t.TempDir()) // the path of a socket must be short
	const socket = "docker.sock"
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := os.Chmod(socket, 0); err != nil {
		t.Fatal(err)
	}
	if os.Geteuid() == 0 { // who may use every socket
		if err := syscall.Seteuid(65534); err != nil {
			t.Skip(err)
		}
		defer func() {
			if err := syscall.Seteuid(0); err != nil {
				t.Error(err)
			}
		}()
	}
	t.Setenv("DOCKER_HOST", "unix://"+socket)
	_, err = Connect(t.Context())
	if _, absent := errors.AsType[*AbsentError](err); !absent || !errors.Is(err, fs.ErrPermission) ||
		!strings.Contains(err.Error(), "group") || strings.Contains(err.Error(), "start one") {
		t.Errorf("got %v: want advice about the socket's group", err)
	}
}
