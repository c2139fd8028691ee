package kernel

import (
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// This file tells a guest what its next calls would return: see seeded.Forecast. Nothing else runs during its turn,
// so a forecast only has to be renewed before one.

type forecaster struct {
	// mu guards changed, which the network adds to. That has the descriptors whose forecasts are out of date.
	mu      sync.Mutex
	changed []uintptr
	// postsToFiles is set while writes to files cannot fail, and only system calls can see them.
	postsToFiles bool
}

func (f *forecaster) noteChange(fd uintptr) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Contains(f.changed, fd) {
		f.changed = append(f.changed, fd)
	}
}

func (f *forecaster) takeChange() (fd uintptr, found bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	last := len(f.changed) - 1
	if last < 0 {
		return 0, false
	}
	fd = f.changed[last]
	f.changed = f.changed[:last]
	return fd, true
}

func (f *forecaster) noteChangesBy(e *syscallEntry, args [6]uintptr) {
	for i, p := range e.Parameters {
		if p == aFile {
			f.noteChange(args[i])
		}
	}
}

func (g *guest) noteChangeOfFiles() {
	for fd, f := range g.kernel.files {
		if f.opener == g.process {
			g.noteChange(uintptr(fd))
		}
	}
}

func (g *guest) sendForecasts() {
	if posts := !g.habits.Bypassed && g.process.Files.IsIntact(); posts != g.postsToFiles {
		g.postsToFiles = posts
		g.noteChangeOfFiles()
	}
	for fd, found := g.takeChange(); found; fd, found = g.takeChange() {
		if s := g.kernel.socketOf(fd); s != nil {
			g.Foretell(func(input []byte) seeded.Forecast { return g.forecastOfSocket(fd, s, input) })
		} else if fd < seeded.FirstSocket && g.mayUse(int(fd)) {
			g.Foretell(func([]byte) seeded.Forecast { return g.forecastOfFile(fd) })
		}
	}
}

func (g *guest) forecastOfSocket(fd uintptr, s *socket, input []byte) seeded.Forecast {
	if s.kind != unix.SOCK_STREAM || !s.nonblocking {
		return seeded.Forecast{Descriptor: fd}
	}
	o := s.Outlook(input, func() { g.noteChange(fd) })
	return seeded.Forecast{
		Descriptor: fd, IsStream: true, Room: uintptr(o.Room), Unread: uintptr(o.Unread), ThenWaits: o.ThenWaits, NoConnection: o.NoConnection,
	}
}

func (g *guest) forecastOfFile(fd uintptr) seeded.Forecast {
	const room = 1 << 20
	f := g.kernel.files[int(fd)]
	if f == nil { // a standard stream
		if fd != 0 && g.process.redirected[fd] == 0 {
			return seeded.Forecast{Descriptor: fd, Room: room}
		}
		return seeded.Forecast{Descriptor: fd}
	}
	forecast := seeded.Forecast{Descriptor: fd, IsFile: f.mirror != nil}
	if f.output != nil || (g.postsToFiles && f.mirror != nil && g.isWrittenAtOnce(f)) {
		forecast.Room = room
	}
	return forecast
}

// isWrittenAtOnce leaves out a file that is mapped, since the guest might look at its write in the same turn.
func (g *guest) isWrittenAtOnce(f *openFile) bool {
	isMapped := slices.ContainsFunc(g.kernel.mappings, func(m mapping) bool { return m.file.mirror.IsSame(f.mirror) })
	return f.isWritable() && f.flags&simulatedFlags == 0 && f.owner.Files == g.process.Files && !isMapped
}
