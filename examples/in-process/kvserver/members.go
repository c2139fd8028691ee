package kvserver

import (
	"net/http"

	"github.com/hashicorp/raft"
)

func voter(host string) raft.Server {
	return raft.Server{ID: raft.ServerID(host), Address: raft.ServerAddress(host + raftPort)}
}

func configurationOf(hosts []string) (c raft.Configuration) {
	for _, host := range hosts {
		c.Servers = append(c.Servers, voter(host))
	}
	return c
}

func (s *server) addMember(r *http.Request) (string, error) {
	v := voter(r.PathValue("host"))
	return "", s.raft.AddVoter(v.ID, v.Address, 0, timeout).Error()
}

func (s *server) removeMember(r *http.Request) (string, error) {
	return "", s.raft.RemoveServer(voter(r.PathValue("host")).ID, 0, timeout).Error()
}
