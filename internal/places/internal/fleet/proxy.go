package fleet

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

// The numbers of SOCKS5 (RFC 1928).
const (
	socksVersion = 5
	noLogin      = 0
	connect      = 1

	ipv4Address = 1
	nameAddress = 3
	ipv6Address = 4

	succeeded   = 0
	notAllowed  = 2
	unreachable = 4
)

// Proxy returns the host:port of a SOCKS5 proxy for programs that follow advertised addresses. It
// connects only to the members.
func (f *Fleet) Proxy() (string, error) {
	return f.listen(endpoint{}, func(ctx context.Context, client io.ReadWriter) (helper.Conn, error) {
		address, err := readConnect(client)
		if err != nil {
			return nil, err
		}
		var server helper.Conn
		reply := byte(succeeded)
		if to := f.endpointBehind(address); to.port == 0 || !slices.Contains(f.memberNames(), to.host) {
			reply, err = notAllowed, errors.New(address+" is no member")
		} else if server, err = f.dial(ctx, to); err != nil {
			reply = unreachable
		}
		_, _ = client.Write([]byte{socksVersion, reply, 0, ipv4Address, 0, 0, 0, 0, 0, 0}) // the relay notices an error
		return server, err
	})
}

// endpointBehind is like locateAddress, but also knows the addresses that Reach has returned.
func (f *Fleet) endpointBehind(address string) endpoint {
	f.mu.Lock()
	for to, w := range f.forwarders {
		if w.Addr().String() == address {
			f.mu.Unlock()
			return to
		}
	}
	f.mu.Unlock()
	return f.locateAddress(address)
}

// readConnect greets a client, and returns the address that it asks for.
func readConnect(client io.ReadWriter) (address string, err error) {
	read := func(n byte) []byte {
		b := make([]byte, n)
		if err == nil {
			_, err = io.ReadFull(client, b)
		}
		return b
	}
	if version := read(1)[0]; version != socksVersion || !slices.Contains(read(read(1)[0]), noLogin) {
		return "", errors.Join(errors.New("expected SOCKS5 without a login"), err)
	}
	if _, err := client.Write([]byte{socksVersion, noLogin}); err != nil {
		return "", err
	}
	request := read(4)
	var host string
	switch request[3] {
	case ipv4Address:
		host = netip.AddrFrom4([4]byte(read(4))).String()
	case ipv6Address:
		host = netip.AddrFrom16([16]byte(read(16))).String()
	case nameAddress:
		host = string(read(read(1)[0]))
	}
	if request[1] != connect || host == "" {
		return "", errors.Join(errors.New("expected a request to connect"), err)
	}
	port := binary.BigEndian.Uint16(read(2))
	return net.JoinHostPort(host, strconv.Itoa(int(port))), err
}
