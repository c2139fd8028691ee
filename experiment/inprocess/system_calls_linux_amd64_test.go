package inprocess_test

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// useSockets returns what package net does in some situations.
func useSockets() string {
	var seen strings.Builder
	note := func(n int, err error) {
		for errors.Unwrap(err) != nil {
			err = errors.Unwrap(err)
		}
		fmt.Fprintf(&seen, "%d %v; ", n, err)
	}
	b := make([]byte, 16)
	l := must(net.Listen("tcp", "127.0.0.1:0")).(*net.TCPListener)
	_, err := net.Listen("tcp", l.Addr().String())
	note(0, err)
	near := must(net.Dial("tcp", l.Addr().String())).(*net.TCPConn)
	far := must(l.AcceptTCP())
	check(far.RemoteAddr().String() == near.LocalAddr().String(), far.RemoteAddr())
	note(0, far.SetNoDelay(false))
	must(0, far.SetDeadline(time.Now().Add(time.Millisecond)))
	note(far.Read(b))
	note(far.Write(b))
	must(0, far.SetDeadline(time.Time{}))
	must(0, must(far.SyscallConn()).Read(func(fd uintptr) bool { // as gRPC reads
		n, err := syscall.Read(int(fd), b)
		note(n, err)
		if err != nil {
			must((&net.Buffers{[]byte("ab"), []byte("c")}).WriteTo(near))
		}
		return err == nil
	}))
	must(near.Write([]byte("echo")))
	must(0, near.CloseWrite())
	must(io.Copy(far, far))
	note(near.Read(b))
	time.AfterFunc(time.Millisecond, func() { must(0, near.Close()) })
	note(near.Read(b))
	note(far.Read(b))
	must(0, l.SetDeadline(time.Now().Add(time.Millisecond)))
	_, err = l.Accept()
	note(0, errors.Unwrap(err))
	must(0, errors.Join(l.Close(), far.Close()))

	server := must(net.ListenPacket("udp", "127.0.0.1:0")).(*net.UDPConn)
	defer server.Close()
	client := must(net.Dial("udp", server.LocalAddr().String()))
	defer client.Close()
	note(client.Write(make([]byte, 70000)))
	note(client.Write(make([]byte, 100)))
	n, _, _, from, err := server.ReadMsgUDP(b, nil)
	note(n, err)
	check(from.String() == client.LocalAddr().String(), from)
	note(server.WriteTo(b[:3], from))
	note(client.Read(b))
	return seen.String()
}

func TestSocketsBehaveAsThoseOfLinux(t *testing.T) {
	needs.Declare(t, needs.Slow)
	outside := must(net.Listen("tcp", "127.0.0.1:0"))
	defer outside.Close()
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
		_, err := net.Dial("tcp", outside.Addr().String())
		check(errors.Is(err, syscall.ECONNREFUSED), err)
		_, err = net.LookupHost("elsewhere.invalid")
		check(err != nil && must(os.Hostname()) == n.Name, err)
		log.Print(useSockets())
	})
	want := ""
	if os.Getenv("STALEMATE_WORKER") == "" {
		want = useSockets()
	}
	expectLogged(t, c, "", want)
}

// All nodes use one http.Client, and each must get connections of its own.
func TestPartitionsCutTheConnectionsOfPackageNet(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for kind, address := range map[string]func(string) string{
		"names":    func(node string) string { return node + ":8000" },
		"loopback": func(node string) string { return "localhost:800" + node[1:] },
	} {
		t.Run(kind, func(t *testing.T) {
			client := &http.Client{Timeout: time.Second}
			ask := func(node string) string {
				response, err := client.Get("http://" + address(node))
				if err != nil {
					return "nobody"
				}
				defer response.Body.Close()
				return response.Header.Get("Server")
			}
			c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
				answer := func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Server", n.Name) }
				go func() { panic(http.ListenAndServe(address(n.Name), http.HandlerFunc(answer))) }()
				go func() {
					for range time.Tick(200 * time.Millisecond) {
						check(ask(n.Name) == n.Name, "no answer from itself")
						log.Printf("%s reached %s", n.Name, ask("n3"))
					}
				}()
			})
			c.Settings["schedule"] = "testdata/isolate-n2.txt"
			logged := fileOfRun(c.Run(t, "").Dir, "servers.tsv")
			if !strings.Contains(logged, "n2 reached n3") || !strings.Contains(logged, "n2 reached nobody") || strings.Contains(logged, "n1 reached nobody") {
				t.Error(logged)
			}
		})
	}
}

func TestASharedPoolCanDropTheConnectionsOfKilledNodes(t *testing.T) {
	needs.Declare(t, needs.Slow)
	client := &http.Client{Transport: &http.Transport{MaxIdleConns: 3}}
	var answers atomic.Int64
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
		l := must(net.Listen("tcp", ":80"))
		go func() { panic(http.Serve(l, http.NotFoundHandler())) }()
		must(0, must(client.Head("http://"+n.Name)).Body.Close())
		log.Print("answer ", answers.Add(1))
	})
	expectLogged(t, c, "kill-all", "answer 9")
}

func TestAListenerHasAnAddressOfTCPIfTheNodeNeedsOne(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) { log.Print(n.Listener.Addr().(*net.TCPAddr).IP) })
	expectLogged(t, c, "", "10.77.0.2")
}

