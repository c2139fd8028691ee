package inprocess_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"
	_ "unsafe" // for go:linkname

	"golang.org/x/net/nettest"
	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// The tests of package kernel compare single calls with Linux. These need whole nodes, or more time than Linux has.

// onNode returns a store of which one node does something more when it starts.
func onNode(t *testing.T, name string, habit func(*inprocess.Node)) inprocess.Cluster[*primary] {
	return withHabit(t, func(_ context.Context, n *inprocess.Node) {
		if n.Name == name {
			habit(n)
		}
	})
}

func setSchedule[S any](t *testing.T, c inprocess.Cluster[S], length, schedule string) {
	c.Settings["time"] = length
	c.Settings["schedule"] = filepath.Join(t.TempDir(), "schedule.txt")
	must(0, os.WriteFile(c.Settings["schedule"], []byte(schedule), 0o600))
}

func TestConnectionsPassNettest(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := onNode(t, "n2", func(*inprocess.Node) {
		for _, address := range []string{"127.0.0.1:0", "[::1]:0"} {
			nettest.TestConn(t, func() (near, far net.Conn, stop func(), err error) {
				l := must(net.Listen("tcp", address))
				near = must(net.Dial("tcp", l.Addr().String()))
				accepted := must(l.Accept()).(*net.TCPConn)
				file := must(accepted.File())
				far = must(net.FileConn(file))
				must(0, errors.Join(accepted.Close(), file.Close()))
				return near, far, func() { _ = errors.Join(near.Close(), far.Close()) }, l.Close()
			})
		}
	})
	expectLogged(t, c, "", "ConcurrentMethods#01")
}

func TestSilentPeersTimeOutAfterTheDefaultsOfLinux(t *testing.T) {
	needs.Declare(t, needs.Slow)
	silent := []string{"dial 1s: i/o timeout", "Node.Dial 1s: context deadline exceeded", "patient dial 2m7s: connection timed out",
		"idle 2m25s: connection timed out", "unacknowledged 15m25s: connection timed out"}
	for fault, want := range map[string][]string{
		"isolate-node": silent, "power-loss-node": silent,
		"kill-node":  {"dial 0s: connection refused", "Node.Dial 0s: connection refused", "idle 0s: EOF"},
		"pause-node": {"dial 0s: <nil>", "Node.Dial 0s: <nil>", "idle 15m30s: i/o timeout", "unacknowledged 15m30s: i/o timeout"},
	} {
		t.Run(fault, func(t *testing.T) {
			c := onNode(t, "n2", func(n *inprocess.Node) { time.AfterFunc(time.Second, func() { askSilentPeer(n) }) })
			c.Settings["rate"] = "1"
			setSchedule(t, c, "16m", "at 2s for 940s "+fault+" n3")
			expectLogged(t, c, "", want...)
		})
	}
}

func askSilentPeer(n *inprocess.Node) {
	idle := must(net.Dial("tcp", "n3:1"))
	busy := must(net.Dial("tcp", "n3:1"))
	time.Sleep(5 * time.Second)
	read := func(c net.Conn) (net.Conn, error) {
		must(0, c.SetDeadline(time.Now().Add(930*time.Second)))
		_, err := c.Read(make([]byte, 1))
		return c, err
	}
	_, _ = busy.Write([]byte{1}) // the read has its error
	brief, cancel := context.WithTimeout(context.Background(), time.Second)
	time.AfterFunc(time.Minute, cancel)
	for name, try := range map[string]func() (net.Conn, error){
		"dial":           func() (net.Conn, error) { return net.DialTimeout("tcp", "n3:1", time.Second) },
		"patient dial":   func() (net.Conn, error) { return net.Dial("tcp", "n3:1") },
		"Node.Dial":      func() (net.Conn, error) { return n.Dial(brief, "tcp", "n3") },
		"idle":           func() (net.Conn, error) { return read(idle) },
		"unacknowledged": func() (net.Conn, error) { return read(busy) },
	} {
		go func() {
			began := time.Now()
			_, err := try()
			for errors.Unwrap(err) != nil {
				err = errors.Unwrap(err)
			}
			log.Printf("%s %v: %v", name, time.Since(began).Round(time.Second), err)
		}()
	}
}

