package main

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// useMachine prints the same on Linux and in a node.
func useMachine() {
	useFiles()
	useChildren()
	feedChildren()
	useUnixSocket()
	useStreams()
	usePackets()
	fmt.Println("the end")
}

func useFiles() {
	check(os.Mkdir("below", 0o700))
	check(os.Chdir("below"))
	f := must(os.Create("mapped"))
	must(f.WriteString("before"))
	view := must(syscall.Mmap(int(f.Fd()), 0, 4096, syscall.PROT_READ, syscall.MAP_SHARED))
	fmt.Println(string(view[:6]))
	must(f.WriteAt([]byte("AF"), 1))
	fmt.Println(string(view[:6]))
	check(syscall.Munmap(view))
	fmt.Println(syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}), f.Chmod(0o640), must(f.Stat()).Mode())
	fd := int(f.Fd())
	fmt.Println(f.Close(), syscall.Close(fd))
	fmt.Println(must(os.Open("mapped")).WriteString("no"))
	fmt.Println(must(os.ReadDir(".")), must(os.Stat(must(os.Executable()))).Size() == must(os.Stat(os.Args[0])).Size())
	r, w, err := os.Pipe()
	check(err)
	time.AfterFunc(time.Millisecond, func() {
		must(w.WriteString("through a pipe"))
		check(w.Close())
	})
	fmt.Println(string(must(io.ReadAll(r))))
}

func useChildren() {
	out, err := exec.Command("sh", "-c", "cat mapped; echo ' and more' >&2; exit 3").CombinedOutput()
	fmt.Println(strings.TrimSpace(string(out)), err)
	for i := 0; i < 10; i++ {
		fmt.Print(string(must(exec.Command("echo", "again").Output())))
	}
	sleeper := exec.Command("sleep", "100")
	fmt.Println(sleeper.Start(), sleeper.Process.Kill(), sleeper.Wait())
}

func feedChildren() {
	for _, script := range []string{"cat", "sleep 0.05; cat | cat", "head -c 3", "exit 4"} {
		child := exec.Command("sh", "-c", script)
		child.Stdin = strings.NewReader(strings.Repeat("more than a pipe holds", 10000))
		out, err := child.Output()
		fmt.Printf("%x %v\n", sha256.Sum256(out), err)
	}
	partner := exec.Command("cat")
	questions := must(partner.StdinPipe())
	answers := bufio.NewReader(must(partner.StdoutPipe()))
	check(partner.Start())
	for i := 0; i < 3; i++ {
		time.AfterFunc(time.Millisecond, func() { must(fmt.Fprintln(questions, "echo")) })
		fmt.Print(must(answers.ReadString('\n')))
	}
	time.AfterFunc(time.Millisecond, func() { check(questions.Close()) })
	fmt.Println(partner.Wait())
}

func useUnixSocket() {
	syscall.Umask(0o027)
	l := must(net.Listen("unix", "admin.sock"))
	go func() {
		far := must(l.Accept())
		must(io.Copy(far, far))
		check(far.Close())
	}()
	near := must(net.Dial("unix", "admin.sock")).(*net.UnixConn)
	go func() {
		must(near.Write(make([]byte, 1<<20)))
		check(near.CloseWrite())
	}()
	fmt.Println(len(must(io.ReadAll(near))), near.RemoteAddr(), must(os.Stat("admin.sock")).Mode())
	fmt.Println(net.Listen("unix", "admin.sock"))
	check(l.Close())
	fmt.Println(net.Dial("unix", "admin.sock"))
}

func useStreams() {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	near := must(net.Dial("tcp", l.Addr().String())).(*net.TCPConn)
	far := must(l.Accept())
	check(near.SetReadDeadline(time.Now().Add(time.Millisecond)))
	for i := 0; i < 2; i++ {
		_, err := near.Read(make([]byte, 1))
		fmt.Println(errors.Is(err, os.ErrDeadlineExceeded))
	}
	check(near.SetReadDeadline(time.Time{}))
	go func() {
		must(io.Copy(far, far))
		check(far.Close())
	}()
	go func() {
		random := rand.New(rand.NewSource(1))
		for i := 0; i < 200; i++ {
			data := make([]byte, 1+random.Intn(1<<random.Intn(21)))
			must(random.Read(data))
			must(near.Write(data))
			must((&net.Buffers{data[:1], data[len(data)/2:]}).WriteTo(near))
			time.Sleep(time.Duration(random.Intn(2)) * time.Millisecond)
		}
		check(near.CloseWrite())
	}()
	fmt.Printf("%x\n", sha256.Sum256(must(io.ReadAll(near))))
	_, err := near.Write([]byte("late"))
	fmt.Println(errors.Is(err, syscall.EPIPE))
	time.AfterFunc(time.Millisecond, func() { check(l.Close()) })
	_, err = l.Accept()
	fmt.Println(errors.Is(err, net.ErrClosed))
}

func usePackets() {
	c := must(net.ListenPacket("udp", "127.0.0.1:0")).(*net.UDPConn)
	fmt.Println(c.WriteMsgUDP(bytes.Repeat([]byte("x"), 10), nil, c.LocalAddr().(*net.UDPAddr)))
	short := make([]byte, 4)
	n, _, flags, from, err := c.ReadMsgUDP(short, nil)
	fmt.Println(string(short[:n]), flags&syscall.MSG_TRUNC, from.String() == c.LocalAddr().String(), err)
}
