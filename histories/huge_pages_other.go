//go:build !linux

package histories

// preferHugePages is an optimization for Linux (see huge_pages_linux.go), and does nothing here.
func preferHugePages([]Operation) {}
