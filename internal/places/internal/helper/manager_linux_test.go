package helper

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAnOpenDeviceIsFoundByTheBeginningOfItsPath(t *testing.T) {
	prefix := filepath.Join(t.TempDir(), "watchdog")
	device, err := os.Create(prefix + "0")
	if err != nil {
		t.Fatal(err)
	}
	whileOpen := hasFileOpen(os.Getpid(), prefix)
	device.Close()
	if afterwards := hasFileOpen(os.Getpid(), prefix); !whileOpen || afterwards {
		t.Errorf("it is found while it is open: %v, and afterwards: %v", whileOpen, afterwards)
	}
}
