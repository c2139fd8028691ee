//go:build !linux

package local

// Only on Linux can this program adopt the processes that lose their parent, and read their marks.

func adopt()               {}
func (mark) applyTo(int)   {}
func (mark) isOn(int) bool { return false }