// changeFiles does one random thing, and ignores that it may be impossible.
func changeFiles(files afero.Fs, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 0))
	name := func() string { return []string{"a", "b", "d/a", "d/b", "e/a"}[rng.IntN(5)] }
	switch rng.IntN(12) {
	case 0:
		_ = files.Mkdir("d", 0o700)
	case 1:
		_ = files.Rename("d", "e")
	case 2:
		_ = files.RemoveAll([]string{"e", name()}[rng.IntN(2)])
	case 3:
		_ = files.Rename(name(), name())
	default:
		f, err := files.OpenFile(name(), os.O_RDWR|os.O_CREATE|[]int{0, 0, 0, os.O_APPEND, os.O_APPEND, os.O_TRUNC, os.O_SYNC}[rng.IntN(7)], 0o600)
		if err != nil {
			return
		}
		defer f.Close()
		data := []byte(strings.Repeat(fmt.Sprint(seed), rng.IntN(60)))
		_, _ = f.Seek(rng.Int64N(500), io.SeekStart)
		_, _ = f.Write(data)
		switch rng.IntN(8) {
		case 0:
			_ = f.Sync()
		case 1:
			_ = f.Truncate(rng.Int64N(3000))
		case 2:
			_, _ = f.WriteAt(data, rng.Int64N(3000))
		}
	}
}

func listFiles(files afero.Fs) (list string) {
	must(0, afero.Walk(files, ".", func(name string, _ fs.FileInfo, err error) error {
		data, _ := afero.ReadFile(files, name) // a directory has none
		list += fmt.Sprintln(name, len(data), crc32.ChecksumIEEE(data))
		return err
	}))
	return list
}

func TestAPowerLossDropsTheSameFromDirAsFromFiles(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
		must(0, n.Files.MkdirAll("twin", 0o700))
		model := afero.NewBasePathFs(n.Files, "twin")
		dir := afero.NewBasePathFs(afero.NewOsFs(), n.Dir)
		check(listFiles(dir) == listFiles(model), listFiles(dir)+"\n"+listFiles(model))
		if before := os.Getenv(n.Name); before != "" && before != listFiles(dir) {
			log.Print("something was dropped")
		}
		time.AfterFunc(100*time.Millisecond, func() {
			for range 15 {
				seed := rand.Uint64()
				changeFiles(model, seed)
				changeFiles(dir, seed)
			}
			// A rewritten file is kept once the node changes another. That must hold for the last file of both twins.
			must(0, afero.WriteFile(n.Files, fmt.Sprint("other-", rand.Uint64()), []byte("x"), 0o600))
			must(0, os.Setenv(n.Name, listFiles(dir)))
		})
	})
	c.Settings["sync-time"] = "0s"
	c.Settings["time"] = "3m"
	c.Settings["rate"] = "2"
	expectLogged(t, c, "power-loss-all,kill-all,folder-power-loss-all", "something was dropped")
}

func TestANodeMayReplaceItsDirectoryAndLinkFiles(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
		kept, _ := os.ReadFile(n.Dir + "/current") // the first start has none
		log.Printf("[%s]", kept)
		must(0, errors.Join(os.RemoveAll(n.Dir), os.Mkdir(n.Dir, 0o700)))
		file := must(os.Create(n.Dir + "/a"))
		must(file.WriteString("synced"))
		must(0, errors.Join(os.Link(file.Name(), n.Dir+"/b"), os.Symlink("b", n.Dir+"/current"), file.Sync()))
		must(file.WriteString(" and more"))
	})
	c.Settings["time"] = "40s" // what the first start writes is synced before the load
	expectLogged(t, c, "folder-power-loss-all,kill-all", "[synced]", "[synced and more]")
}

func TestFaultsOfTheDiskReachDir(t *testing.T) {
	needs.Declare(t, needs.Slow)
	inDir := func(_ context.Context, n *inprocess.Node) { n.Files = afero.NewBasePathFs(afero.NewOsFs(), n.Dir) }
	c := withHabit(t, inDir)
	c.Nodes = []string{"n1"}
	c.Settings["time"] = "40s"
	expectLogged(t, c, "fail-disk-node,fill-disk-node,power-loss-all", "input/output error", "no space left")
	c.Do = unsynced().Do
	if r := c.Run(t, "power-loss-all"); r.Answer != stalemate.Violated {
		t.Error(r)
	}
}

func TestAPowerLossSparesWhatIsWrittenThroughMemory(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
		file := must(os.OpenFile(filepath.Join(n.Dir, "starts"), os.O_RDWR|os.O_CREATE, 0o600))
		must(0, file.Truncate(1))
		starts := must(syscall.Mmap(int(file.Fd()), 0, 1, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
		starts[0]++
		log.Print("start ", starts[0])
	})
	r := c.Run(t, "power-loss-all")
	if !strings.Contains(fileOfRun(r.Dir, "servers.tsv"), "start 3") || !strings.Contains(fileOfRun(r.Dir, "run.json"), "mapped into memory") {
		t.Error(r)
	}
}

func TestAPowerLossMayComeAtTheMomentOfARestart(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := withHabit(t, func(context.Context, *inprocess.Node) {})
	var lines strings.Builder
	for second := range 15 {
		fmt.Fprintf(&lines, "at %ds for 10ms power-loss-all\nat %[1]d.005s for 10ms power-loss-all on * fsync * #1 within 500ms\n", second)
	}
	c.Settings["schedule"] = filepath.Join(t.TempDir(), "schedule.txt")
	must(0, os.WriteFile(c.Settings["schedule"], []byte(lines.String()), 0o600))
	expectLogged(t, c, "")
}