//go:linkname nanotime runtime.nanotime
func nanotime() int64

//go:linkname linkedNow time.now
func linkedNow() (sec int64, nsec int32, mono int64)

func readAllClocks() []int64 {
	var tv, other unix.Timeval
	must(0, errors.Join(unix.Gettimeofday(&tv), syscall.Gettimeofday((*syscall.Timeval)(&other))))
	sec, nsec, mono := linkedNow()
	all := []int64{time.Now().UnixNano(), nanotime(), tv.Nano(), other.Nano(), sec*1e9 + int64(nsec), mono}
	for _, id := range []int32{unix.CLOCK_REALTIME, unix.CLOCK_MONOTONIC, unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_BOOTTIME} {
		var ts unix.Timespec
		must(0, unix.ClockGettime(id, &ts))
		all = append(all, ts.Nano())
	}
	return all
}

func TestAllClocksAndSleepsFollowTheClockOfTheirNode(t *testing.T) {
	needs.Declare(t, needs.Slow)
	second := &unix.Timespec{Sec: 1}
	sleeps := []func(){
		func() { must(0, unix.Nanosleep(second, nil)) },
		func() {
			var until unix.Timespec
			must(0, unix.ClockGettime(unix.CLOCK_BOOTTIME, &until))
			until.Sec++
			must(0, unix.ClockNanosleep(unix.CLOCK_BOOTTIME, unix.TIMER_ABSTIME, &until, nil))
		},
		func() { must(unix.Poll(nil, 1000)) },
		func() { must(syscall.Select(0, nil, nil, nil, &syscall.Timeval{Sec: 1})) },
		func() {
			epoll := must(unix.EpollCreate1(0))
			event := must(unix.Eventfd(0, 0))
			must(0, unix.EpollCtl(epoll, unix.EPOLL_CTL_ADD, event, &unix.EpollEvent{Events: unix.EPOLLIN}))
			time.AfterFunc(time.Second, func() { must(unix.Write(event, []byte("12345678"))) })
			must(unix.EpollWait(epoll, make([]unix.EpollEvent, 1), -1))
		},
		func() {
			fd := must(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0))
			must(0, unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: 1}))
			must(0, unix.Connect(fd, &unix.SockaddrInet4{Addr: [4]byte{10, 77, 0, 2}, Port: 1}))
			_, err := unix.Read(fd, make([]byte, 1))
			check(errors.Is(err, unix.EAGAIN), err)
		},
		func() {
			r, w, err := os.Pipe()
			must(0, errors.Join(err, r.SetDeadline(time.Now().Add(time.Second/2))))
			time.AfterFunc(time.Second, func() { must(w.WriteString("x")) })
			_, err = r.Read(make([]byte, 1))
			check(os.IsTimeout(err), err)
			must(unix.Read(int(r.Fd()), make([]byte, 1)))
		},
		func() {
			holder := must(os.Create("lock"))
			must(0, unix.Flock(int(holder.Fd()), unix.LOCK_EX))
			time.AfterFunc(time.Second, func() { must(0, holder.Close()) })
			must(0, unix.Flock(int(must(os.Open("lock")).Fd()), unix.LOCK_EX))
		},
	}
	c := onNode(t, "n2", func(*inprocess.Node) {
		time.AfterFunc(5*time.Second, func() {
			for way, sleep := range sleeps {
				before := readAllClocks()
				sleep()
				for clock, now := range readAllClocks() {
					took := time.Duration(now - before[clock])
					check(took.Round(time.Millisecond) == time.Second, fmt.Sprint(way, clock, took))
				}
			}
			log.Print("slept")
		})
	})
	setSchedule(t, c, "20s", "at 1s for 15s clock-fast-node 2x n2")
	expectLogged(t, c, "", "slept")
}

