package kernel

import (
	"cmp"
	"fmt"
	"math"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
)

// optionName is the level and the number of a socket option.
type optionName struct{ level, number int }

func (n optionName) String() string {
	return cmp.Or(unsupportedOptions[n], fmt.Sprintf("%d of the level %d", n.number, n.level))
}

// socketOption reads and writes a value as C has it. set may be nil.
type socketOption struct {
	get func(*socket) []byte
	set func(*socket, []byte) error
}

// simulatedOptions have their effect.
var simulatedOptions = map[optionName]socketOption{
	{unix.SOL_SOCKET, unix.SO_REUSEADDR}:      switchOption(func(o *memnet.Options) *bool { return &o.ReuseAddress }),
	{unix.SOL_SOCKET, unix.SO_REUSEPORT}:      switchOption(func(o *memnet.Options) *bool { return &o.ReusePort }),
	{unix.SOL_SOCKET, unix.SO_KEEPALIVE}:      switchOption(func(o *memnet.Options) *bool { return &o.KeepAlive }),
	{unix.IPPROTO_IPV6, unix.IPV6_V6ONLY}:     switchOption(func(o *memnet.Options) *bool { return &o.IPv6Only }),
	{unix.SOL_SOCKET, unix.SO_SNDBUF}:         bufferOption(4608, func(o *memnet.Options) *memnet.Buffer { return &o.SendBuffer }),
	{unix.SOL_SOCKET, unix.SO_RCVBUF}:         bufferOption(2304, func(o *memnet.Options) *memnet.Buffer { return &o.ReceiveBuffer }),
	{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE}:     numberOption(1, math.MaxInt16, time.Second, func(o *memnet.Options) *time.Duration { return &o.KeepIdle }),
	{unix.IPPROTO_TCP, unix.TCP_KEEPINTVL}:    numberOption(1, math.MaxInt16, time.Second, func(o *memnet.Options) *time.Duration { return &o.KeepInterval }),
	{unix.IPPROTO_TCP, unix.TCP_KEEPCNT}:      numberOption(1, math.MaxInt8, 1, func(o *memnet.Options) *int { return &o.KeepCount }),
	{unix.IPPROTO_TCP, unix.TCP_SYNCNT}:       numberOption(1, math.MaxInt8, 1, func(o *memnet.Options) *int { return &o.SYNRetries }),
	{unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT}: numberOption(0, math.MaxInt32, time.Millisecond, func(o *memnet.Options) *time.Duration { return &o.UserTimeout }),
	{unix.SOL_SOCKET, unix.SO_RCVTIMEO}:       timeoutOption(func(s *socket) *time.Duration { return &s.receiveTimeout }),
	{unix.SOL_SOCKET, unix.SO_SNDTIMEO}:       timeoutOption(func(s *socket) *time.Duration { return &s.sendTimeout }),
	{unix.SOL_SOCKET, unix.SO_LINGER}:         {get: func(s *socket) []byte { return bytesOf(&s.linger) }, set: (*socket).setLinger},
	{unix.IPPROTO_TCP, unix.TCP_INFO}:         {get: (*socket).tcpInfo},
	{unix.SOL_SOCKET, unix.SO_ERROR}:          readOnlyOption((*socket).takeErrno),
	{unix.SOL_SOCKET, unix.SO_TYPE}:           readOnlyOption(func(s *socket) int { return s.kind }),
	{unix.SOL_SOCKET, unix.SO_DOMAIN}:         readOnlyOption(func(s *socket) int { return s.family }),
	{unix.SOL_SOCKET, unix.SO_PROTOCOL}:       readOnlyOption((*socket).protocol),
	{unix.SOL_SOCKET, unix.SO_ACCEPTCONN}:     readOnlyOption(func(s *socket) int { return oneIf(s.Status().Listening) }),
}

