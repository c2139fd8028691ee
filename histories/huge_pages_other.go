//go:build !linux

package histories

func preferHugePages([]Operation) {}
