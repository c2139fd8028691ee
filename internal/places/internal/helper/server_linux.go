package helper

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// control is a way to stop and start a server. listener is the server's main process, or 0 if it does not listen yet.
type control interface {
	listProcesses(listener int) []int
	// beginStop is called before a kill or shutDown, and awaitStop after a kill.
	beginStop() error
	awaitStop() error
	shutDown(listener int) (timedOutAfter time.Duration, err error)
	start() error
	// errIfStartFailed returns nil if a server that does not listen may still do so.
	errIfStartFailed() error
}

const (
	killTimeout        = 20 * time.Second
	serverPollInterval = 50 * time.Millisecond
)

// managedServer is a server of a host that may be stopped and started.
type managedServer struct {
	program    string
	port       int
	hasManager bool
	unit       string
	// isShuttingDown is set while mu is held for a shutdown, which may take minutes. Questions do not wait for that.
	isShuttingDown atomic.Bool

	mu      sync.Mutex
	control control
	// listener is the process that listens at the port, or its manager, or 0. Its start time tells it from a later one
	// with that number.
	listener, startTime int
	// isDown is set from a stop until the next start, and wasStopped for good.
	isDown, wasStopped bool
	crashCause         string // empty unless it has ended by itself
}

func newManagedServer(server Server, port int, how control) *managedServer {
	listener := cmp.Or(server.Manager, server.PID)
	return &managedServer{
		program: server.Program, port: port, hasManager: server.Manager != 0, unit: server.Unit,
		control: how, listener: listener, startTime: statNumber(listener, startTimeField),
	}
}

// findListener brings listener up to date. It notes a crash also if a supervisor has already replaced the process.
func (s *managedServer) findListener() {
	if s.listener != 0 {
		if !hasEnded(s.listener) && statNumber(s.listener, startTimeField) == s.startTime {
			return
		}
		s.crashCause = "its process has ended"
	}
	table, _ := readSocketTable() // Survey has shown that it works
	s.listener = table.serverAt(s.port).PID
	if s.hasManager && s.listener != 0 { // which restarts the server to change its role, and that is no crash
		s.listener = mainProcessOf(s.unit)
	}
	s.startTime = statNumber(s.listener, startTimeField)
}

// errIfHoldsWatchdog refuses a pause or a kill that would reboot the host. Patroni arms a watchdog while it leads.
func (s *managedServer) errIfHoldsWatchdog() error {
	if s.hasManager && hasFileOpen(mainProcessOf(s.unit), watchdogDevices) {
		return errHoldsWatchdog
	}
	return nil
}

// processLister returns a function that lists the server's processes, and that needs no lock.
func (s *managedServer) processLister() func() []int {
	s.findListener()
	listener := s.listener
	return func() []int { return s.control.listProcesses(listener) }
}

func (s *managedServer) listProcesses() []int {
	if s.isShuttingDown.Load() {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.processLister()()
}

func (s *managedServer) findCrashCause() string {
	if s.isShuttingDown.Load() {
		return ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isDown {
		return ""
	}
	s.findListener()
	if s.listener == 0 && s.crashCause == "" {
		if err := s.control.errIfStartFailed(); err != nil {
			s.crashCause = err.Error()
		}
	}
	return s.crashCause
}

// kill ends the server. It holds the processes still unless they are frozen already, so that they cannot react to the
// SIGTERM of systemd.
func (s *managedServer) kill(isFrozen bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.errIfHoldsWatchdog(); err != nil {
		return err
	}
	list := s.processLister()
	if !isFrozen {
		release, err := (&tracer{processes: list}).stopAllThreads()
		defer release()
		if err != nil && !errors.Is(err, errNoProcess) {
			return err
		}
	}
	if err := s.control.beginStop(); err != nil {
		return err
	}
	s.noteStop()
	processes := list()
	killAll(processes)
	return cmp.Or(awaitEnd(processes, killTimeout), s.control.awaitStop())
}

func (s *managedServer) shutDown() (timedOutAfter time.Duration, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.findListener()
	if err := s.control.beginStop(); err != nil {
		return 0, err
	}
	listener := s.listener
	s.noteStop()
	s.isShuttingDown.Store(true)
	defer s.isShuttingDown.Store(false)
	return s.control.shutDown(listener)
}

func (s *managedServer) noteStop() {
	s.isDown = true
	s.wasStopped = true
	s.listener = 0
}

func (s *managedServer) start() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.startUnlessRunning()
}

func (s *managedServer) startUnlessRunning() error {
	s.findListener() // a supervisor may have started it
	if s.listener == 0 {
		if err := s.control.start(); err != nil {
			return err
		}
	}
	s.isDown = false
	s.crashCause = ""
	return nil
}

// revive starts a server that we have stopped, unless it runs or is starting. It returns an error until that listens.
func (s *managedServer) revive() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.wasStopped {
		return nil
	}
	s.findListener()
	if s.listener != 0 {
		return nil
	}
	failure := s.control.errIfStartFailed()
	if s.isDown || failure != nil {
		failure = cmp.Or(s.startUnlessRunning(), failure)
	}
	return errors.Join(fmt.Errorf("%s does not listen at port %d, although it was started again", s.program, s.port), failure)
}

func killAll(processes []int) {
	for _, process := range processes {
		_ = syscall.Kill(process, syscall.SIGKILL) // it may have ended
	}
}

// awaitEnd waits for all threads of some processes, since the last one closes their sockets and releases their locks.
func awaitEnd(processes []int, timeout time.Duration) error {
	isRunning := func(thread int) bool { return !hasEnded(thread) }
	hasThreads := func(process int) bool {
		return slices.ContainsFunc(numbersIn(fmt.Sprintf("/proc/%d/task", process)), isRunning)
	}
	for end := time.Now().Add(timeout); slices.ContainsFunc(processes, hasThreads); time.Sleep(serverPollInterval) {
		if time.Now().After(end) {
			return fmt.Errorf("it still runs after %v", timeout)
		}
	}
	return nil
}
