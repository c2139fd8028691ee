//go:build !linux

package docker

import (
	"errors"
	"net/netip"
)

func reapOrphans()                 {}
func checkFilters() error          { return errors.ErrUnsupported }
func signalNode(bool) error        { return errors.ErrUnsupported }
func blackhole(netip.Addr) error   { return errors.ErrUnsupported }
func unblackhole(netip.Addr) error { return errors.ErrUnsupported }

func dialled() (string, error) { return "", checkFilters() }

func readFileOfFirst(string) ([]byte, error) { return nil, errors.ErrUnsupported }
