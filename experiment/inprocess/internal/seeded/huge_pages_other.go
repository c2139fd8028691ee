//go:build !linux

package seeded

func readAsHugePages(string) {}