// storedOptions has the defaults of options that are only remembered. controlsFor reads the first four. The others
// change how soon or on which route data is sent, but not whether it arrives.
var storedOptions = map[optionName]int{
	{unix.IPPROTO_IP, unix.IP_PKTINFO}:              0,
	{unix.IPPROTO_IP, unix.IP_RECVTOS}:              0,
	{unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO}:      0,
	{unix.IPPROTO_IPV6, unix.IPV6_RECVTCLASS}:       0,
	{unix.SOL_SOCKET, unix.SO_BROADCAST}:            0,
	{unix.SOL_SOCKET, unix.SO_PRIORITY}:             0,
	{unix.SOL_SOCKET, unix.SO_MARK}:                 0,
	{unix.IPPROTO_TCP, unix.TCP_NODELAY}:            0,
	{unix.IPPROTO_TCP, unix.TCP_CORK}:               0,
	{unix.IPPROTO_TCP, unix.TCP_QUICKACK}:           1,
	{unix.IPPROTO_TCP, unix.TCP_FASTOPEN}:           0,
	{unix.IPPROTO_TCP, unix.TCP_DEFER_ACCEPT}:       0,
	{unix.IPPROTO_TCP, unix.TCP_MAXSEG}:             536,
	{unix.IPPROTO_IP, unix.IP_TOS}:                  0,
	{unix.IPPROTO_IP, unix.IP_TTL}:                  64,
	{unix.IPPROTO_IP, unix.IP_MTU_DISCOVER}:         1,
	{unix.IPPROTO_IP, unix.IP_FREEBIND}:             0,
	{unix.IPPROTO_IP, unix.IP_BIND_ADDRESS_NO_PORT}: 0,
	{unix.IPPROTO_IPV6, unix.IPV6_TCLASS}:           0,
	{unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS}:     64,
	{unix.IPPROTO_IPV6, unix.IPV6_MTU_DISCOVER}:     1,
}

// unsupportedOptions has the names of the common ones. All options that are in no table are unsupported too.
var unsupportedOptions = map[optionName]string{
	{unix.SOL_SOCKET, unix.SO_ATTACH_FILTER}:      "SO_ATTACH_FILTER",
	{unix.SOL_SOCKET, unix.SO_BINDTODEVICE}:       "SO_BINDTODEVICE",
	{unix.SOL_SOCKET, unix.SO_BUSY_POLL}:          "SO_BUSY_POLL",
	{unix.SOL_SOCKET, unix.SO_OOBINLINE}:          "SO_OOBINLINE",
	{unix.SOL_SOCKET, unix.SO_RCVBUFFORCE}:        "SO_RCVBUFFORCE",
	{unix.SOL_SOCKET, unix.SO_RCVLOWAT}:           "SO_RCVLOWAT",
	{unix.SOL_SOCKET, unix.SO_SNDBUFFORCE}:        "SO_SNDBUFFORCE",
	{unix.SOL_SOCKET, unix.SO_TIMESTAMP}:          "SO_TIMESTAMP",
	{unix.SOL_SOCKET, unix.SO_TIMESTAMPING}:       "SO_TIMESTAMPING",
	{unix.SOL_SOCKET, unix.SO_TIMESTAMPNS}:        "SO_TIMESTAMPNS",
	{unix.SOL_SOCKET, unix.SO_ZEROCOPY}:           "SO_ZEROCOPY",
	{unix.IPPROTO_TCP, unix.TCP_CONGESTION}:       "TCP_CONGESTION",
	{unix.IPPROTO_TCP, unix.TCP_FASTOPEN_CONNECT}: "TCP_FASTOPEN_CONNECT",
	{unix.IPPROTO_TCP, unix.TCP_MD5SIG}:           "TCP_MD5SIG",
	{unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT}:    "TCP_NOTSENT_LOWAT",
	{unix.IPPROTO_TCP, unix.TCP_REPAIR}:           "TCP_REPAIR",
	{unix.IPPROTO_UDP, unix.UDP_GRO}:              "UDP_GRO",
	{unix.IPPROTO_UDP, unix.UDP_SEGMENT}:          "UDP_SEGMENT",
	{unix.IPPROTO_IP, unix.IP_ADD_MEMBERSHIP}:     "IP_ADD_MEMBERSHIP",
	{unix.IPPROTO_IP, unix.IP_MULTICAST_LOOP}:     "IP_MULTICAST_LOOP",
	{unix.IPPROTO_IP, unix.IP_RECVERR}:            "IP_RECVERR",
	{unix.IPPROTO_IP, unix.IP_TRANSPARENT}:        "IP_TRANSPARENT",
	{unix.IPPROTO_IPV6, unix.IPV6_JOIN_GROUP}:     "IPV6_JOIN_GROUP",
}

func (c call) findSocketOption(s *socket) (socketOption, error) {
	name := optionName{c.intArg(1), c.intArg(2)}
	if (name.level == unix.IPPROTO_TCP && s.kind != unix.SOCK_STREAM) || (name.level == unix.IPPROTO_IPV6 && s.family != unix.AF_INET6) {
		if c.Number == unix.SYS_GETSOCKOPT && s.family == unix.AF_INET {
			return socketOption{}, syscall.EOPNOTSUPP
		}
		return socketOption{}, syscall.ENOPROTOOPT
	}
	if o, ok := simulatedOptions[name]; ok {
		return o, nil
	}
	if _, ok := storedOptions[name]; ok {
		return storedOption(name), nil
	}
	return socketOption{}, c.refuseUnsupported("the socket option "+name.String(), syscall.ENOPROTOOPT)
}

