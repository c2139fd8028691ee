//go:build linux && amd64

package main

import (
	"testing"

	"example.com/in-process/bench"
)

func TestOneTry(t *testing.T) { bench.OneTry(t, cluster) }
