package netns

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// wrapperTimeout limits the wait for the wrapper.
const wrapperTimeout = time.Minute

// Start starts a command in a new namespace with an address, and returns its wire.
func Start(cmd *exec.Cmd, address netip.Prefix) (Wire, error) {
	if cmd.Err != nil {
		return Wire{}, cmd.Err
	}
	wire, wrapper, err := startWrapper(cmd, address, append([]string{cmd.Path}, cmd.Args...))
	if err != nil {
		return wire, err
	}
	return wire, wrapper.Close()
}

// startWrapper starts the wrapper of a program, and returns the wire and a connection to the wrapper.
func startWrapper(cmd *exec.Cmd, address netip.Prefix, program []string) (_ Wire, wrapper *net.UnixConn, err error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return Wire{}, nil, os.NewSyscallError("socketpair", err)
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), "wrapper"), os.NewFile(uintptr(pair[1]), "parent")
	defer ours.Close()
	defer theirs.Close()
	conn, err := net.FileConn(ours)
	if err != nil {
		return Wire{}, nil, err
	}
	wrapper = conn.(*net.UnixConn)
	cmd.Path = "/proc/self/exe"
	cmd.Args = slices.Concat([]string{os.Args[0], wrapFlag, strconv.Itoa(3 + len(cmd.ExtraFiles)), address.String()}, program)
	cmd.ExtraFiles = append(cmd.ExtraFiles, theirs)
	useNewNamespaces(cmd)
	if err := cmd.Start(); err != nil {
		return Wire{}, nil, errors.Join(fmt.Errorf("creating a namespace: %w", err), wrapper.Close())
	}
	theirs.Close()
	fd, err := receiveDescriptor(wrapper)
	if err != nil {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		return Wire{}, nil, errors.Join(err, wrapper.Close())
	}
	return Wire{os.NewFile(uintptr(fd), "wire")}, wrapper, nil
}

// useNewNamespaces makes a command start in new namespaces.
func useNewNamespaces(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	a := cmd.SysProcAttr
	a.Cloneflags |= unix.CLONE_NEWNET
	if isPrivileged() {
		return // without a user namespace, a server can still change to another user
	}
	a.Cloneflags |= unix.CLONE_NEWUSER
	a.UidMappings = []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}}
	a.GidMappings = []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}}
	a.AmbientCaps = []uintptr{unix.CAP_NET_ADMIN, unix.CAP_NET_RAW}
}

// isPrivileged reports whether this program can set up a network namespace without a user namespace.
func isPrivileged() bool {
	const needed = 1<<unix.CAP_SYS_ADMIN | 1<<unix.CAP_NET_ADMIN | 1<<unix.CAP_NET_RAW
	var has [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &has[0])
	return os.Geteuid() == 0 && err == nil && has[0].Effective&needed == needed
}

// receiveDescriptor returns what the wrapper sends: a descriptor, or an error.
func receiveDescriptor(wrapper *net.UnixConn) (int, error) {
	text, control := make([]byte, 1024), make([]byte, unix.CmsgSpace(4))
	_ = wrapper.SetReadDeadline(time.Now().Add(wrapperTimeout))
	n, size, _, _, err := wrapper.ReadMsgUnix(text, control)
	if err != nil {
		return -1, fmt.Errorf("no answer from the namespace: %w", err)
	}
	if messages, _ := unix.ParseSocketControlMessage(control[:size]); len(messages) == 1 {
		if fds, _ := unix.ParseUnixRights(&messages[0]); len(fds) == 1 {
			return fds[0], nil
		}
	}
	return -1, errors.New(string(text[:n]))
}

// AwaitExit returns when a child has ended. It leaves the child to be waited for by its owner.
func AwaitExit(p *os.Process) {
	for unix.Waitid(unix.P_PID, p.Pid, nil, unix.WEXITED|unix.WNOWAIT, nil) == unix.EINTR {
	}
}