func TestRelativePathsWriteToDirAndStillReadTheTestsFiles(t *testing.T) {
	needs.Declare(t, needs.Slow)
	const fixture = "testdata/kill-n2.txt"
	original := string(must(os.ReadFile(fixture)))
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
		text := func(name string) string { return string(must(os.ReadFile(name))) }
		check(text(must(filepath.Abs(fixture))) == original && text("../inprocess/"+fixture) == original, "no fixture")
		must(must(must(os.OpenRoot("testdata")).OpenFile("kill-n2.txt", os.O_WRONLY|os.O_APPEND, 0)).WriteString(n.Name))
		check(text(fixture) == original+n.Name && text(n.Dir+"/"+fixture) == original+n.Name, text(fixture))
		for _, name := range []string{"own", "../own", must(filepath.Abs("testdata/own"))} {
			must(0, os.Mkdir(name, 0o700))
			must(0, os.WriteFile(name+"/name", []byte(n.Name), 0o600))
		}
		must(0, errors.Join(os.RemoveAll("doc.go"), os.Chdir("own")))
		time.Sleep(time.Second)
		log.Print(n.Name, " has ", text("name"), text(n.Dir+"/own/name"), " in ", filepath.Base(must(os.Getwd())))
	})
	expectLogged(t, c, "", "n1 has n1n1 in own", "n3 has n3n3 in own")
	for name, want := range map[string]bool{"own": false, "../own": false, "testdata/own": false, "doc.go": true} {
		if _, err := os.Stat(name); (err == nil) != want || string(must(os.ReadFile(fixture))) != original {
			t.Errorf("the nodes have changed %s or %s", name, fixture)
		}
	}
}

func TestOnlySyncsMakeDataDurable(t *testing.T) {
	needs.Declare(t, needs.Slow)
	data := []byte("x")
	ways := map[string]func(fd int){
		"kept by fdatasync": func(fd int) { must(0, unix.Fdatasync(must(unix.Dup(fd)))) },
		"kept by pwritev2":  func(fd int) { must(unix.Pwritev2(fd, [][]byte{data}, 0, unix.RWF_DSYNC)) },
		"kept by msync": func(fd int) {
			must(0, unix.Msync(must(unix.Mmap(fd, 0, 1, unix.PROT_READ, unix.MAP_SHARED)), unix.MS_SYNC))
		},
		"kept by a sync of all":   func(int) { unix.Sync() },
		"lost by sync_file_range": func(fd int) { must(0, unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)) },
		"lost by close":           func(fd int) { must(0, unix.Close(fd)) },
	}
	names := slices.Sorted(maps.Keys(ways)) // the sync of all comes first
	c := onNode(t, "n2", func(*inprocess.Node) {
		for i, name := range names {
			if left, err := os.ReadFile(name); err == nil {
				log.Print([]string{"lost", "kept"}[len(left)], name[len("kept"):])
			}
			time.AfterFunc(time.Duration(3+i)*time.Second, func() {
				fd := must(unix.Open(name, unix.O_CREAT|unix.O_RDWR, 0o600))
				must(unix.Write(fd, data))
				ways[name](fd)
			})
		}
	})
	setSchedule(t, c, "15s", "at 10s for 1s power-loss-node n2")
	expectLogged(t, c, "", names...)
}

func TestANodeHasItsOwnSignalsNamesAndStandardError(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := onNode(t, "n2", func(*inprocess.Node) {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		defer stop()
		must(0, must(os.FindProcess(os.Getpid())).Signal(syscall.SIGTERM))
		<-ctx.Done()
		fmt.Fprintln(must(os.OpenFile("/dev/stderr", os.O_WRONLY, 0)), must(net.LookupAddr("10.77.0.3")))
		must(0, unix.Dup2(int(must(os.Create("errors")).Fd()), unix.Stderr))
		fmt.Fprint(os.Stderr, "redirected")
		fmt.Printf("[%s]\n", must(os.ReadFile("errors")))
	})
	expectLogged(t, c, "", "[n3]", "[redirected]")
}
