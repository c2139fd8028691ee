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
	// restoreTimeout limits the attempts to bring a server back. One may not be enough: a broker of Kafka exits as long
	// as its old session with ZooKeeper lasts.
	restoreTimeout    = time.Minute
	restoreRetryPause = time.Second
)

var errRestored = errors.New("the run has ended")

// managedServer is the server of a host that faults hit.
type managedServer struct {
	port int
	// isShuttingDown is set while mu is held for a shutdown, which may take minutes. Questions do not wait for that.
	isShuttingDown atomic.Bool

	mu      sync.Mutex
	control control
	// listener is the process that listens at the port, or 0. Its start time tells it from a later one with that number.
	listener, startTime int
	// isDown is set from a fault until the next start, and isOwed until the server listens again.
	isDown, isOwed bool
	crashCause     string // empty unless it has ended by itself
	isRestored     bool
}

func manageServer(m Management) (*managedServer, error) {
	s := &managedServer{port: m.Port, control: &commandControl{Management: m}}
	s.findListener()
	if s.listener == 0 {
		return nil, fmt.Errorf("no process listens at port %d", m.Port)
	}
	if unit := ownUnitOf(readProcessTree(), s.listener); unit != "" {
		s.control = &unitControl{unit: unit}
	}
	return s, nil
}

// findListener brings listener up to date. It notes a crash also if a supervisor has already replaced the process.
func (s *managedServer) findListener() {
	if s.listener != 0 {
		if !hasEnded(s.listener) && statNumber(s.listener, startTimeField) == s.startTime {
			return
		}
		s.crashCause = "its process has ended"
	}
	s.listener = serverAt(s.port)
	s.startTime = statNumber(s.listener, startTimeField)
	s.isOwed = s.isOwed && s.listener == 0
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
	if s.isRestored {
		return errRestored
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
	if s.isRestored {
		return 0, errRestored
	}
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
	s.isOwed = true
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

// restore returns once a server that a fault has ended listens again. No fault is accepted after it.
func (s *managedServer) restore() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isRestored = true
	for end := time.Now().Add(restoreTimeout); ; time.Sleep(serverPollInterval) {
		s.findListener()
		if !s.isOwed {
			return nil
		}
		if time.Now().After(end) {
			return errors.Join(fmt.Errorf("the server does not listen at port %d, although it was started again", s.port), err)
		}
		if s.isDown {
			err = s.startUnlessRunning()
		} else if failure := s.control.errIfStartFailed(); failure != nil {
			s.isDown = true
			err = failure
		}
		if s.isDown {
			time.Sleep(restoreRetryPause)
		}
	}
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
