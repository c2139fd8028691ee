//go:build linux && (amd64 || arm64)

package disk

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// dialAround dials a port of this machine in several ways, and prints what the filter takes from it.
func dialAround(port int) {
	v4 := &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}
	fd := must(unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0))
	check(unix.Sendto(fd, []byte("a"), 0, v4))
	check(unix.Sendmsg(fd, []byte("a"), nil, v4, 0))
	check(unix.Connect(fd, v4))
	check(unix.Sendmsg(fd, []byte("b"), nil, nil, 0))
	check(unix.Send(fd, []byte("b"), 0))
	// The address is reported even if the socket is of another family.
	_ = unix.Connect(fd, &unix.SockaddrInet6{Port: port, Addr: netip.AddrFrom4(v4.Addr).As16()})
	_ = unix.Connect(fd, &unix.SockaddrInet6{Port: port, Addr: netip.IPv6Loopback().As16()})
	_ = unix.Connect(fd, &unix.SockaddrUnix{Name: "a socket that is missing"})
	check(os.WriteFile("f", []byte("a"), 0o644))
	_, _, errno := unix.Syscall(unix.SYS_IO_SETUP, 0, 0, 0)
	fmt.Print(errno == unix.ENOSYS, must(unix.PrctlRetInt(unix.PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0)))
}

func TestDialsAreReported(t *testing.T) {
	server := must(net.ListenPacket("udp4", "127.0.0.1:0"))
	defer server.Close()
	to := netip.MustParseAddrPort(server.LocalAddr().String())
	var sets [2]unix.CapUserData
	check(unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0]))
	noNewPrivileges := must(unix.PrctlRetInt(unix.PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0))
	if sets[0].Effective&(1<<unix.CAP_SYS_ADMIN) == 0 {
		noNewPrivileges = 1
	}
	_, _, errno := unix.Syscall(unix.SYS_IO_SETUP, 0, 0, 0)
	for _, files := range []bool{false, true} {
		b := newBench(t)
		var got []netip.AddrPort
		b.config.Dialled = func(to netip.AddrPort) { got = append(got, to) }
		if !files {
			b.config.Folders, b.config.Names = nil, false
		}
		cmd, out := b.start("dial", strconv.Itoa(int(to.Port())))
		said := string(must(io.ReadAll(out)))
		check(cmd.Wait())
		check(b.awaitEnd(t.Context()))
		if want := []netip.AddrPort{to, to, to, to, netip.AddrPortFrom(netip.IPv6Loopback(), to.Port())}; !slices.Equal(got, want) || !b.SeesDials() {
			t.Errorf("files %v: dialled %v, want %v", files, got, want)
		}
		if want := fmt.Sprint(files || errno == unix.ENOSYS, noNewPrivileges); said != want || b.Used() != files {
			t.Errorf("files %v: AIO missing and no_new_privs: %s, want %s; used: %v", files, said, want, b.Used())
		}
	}
}
