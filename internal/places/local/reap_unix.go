//go:build unix && !linux

package local

// reap waits until the process has ended, then ends what it left behind in its group.
//
// These systems have no portable way to wait without reaping, so the process is gone before mu is taken. A signal that
// is sent in between gets ErrExited from signalGroup. The group's id may then be free, but only a group that got the same
// id within that instant could be hit.
func (p *Process) reap() {
	err := p.cmd.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.exited = true
	_, _ = signalGroup(p.Pid(), p.mark, signalKill)
	p.err = err
}
