package seeded

// testedVersions are the releases of Go for which the places hold, and testedPlatform is where they are tested.
var testedVersions = []string{"go1.26", "go1.27"}

const testedPlatform = "linux/amd64"

// An insertionPoint is where the overlay inserts code into Go's source.
type insertionPoint struct {
	// in names a function, a method such as timer.modify, or a struct. If it is empty, the code goes right
	// after the only occurrence of the text after, as in assembly or in a directive.
	file, in string
	// The code goes to the end of a struct, or to the beginning of a function. If one of these is set, it goes
	// before or after the only simple statement that has this text.
	before, after string
	code          string
}

// A sourceChange has the insertion points that serve one purpose.
type sourceChange struct {
	reason string
	places []insertionPoint
}

// changes is all that the overlay does to Go's source. Code in other packages knows the runtime by the name seeded.
var changes = []sourceChange{
	{"Goroutines and timers inherit a process and a source of random numbers.", []insertionPoint{
		{file: "runtime/runtime2.go", in: "g", code: "seeded seededGoroutine"},
		{file: "runtime/time.go", in: "timer", code: "seeded seededTimer"},
		{file: "runtime/proc.go", in: "newproc1", after: "newg.bubble", code: "newg.seeded = seededGoroutine{seededOrigin: callergp.seeded.heir()}"},
		{file: "runtime/time.go", in: "timer.modify", code: "when, period = seededSetTimer(t, when, period)"},
		{file: "runtime/time.go", in: "timer.unlockAndRun", code: "seededExpire(t)"},
	}},
	{"One goroutine has the turn, until it waits or ends.", []insertionPoint{
		{file: "runtime/proc.go", in: "newproc", code: "if seededOwns(getg()) { seededGo(fn, sys.GetCallerPC()); return }"},
		{file: "runtime/proc.go", in: "ready", code: "if seededEnqueue(gp) { return }"},
		{file: "runtime/proc.go", in: "park_m", before: "schedule()", code: "seededParked(gp)"},
		{file: "runtime/proc.go", in: "goexit0", code: "seededEnded(gp)"},
		{file: "runtime/proc.go", in: "Gosched", code: "if seededOwns(getg()) { seededYield(); return }"},
		{file: "runtime/synctest.go", in: "synctestBubble.changegstatus", code: "if bubble.root == nil { return }"},
	}},
	{"The lock of a descriptor is a mutex of the program, not one of the runtime.", []insertionPoint{
		{file: "runtime/sema.go", in: "poll_runtime_Semacquire", code: "if seededOwns(getg()) { internal_sync_runtime_SemacquireMutex(addr, false, 0); return }"},
	}},
	{"The clock is the same in each play, and two readings differ. A mutex reads it to be fair.", []insertionPoint{
		{file: "runtime/time.go", in: "time_runtimeNow", code: "if getg().bubble == nil || seededOwns(getg()) { return seededNow(seededCallerOfCaller(getfp())) }"},
		{file: "runtime/sema.go", in: "internal_sync_nanotime", code: "if seededOwns(getg()) { return seededRun.bubble.now }"},
	}},
	{"Each node has a monotonic clock of its own. Its readings are not compared with real ones from before the run.", []insertionPoint{
		{file: "runtime/time.go", in: "timer.unlockAndRun", before: "f(arg, seq, delay)", code: "if seededOwnClock() != nil { delay = 0 }"},
		{file: "time/time.go", in: "Now", after: "startNano", code: "if runtimeIsBubbled() { mono += startNano }"},
		{file: "time/time.go", in: "Time.After", code: "t.seededAlign(&u)"},
		{file: "time/time.go", in: "Time.Before", code: "t.seededAlign(&u)"},
		{file: "time/time.go", in: "Time.Compare", code: "t.seededAlign(&u)"},
		{file: "time/time.go", in: "Time.Equal", code: "t.seededAlign(&u)"},
		{file: "time/time.go", in: "Time.Sub", code: "t.seededAlign(&u)"},
	}},
	{"Libraries that reach a clock with go:linkname or in assembly get the node's clock.", []insertionPoint{
		{file: "runtime/time_nofake.go", after: "//go:linkname nanotime", code: " runtime.realNanotime"},
		{file: "runtime/timeasm.go", after: "//go:linkname time_now time.now", code: "Real"},
		{file: "runtime/time_linux_amd64.s", after: "TEXT time·now", code: "Real"},
		{file: "syscall/asm_linux_amd64.s", after: "TEXT ·gettimeofday", code: "(SB),NOSPLIT,$0-16; JMP ·seededGettimeofday(SB); TEXT ·unusedGettimeofday"},
	}},
	{"A goroutine that polls lets time pass.", []insertionPoint{
		{file: "sync/atomic/type.go", in: "Bool.Load", code: "seeded.SeededLoad()"},
		{file: "sync/atomic/type.go", in: "Int32.Load", code: "seeded.SeededLoad()"},
		{file: "sync/atomic/type.go", in: "Int64.Load", code: "seeded.SeededLoad()"},
		{file: "sync/atomic/type.go", in: "Uint32.Load", code: "seeded.SeededLoad()"},
		{file: "sync/atomic/type.go", in: "Uint64.Load", code: "seeded.SeededLoad()"},
		{file: "sync/atomic/value.go", in: "Value.Load", code: "seeded.SeededPolls()"},
		{file: "context/context.go", in: "cancelCtx.Err", code: "seeded.SeededPolls()"},
		{file: "runtime/chan.go", in: "chanrecv1", code: "seededPollsAt(sys.GetCallerPC())"},
		{file: "runtime/chan.go", in: "chanrecv2", code: "seededPollsAt(sys.GetCallerPC())"},
		{file: "runtime/chan.go", in: "selectnbrecv", code: "seededPollsAt(sys.GetCallerPC())"},
		{file: "runtime/chan.go", in: "selectnbsend", code: "seededPollsAt(sys.GetCallerPC())"},
	}},
	{"The holder of each lock is known. A goroutine that holds none may be held up before it locks, sends or selects.", []insertionPoint{
		{file: "sync/mutex.go", in: "Mutex.Lock", code: "seeded.SeededLock(seeded.SeededAddressOf(m))"},
		{file: "sync/mutex.go", in: "Mutex.TryLock", code: "seeded.SeededPolls(); return m.mu.TryLock() && seeded.SeededGotLock(seeded.SeededAddressOf(m))"},
		{file: "sync/mutex.go", in: "Mutex.Unlock", code: "seeded.SeededUnlock(seeded.SeededAddressOf(m))"},
		{file: "sync/rwmutex.go", in: "RWMutex.Lock", code: "seeded.SeededLock(seeded.SeededAddressOf(rw))"},
		{file: "sync/rwmutex.go", in: "RWMutex.RLock", code: "seeded.SeededLock(seeded.SeededAddressOf(rw))"},
		{file: "sync/rwmutex.go", in: "RWMutex.TryLock", before: "return true", code: "seeded.SeededGotLock(seeded.SeededAddressOf(rw))"},
		{file: "sync/rwmutex.go", in: "RWMutex.TryRLock", before: "return true", code: "seeded.SeededGotLock(seeded.SeededAddressOf(rw))"},
		{file: "sync/rwmutex.go", in: "RWMutex.Unlock", code: "seeded.SeededUnlock(seeded.SeededAddressOf(rw))"},
		{file: "sync/rwmutex.go", in: "RWMutex.RUnlock", code: "seeded.SeededUnlock(seeded.SeededAddressOf(rw))"},
		{file: "runtime/chan.go", in: "chansend1", code: "seededMayPreempt(sys.GetCallerPC())"},
		{file: "runtime/select.go", in: "selectgo", code: "seededMayPreempt(sys.GetCallerPC())"},
	}},
	{"All random numbers follow from the seed, also those that init functions draw.", []insertionPoint{
		{file: "runtime/rand.go", in: "randinit", before: "state.Init", code: "clear(seed[:])"},
		{file: "runtime/rand.go", in: "rand", code: "if getg().seeded.key != 0 { return getg().seeded.draw(seededOthers) }"},
		{file: "runtime/rand.go", in: "maps_rand", code: "return seededMapRandom()"},
		{file: "runtime/select.go", in: "selectgo", after: "cheaprandn", code: "j = uint32(gp.seeded.draw(seededSelects) % uint64(norder+1))"},
		{file: "runtime/time.go", in: "timer.maybeAdd", after: "t.rand", code: "t.rand = uint32(t.seeded.key)"},
		{file: "math/rand/rand.go", in: "runtimeSource.Int63", code: "return int64(seeded.SeededRandom() >> 1)"},
		{file: "math/rand/rand.go", in: "runtimeSource.Uint64", code: "return seeded.SeededRandom()"},
		{file: "math/rand/v2/rand.go", in: "runtimeSource.Uint64", code: "return seeded.SeededRandom()"},
		{file: "crypto/internal/sysrand/rand.go", in: "Read", code: "for i := range b { b[i] = byte(seeded.SeededRandom()) }; return"},
	}},
	{"Addresses differ between plays, so they neither order a map nor are printed.", []insertionPoint{
		{file: "runtime/mprof.go", in: "Stack", code: "if !all && seededInNode() { return seededStack(buf) }"},
		{file: "fmt/print.go", in: "pp.fmtPointer", after: "UnsafePointer()", code: "u = seeded.SeededAddress(value.UnsafePointer())"},
		{file: "internal/runtime/maps/runtime.go", in: "runtime_mapassign", code: "seededPut(typ, key)"},
		{file: "internal/runtime/maps/runtime_fast64.go", in: "runtime_mapassign_fast64ptr", code: "seededPut(typ, unsafe.Pointer(&key))"},
		{file: "internal/runtime/maps/table.go", in: "Iter.Init", after: "it.clearSeq", code: "it.seededList()"},
		{file: "internal/runtime/maps/table.go", in: "Iter.Next", code: "if it.dirIdx == seededListed { it.seededNext(); return }"},
	}},
	{"A program cannot see when garbage is collected.", []insertionPoint{
		{file: "sync/pool.go", in: "poolCleanup", code: "return"},
		{file: "runtime/mfinal.go", in: "SetFinalizer", code: "if seededOwns(getg()) && finalizer != nil { return }"},
		{file: "runtime/mcleanup.go", in: "AddCleanup", code: "if seededOwns(getg()) { return Cleanup{} }"},
		{file: "runtime/mgc.go", in: "GC", code: "if seededOwns(getg()) { return }"},
	}},
	{"Each run has a new heap, whose page faults would take a tenth of its time.", []insertionPoint{
		{file: "runtime/mem_linux.go", in: "sysMapOS", after: "setVMAName(", code: "sysHugePageOS(v, n)"},
	}},
	{"All machines look alike, and one processor is used.", []insertionPoint{
		{file: "runtime/debug.go", in: "GOMAXPROCS", code: "n = 0"},
		{file: "runtime/debug.go", in: "NumCPU", code: "return 4"},
		{file: "net/sock_linux.go", in: "maxListenerBacklog", code: "return 4096"},
		{file: "os/exec.go", in: "Getpid", code: "return seeded.SeededPid()"},
	}},
	{"A killed node takes nothing with it that others need: a value from a channel, a semaphore, a library's one goroutine, or a pooled connection.", []insertionPoint{
		{file: "runtime/chan.go", in: "waitq.dequeue", before: "return sgp", code: "if sgp.g.seeded.state() == processKilled { continue }"},
		{file: "runtime/chan.go", in: "chansend1", after: "chansend(", code: "seededNoteToken(c, true)"},
		{file: "runtime/chan.go", in: "chanrecv1", after: "chanrecv(", code: "seededNoteToken(c, false)"},
		{file: "sync/once.go", in: "Once.doSlow", code: "defer seeded.SeededShare(o, o.servesAll)()"},
		{file: "sync/once.go", in: "Once", code: "servesAll bool"},
		{file: "sync/oncefunc.go", in: "OnceFunc", before: "return func", code: "d.once.servesAll = seeded.SeededServesAll()"},
		{file: "sync/oncefunc.go", in: "OnceValue", before: "return func", code: "d.once.servesAll = seeded.SeededServesAll()"},
		{file: "sync/oncefunc.go", in: "OnceValues", before: "return func", code: "d.once.servesAll = seeded.SeededServesAll()"},
		{file: "net/http/transport.go", in: "connectMethod.key", before: "return", code: "proxyStr += fmt.Sprint(seeded.SeededProcess())"},
	}},
	{"Closing a socket does not wait for its reader, whose node may be killed. A shared pool closes those of all nodes.", []insertionPoint{
		{file: "internal/poll/fd_unix.go", in: "FD.Close", before: "fd.pd.evict()", code: "if seeded.IsSocket(uintptr(fd.Sysfd)) { fd.pd.evict(); return fd.decref() }"},
	}},
	{"An exit or a panic ends only its node.", []insertionPoint{
		{file: "os/proc.go", in: "Exit", code: "if seeded.SeededProcess() != 0 { seeded.SeededHooks.Exit(code) }"},
		{file: "runtime/panic.go", in: "gopanic", before: "preprintpanics(", code: "if seededInNode() { SeededHooks.panicked(e) }"},
	}},
	{"A node gets only the signals that it sends itself. Waiting for real ones would stop the clock.", []insertionPoint{
		{file: "os/signal/signal.go", in: "Notify", code: "if seeded.SeededProcess() != 0 { seededNotify(c, sig); return }"},
		{file: "os/signal/signal.go", in: "Ignore", code: "if seeded.SeededProcess() != 0 { seededCancel(nil, sig); seededNotify(nil, sig); return }"},
		{file: "os/signal/signal.go", in: "Reset", code: "if seeded.SeededProcess() != 0 { seededCancel(nil, sig); return }"},
		{file: "os/signal/signal.go", in: "Stop", code: "if seeded.SeededProcess() != 0 { seededCancel(c, nil); return }"},
	}},
	{"The user learns of code that our kernel does not see.", []insertionPoint{
		{file: "runtime/cgocall.go", in: "cgocall", code: "if SeededHasKernel() { seededNoticeC(sys.GetCallerPC()) }"},
		{file: "syscall/exec_unix.go", in: "forkExec", code: "seeded.SeededNotice(seeded.StartedChild)"},
	}},
	{"System calls go to our kernel. Those of golang.org/x/sys come here too.", []insertionPoint{
		{file: "runtime/proc.go", in: "entersyscall", code: "if SeededHasKernel() { seededDirectCall(sys.GetCallerPC(), getcallerfp()) }"},
		{file: "internal/syscall/unix/fcntl_unix.go", in: "Fcntl", code: "if seeded.SeededHasKernel() { return syscall.SeededFcntl(fd, cmd, arg) }"},
		{file: "syscall/zsyscall_linux_amd64.go", in: "Umask", code: "if seeded.SeededHasKernel() { old, _, _ := seededCall(SYS_UMASK, uintptr(mask), 0, 0, 0, 0, 0); return int(old) }"},
		{file: "syscall/syscall_linux.go", in: "Syscall", code: "if seeded.SeededHasKernel() { return seededCall(trap, a1, a2, a3, 0, 0, 0) }"},
		{file: "syscall/syscall_linux.go", in: "Syscall6", code: "if seeded.SeededHasKernel() { return seededCall(trap, a1, a2, a3, a4, a5, a6) }"},
		{file: "syscall/syscall_linux.go", in: "RawSyscall6", code: "if seeded.SeededHasKernel() { return seededCall(trap, a1, a2, a3, a4, a5, a6) }"},
	}},
	{"Our kernel tells when its sockets and pipes are ready.", []insertionPoint{
		{file: pollFile, in: "pollDesc.init", code: "if pd.runtimeCtx = seeded.SeededPollOpen(fd.Sysfd); pd.runtimeCtx != 0 { return nil }"},
		{file: pollFile, in: "pollDesc.close", code: "if seeded.SeededIsPolled(pd.runtimeCtx) { pd.runtimeCtx = 0 }"},
		{file: pollFile, in: "pollDesc.evict", code: "if seeded.SeededIsPolled(pd.runtimeCtx) { seeded.SeededPoll(seeded.PollUnblock, pd.runtimeCtx, 0, 0); return }"},
		{file: pollFile, in: "pollDesc.prepare", code: "if seeded.SeededIsPolled(pd.runtimeCtx) { return convertErr(seeded.SeededPoll(seeded.PollCheck, pd.runtimeCtx, mode, 0), isFile) }"},
		{file: pollFile, in: "pollDesc.wait", code: "if seeded.SeededIsPolled(pd.runtimeCtx) { return convertErr(seeded.SeededPoll(seeded.PollWait, pd.runtimeCtx, mode, 0), isFile) }"},
		{file: pollFile, in: "setDeadlineImpl", before: "runtime_pollSetDeadline", code: "if seeded.SeededIsPolled(fd.pd.runtimeCtx) { seeded.SeededPoll(seeded.PollSetDeadline, fd.pd.runtimeCtx, mode, d); return nil }"},
	}},
	{"A guest is a node of its own, whose descriptors are in its host.", []insertionPoint{
		{file: "syscall/exec_unix.go", in: "forkExec", before: "acquireForkLock()", code: "if seeded.SeededIsGuest() && seeded.SeededHasKernel() { return seededForkExec(argv0, argv, *attr) }"},
		{file: "syscall/zsyscall_linux_amd64.go", in: "Getpid", code: "if seeded.SeededIsGuest() { return seeded.SeededPid() }"},
		{file: "os/file_unix.go", in: "newFile", code: "if kind == kindOpenFile && seeded.SeededIsGuest() && seeded.SeededPollOpen(fd) == 0 { kind = kindNoPoll }"},
	}},
	{"A wait for the turn is a short system call, after which the runtime's monitor would wake every 20 microseconds.", []insertionPoint{
		{file: "runtime/proc.go", in: "sysmon", before: "usleep(delay)", code: "if SeededHooks.passesTurns { delay = 50 * 1000 }"},
	}},
	{"Names and interfaces are those of our network. The resolver of the C library would reach the real one.", []insertionPoint{
		{file: "net/lookup.go", in: "Resolver.lookupIPAddr", code: "if r.seededAsksKernel(host) { return seededLookup(host) }"},
		{file: "net/lookup.go", in: "Resolver.LookupHost", code: "if r.seededAsksKernel(host) { return seededLookupHost(host) }"},
		{file: "net/lookup_unix.go", in: "Resolver.lookupAddr", code: "if r.seededHasNoServer() { return seededLookupAddr(addr) }"},
		{file: "net/lookup_unix.go", in: "Resolver.lookupCNAME", code: "if r.seededHasNoServer() { return seededLookupCNAME(name) }"},
		{file: "net/dnsclient_unix.go", in: "Resolver.lookup", code: `if r.seededHasNoServer() { return dnsmessage.Parser{}, "", seededNoRecords(name) }`},
		{file: "net/conf.go", in: "conf.mustUseGoResolver", code: "if seeded.SeededHasKernel() { return true }"},
		{file: "net/interface_linux.go", in: "interfaceTable", code: "if seeded.SeededHasKernel() { return seededInterfaces(), nil }"},
		{file: "net/interface_linux.go", in: "interfaceAddrTable", code: "if seeded.SeededHasKernel() { return seededAddresses(ifi), nil }"},
	}},
}

const pollFile = "internal/poll/fd_poll_runtime.go"