func (c call) getOption(s *socket) (int, error) {
	o, err := c.findSocketOption(s)
	if err == nil {
		c.resultBufferArg(3).put(o.get(s))
	}
	return 0, err
}

func (c call) setOption(s *socket) (int, error) {
	o, err := c.findSocketOption(s)
	if o.set == nil {
		return 0, cmp.Or[error](err, syscall.ENOPROTOOPT)
	}
	return 0, o.set(s, c.bytesArg(3))
}

func readOnlyOption(get func(*socket) int) socketOption {
	return socketOption{get: func(s *socket) []byte { return bytesOf(new(int32(get(s)))) }}
}

func intOption(get func(*socket) int, set func(*socket, int) error) socketOption {
	o := readOnlyOption(get)
	o.set = func(s *socket, raw []byte) error {
		value, err := decodeCValue[int32](raw)
		if err != nil {
			return err
		}
		return set(s, int(value))
	}
	return o
}

func storedOption(name optionName) socketOption {
	return intOption(func(s *socket) int {
		if value, ok := s.stored[name]; ok {
			return value
		}
		return storedOptions[name]
	}, func(s *socket, value int) error {
		s.stored[name] = value
		return nil
	})
}

// fieldOption converts between a number and a field of memnet.Options.
func fieldOption[T any](field func(*memnet.Options) *T, show func(T) int, parse func(int) (value T, valid bool)) socketOption {
	return intOption(func(s *socket) int { return show(*field(new(s.Options()))) }, func(s *socket, number int) error {
		value, valid := parse(number)
		if !valid {
			return syscall.EINVAL
		}
		o := s.Options()
		*field(&o) = value
		return s.SetOptions(o)
	})
}

func oneIf(on bool) int {
	if on {
		return 1
	}
	return 0
}

func switchOption(field func(*memnet.Options) *bool) socketOption {
	return fieldOption(field, oneIf, func(n int) (bool, bool) { return n != 0, true })
}

func numberOption[T int | time.Duration](minValue, maxValue int, unit T, field func(*memnet.Options) *T) socketOption {
	return fieldOption(field, func(value T) int { return int(value / unit) }, func(n int) (T, bool) {
		return T(n) * unit, minValue <= n && n <= maxValue
	})
}

// bufferOption doubles the size, as Linux does to allow for its bookkeeping.
func bufferOption(minValue int, field func(*memnet.Options) *memnet.Buffer) socketOption {
	const maxValue = 4 << 20 // net.core.rmem_max and wmem_max
	return fieldOption(field, func(b memnet.Buffer) int { return b.Size }, func(n int) (memnet.Buffer, bool) {
		return memnet.Buffer{Size: max(minValue, 2*int(min(uint(n), maxValue))), Fixed: true}, true
	})
}

func timeoutOption(field func(*socket) *time.Duration) socketOption {
	return socketOption{
		get: func(s *socket) []byte { return bytesOf(new(unix.NsecToTimeval(int64(*field(s))))) },
		set: func(s *socket, raw []byte) error {
			timeout, err := decodeCValue[unix.Timeval](raw)
			if err == nil {
				*field(s) = time.Duration(timeout.Nano())
			}
			return err
		},
	}
}

func (s *socket) setLinger(raw []byte) error {
	linger, err := decodeCValue[unix.Linger](raw)
	if err != nil {
		return err
	}
	s.linger = linger
	o := s.Options()
	o.ResetOnClose = linger.Onoff != 0 && linger.Linger == 0
	return s.SetOptions(o)
}

func (s *socket) takeErrno() int {
	if err := s.TakeError(); err != nil {
		return int(errnoOf(err))
	}
	return 0
}

// tcpInfo returns the option TCP_INFO, with a rough state and no statistics. gRPC asks for it on each connection.
func (s *socket) tcpInfo() []byte {
	info := &unix.TCPInfo{State: unix.BPF_TCP_ESTABLISHED}
	_, peer := s.Addresses()
	switch status := s.Status(); {
	case status.Listening:
		info.State = unix.BPF_TCP_LISTEN
	case status.Readiness&memnet.HungUp != 0:
		info.State = unix.BPF_TCP_CLOSE
	case status.Readiness&memnet.ReadHungUp != 0:
		info.State = unix.BPF_TCP_CLOSE_WAIT
	case !peer.IsValid():
		info.State = unix.BPF_TCP_SYN_SENT
	}
	return bytesOf(info)
}
