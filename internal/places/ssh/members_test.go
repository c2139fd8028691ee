package ssh

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

// server returns a server that is connected to some addresses.
func server(program string, ports []int, farEnds ...string) helper.Server {
	s := helper.Server{Program: program, Ports: ports}
	for _, far := range farEnds {
		s.Outgoing = append(s.Outgoing, helper.Connection{Far: netip.MustParseAddrPort(far)})
	}
	return s
}

// membersWith returns hosts with the addresses 10.0.0.1, 10.0.0.2 and so on.
func membersWith(clientPort int, servers ...[]helper.Server) (all []*member) {
	for i, ofHost := range servers {
		host := helper.Host{Addresses: []netip.Addr{netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)})}, Servers: ofHost}
		all = append(all, &member{hostView: hostView{Host: host}, clientPort: clientPort})
	}
	return all
}

func TestFaultsHitOnlyTheServersAndPortsOfTheCluster(t *testing.T) {
	web := server("nginx", []int{8080}, "10.0.0.2:2181", "10.0.0.2:5432")
	database := server("postgres", []int{5432})
	for name, test := range map[string]struct {
		members       []*member
		sparesClients bool
		want          string
	}{
		"only the leader has its port open": {
			membersWith(2181,
				[]helper.Server{web, server("zk", []int{2181, 3888, 41234}, "10.0.0.2:2888")},
				[]helper.Server{database, server("zk", []int{2181, 2888, 3888, 35001})}),
			true, "zk [2888 3888]; zk [2888 3888]",
		},
		"another service has that port on the follower's host": {
			membersWith(2181,
				[]helper.Server{server("other", []int{2888}), server("zk", []int{2181, 3888}, "10.0.0.2:2888")},
				[]helper.Server{server("zk", []int{2181, 2888, 3888})}),
			true, "zk [3888]; zk [2888 3888]",
		},
		"a node uses the port for clients after all": {
			membersWith(2379, []helper.Server{server("etcd", []int{2379, 2380}, "10.0.0.2:2379")}, []helper.Server{server("etcd", []int{2379, 2380})}),
			true, "etcd [2379 2380]; etcd [2379 2380]",
		},
		"each broker has a ZooKeeper beside it": {
			membersWith(9092,
				[]helper.Server{server("zk", []int{2181}, "10.0.0.2:2888"), server("kafka", []int{9092, 39093}, "127.0.0.1:2181"), web},
				[]helper.Server{server("zk", []int{2181, 2888}), server("kafka", []int{9092, 39093}), database}),
			false, "kafka zk [2181 2888 9092 39093]; kafka zk [2181 2888 9092 39093]",
		},
	} {
		calls := chooseServers(test.members)
		var got []string
		for _, m := range test.members {
			text := ""
			for _, s := range m.servers {
				text += s.Program + " "
			}
			got = append(got, text+fmt.Sprint(portsOf(m, test.members, calls, test.sparesClients)))
		}
		if strings.Join(got, "; ") != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestTheStoreOfAManagerHasToBeAmongTheHosts(t *testing.T) {
	for _, test := range []struct {
		store         string
		manager, want int
	}{
		{store: "10.0.0.9:2379", manager: 7, want: 1},
		{store: "10.0.0.2:2379", manager: 7},
		{store: "127.0.0.1:8500", manager: 7},
		{store: "10.0.0.9:389"},
	} {
		database := server("postgres", []int{5432}, test.store)
		database.Manager = test.manager
		members := membersWith(5432, []helper.Server{database}, []helper.Server{server("etcd", []int{2379})})
		chooseServers(members)
		if got := unnamedPartners(members); len(got) != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestAnAddressOfSeveralHostsBelongsToNone(t *testing.T) {
	view := func(name string, addresses ...string) hostView {
		v := hostView{name: name}
		for _, address := range addresses {
			v.Addresses = append(v.Addresses, netip.MustParseAddr(address))
		}
		return v
	}
	views, err := withOwnAddresses([]hostView{view("a", "172.17.0.1", "10.0.0.1"), view("b", "10.0.0.2", "172.17.0.1")})
	if got := fmt.Sprint(views[0].Addresses, views[1].Addresses); err != nil || got != "[10.0.0.1] [10.0.0.2]" {
		t.Errorf("got %s, %v", got, err)
	}
	if _, err := withOwnAddresses([]hostView{view("a", "10.0.0.1"), view("alias", "10.0.0.1")}); err == nil {
		t.Error("one machine under two names is accepted")
	}
}

func TestDestinationsGiveTheNamesOfNodes(t *testing.T) {
	c := Choice{Destinations: []string{"zk1", "admin@10.0.0.2", "ssh://a@corp@zk3.example.com:2222", "ssh://zk4"}}
	if want := []string{"zk1", "10.0.0.2", "zk3.example.com-2222", "zk4"}; c.Check() != nil || !slices.Equal(c.Names(), want) {
		t.Errorf("got %q, %v", c.Names(), c.Check())
	}
	for _, bad := range []string{"", "-oProxyCommand=x", "-l@zk1", "zk1:2181", "../zk1", "zk1,admin@zk1", "ssh://admin:secret@zk1"} {
		if err := (Choice{Destinations: strings.Split(bad, ",")}).Check(); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", bad, err)
		}
	}
}
