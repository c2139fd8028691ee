package netns

import (
	"os"
	"slices"
)

// Wire is the far end of a namespace's interface. It implements links.Wire.
type Wire struct{ *os.File }

// hardwareAddress is the Ethernet address of every namespace. They do not use ARP, and so send their
// frames to that address too.
var hardwareAddress = []byte{2, 0, 0, 0, 0, 1}

// Header returns what precedes an IPv4 packet that has all its checksums: an empty virtio_net_hdr
// and an Ethernet header.
func (Wire) Header() []byte { return header }

var header = slices.Concat(make([]byte, 10), hardwareAddress, hardwareAddress, []byte{8, 0})
