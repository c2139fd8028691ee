package main

import (
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

var (
	drawnByInit = rand.Int63()
	hostOfInit  = must(os.Hostname())
	calls       int
)

var habits = map[string]func(){
	"introduce": func() {
		calls++
		fmt.Println(hostOfInit, "is in", must(os.Getwd()), "after", calls, "call, and drew", drawnByInit)
		println("the runtime prints", string(must(os.ReadFile("./testdata/server/go.mod"))))
	},
	"take turns": func() { leadInTurn(0) },
	"overstay":   func() { leadInTurn(2 * time.Second) },
	"save at the end": func() {
		signals := make(chan os.Signal, 1)
		signal.Notify(signals, syscall.SIGTERM)
		<-signals
		mu.Lock()
		for key, value := range values {
			saveDurably(key, value)
		}
		os.Exit(0)
	},
	"race": func() {
		for i := 0; i < 100; i++ {
			order := make(chan string, 2)
			go func() { order <- "other" }()
			must(os.Stat("."))
			order <- "caller"
			log.Print(<-order, " before ", <-order)
		}
	},
	"stop the only timer": func() { time.AfterFunc(time.Second, spin).Stop() },
	"ignore signals":      func() { signal.Ignore(syscall.SIGTERM) },
	"tick": func() {
		for range time.Tick(time.Second) {
			log.Print("tick")
		}
	},
	"quit": func() {
		time.Sleep(8 * time.Second)
		log.Fatal("the lease is lost")
	},
	"exit": afterRestart(func() {
		fmt.Print("last words")
		os.Exit(7)
	}),
	"panic":    afterRestart(func() { log.Print(**new(*int)) }),
	"fatal":    afterRestart(new(sync.Mutex).Unlock),
	"deadlock": afterRestart(sendWithLock),
	"spin":     spin,
	"spin with a child": func() {
		check(exec.Command("sh", "-c", `echo $PPID $$ >"$0"; exec sleep 1000`, os.Getenv("PIDS")).Start())
		spin()
	},
	"spin with a daemon": func() {
		daemon := exec.Command("sleep", "1000")
		daemon.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		check(daemon.Start())
		time.Sleep(time.Millisecond)
		check(exec.Command("sh", "-c", `echo $PPID $1 >"$0"`, os.Getenv("PIDS"), fmt.Sprint(daemon.Process.Pid)).Start())
		spin()
	},
	"console": func() {
		must(io.Copy(io.Discard, os.Stdin))
		os.Exit(0)
	},
	"read all input first": func() {
		mu.Lock()
		defer mu.Unlock()
		must(io.Copy(io.Discard, os.Stdin))
	},
	"use the machine": useMachine,
}

func afterRestart(f func()) func() {
	return func() {
		if os.Mkdir("started", 0o700) != nil {
			f()
		}
	}
}

func sendWithLock() {
	mu.Lock()
	make(chan int) <- 1
}

func spin() {
	for {
	}
}

// leadInTurn prints that n1 leads for five seconds and some more time, and that n2 leads from the sixth second on.
func leadInTurn(overstay time.Duration) {
	if hostOfInit == "n2" {
		time.Sleep(6 * time.Second)
	}
	fmt.Println("became leader")
	if hostOfInit == "n1" {
		time.Sleep(5*time.Second + overstay)
		log.Print("lost leadership")
	}
}
