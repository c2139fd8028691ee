package local

import (
	"fmt"
	"net"
	"testing"
)

func TestPortsStayClaimedWhileNothingListens(t *testing.T) {
	p, err := ReservePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Release()
	var other Ports
	defer other.Release()
	p.HandOver()
	if other.claim(p.Numbers[0]) == nil {
		t.Error("a port was claimed twice")
	}
	server, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", p.Numbers[0]))
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	p.Release()
	if err := other.claim(p.Numbers[0]); err != nil {
		t.Errorf("after Release: %v", err)
	}
}
