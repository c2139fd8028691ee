package fourletter

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// The modes of a server. NotServing and Silent stand for a refusal, and for the lack of an answer.
const (
	Leader     = "leader"
	Follower   = "follower"
	Observer   = "observer"
	Standalone = "standalone"
	ReadOnly   = "read-only"
	NotServing = "not serving"
	Silent     = "silent"
)

// IsMode reports whether a text is one of the modes.
func IsMode(text string) bool {
	return slices.Contains([]string{Leader, Follower, Observer, Standalone, ReadOnly, NotServing, Silent}, text)
}

// Role is what a server takes itself for. Mode may be empty, and Zxid Unknown.
type Role struct {
	Server, Mode string
	Zxid         int64
}

// Epoch returns the number of the leader's term, or 0 if the answer does not show it.
func (r Role) Epoch() int64 { return max(r.Zxid, 0) >> 32 }

// RoleOf returns the role in a status. Keeper's zxids contain no epoch, so they are left out.
func RoleOf(server string, s Status) Role {
	if s.isKeeper() {
		s.Zxid = Unknown
	}
	return Role{server, s.Mode, s.Zxid}
}

func (s Status) isKeeper() bool { return strings.HasPrefix(s.Version, "v") }

// Observes reports whether a server that calls itself standalone is an observer of a leader. Keeper uses that word for
// each server that neither follows nor has followers. One that is really alone has another zxid, or other data.
func (s Status) Observes(leader Status) bool {
	if !s.isKeeper() || s.Mode != Standalone || leader.Mode != Leader {
		return false
	}
	if s.Zxid != Unknown && leader.Zxid != Unknown {
		return Near(s.Zxid, leader.Zxid)
	}
	return Near(s.Znodes, leader.Znodes)
}

// Near reports whether two counts are equal or within a tenth, as the counts of the servers in one
// ensemble usually are within seconds.
func Near(a, b int64) bool { return max(a, b)-min(a, b) <= max(a, b)/10 }

// TroubleKind is a way in which servers are not one ensemble with one leader.
type TroubleKind int

// The kinds of trouble, the worst first.
const (
	// StaleLeader is a leader whose epoch is older than another server's.
	StaleLeader TroubleKind = iota
	// TwoLeaders are leaders whose epochs are unknown. LeadersOfOneEpoch may be one server under two names.
	TwoLeaders
	LeadersOfOneEpoch
	// OldEpoch is a follower or an observer that has none of the writes of its leader's epoch.
	OldEpoch
	// Apart is a standalone server beside others.
	Apart
	NoLeader
	// Absent is a server that does not serve, or did not answer.
	Absent
)

// Trouble is something wrong with the roles.
type Trouble struct {
	Kind TroubleKind
	Text string
	// Roles show it. For a stale leader, they are its own and one of the newest epoch.
	Roles []Role
}

// Troubles returns what is wrong with the roles of an ensemble, the worst first. Each server has one role.
func Troubles(roles []Role) []Trouble {
	in := map[string][]Role{}
	for _, r := range roles {
		in[r.Mode] = append(in[r.Mode], r)
	}
	all := troublesOfLeaders(in[Leader], slices.Concat(in[Leader], in[Follower], in[Observer]))
	add := func(kind TroubleKind, of []Role, ofOne, ofSeveral string) {
		switch names := Servers(of); {
		case len(names) == 1:
			all = append(all, Trouble{kind, fmt.Sprintf(ofOne, names[0]), of})
		case len(names) > 1:
			all = append(all, Trouble{kind, fmt.Sprintf(ofSeveral, strings.Join(names, " and ")), of})
		}
	}
	if len(Servers(roles)) > 1 {
		add(Apart, in[Standalone], "%s is standalone: it is in no ensemble with the others", "%s are standalone: they are in no ensemble")
		if in[Leader] == nil && in[Standalone] == nil && in[""] == nil {
			all = append(all, Trouble{NoLeader, "no leader answered", roles})
		}
	}
	add(Absent, in[NotServing], "%s does not serve requests, as it is in no quorum", "%s do not serve requests, as they are in no quorum")
	add(Absent, in[ReadOnly], "%s is read-only, as it is in no quorum", "%s are read-only, as they are in no quorum")
	add(Absent, in[Silent], "%s did not answer", "%s did not answer")
	return all
}

// QuietLeader returns the server that leads without serving clients, or "". With leaderServes=no, a leader answers just as a
// server without a quorum does. But followers serve only while they have a leader. So if all other servers of an ensemble
// follow in one epoch, the remaining one leads.
func QuietLeader(roles []Role) (server string) {
	var followers []Role
	for _, r := range roles {
		switch {
		case r.Mode == NotServing && server == "":
			server = r.Server
		case r.Mode == Follower && r.Zxid != Unknown && (followers == nil || r.Epoch() == followers[0].Epoch()):
			followers = append(followers, r)
		case r.Mode != Observer:
			return ""
		}
	}
	if len(followers) == 0 || len(followers)%2 == 1 { // an ensemble has an odd number of voters
		return ""
	}
	return server
}

// DescribeQuietLeader says what QuietLeader assumes.
func DescribeQuietLeader(server string) string {
	return "only " + server + " does not serve, and all others follow, so it is taken for a leader with leaderServes=no, and was not checked"
}

// troublesOfLeaders compares the leaders with all members of the ensemble, of which they are the first.
func troublesOfLeaders(leaders, members []Role) (all []Trouble) {
	if leaders == nil {
		return nil
	}
	byEpoch := func(a, b Role) int { return cmp.Compare(a.Epoch(), b.Epoch()) }
	newest := slices.MaxFunc(members, byEpoch)
	var current []Role
	for _, r := range leaders {
		if r.Epoch() == 0 || r.Epoch() == newest.Epoch() {
			current = append(current, r)
		} else {
			all = append(all, staleLeader(r, newest))
		}
	}
	if len(current) == 1 && all == nil {
		return membersOfOldEpochs(current[0], members)
	}
	if len(current) < 2 {
		return all
	}
	text := "more than one leader: " + strings.Join(Servers(current), " and ") + " each say that they lead"
	if epoch := slices.MinFunc(current, byEpoch).Epoch(); epoch > 0 {
		return append(all, Trouble{LeadersOfOneEpoch, fmt.Sprintf("%s epoch %d", text, epoch), current})
	}
	return append(all, Trouble{TwoLeaders, text, current})
}

// firstWrites is how many writes a new leader may have made since a follower was asked.
const firstWrites = 10

// membersOfOldEpochs finds the servers that cannot be following a leader. A follower gets all writes before it serves.
// But it keeps the zxid of the last write through any number of elections, so the leader must have written since.
func membersOfOldEpochs(leader Role, members []Role) (all []Trouble) {
	writes := uint32(leader.Zxid)
	for _, r := range members {
		behind := leader.Epoch() - r.Epoch()
		if r.Epoch() > 0 && ((behind > 1 && writes > 0) || (behind == 1 && writes > firstWrites)) {
			text := fmt.Sprintf("%s is still in epoch %d, although the leader %s has written in epoch %d", r.Server, r.Epoch(), leader.Server, leader.Epoch())
			all = append(all, Trouble{OldEpoch, text, []Role{r, leader}})
		}
	}
	return all
}

func staleLeader(old, newest Role) Trouble {
	format := "%s is a stale leader: it still leads epoch %d, while %s follows epoch %d"
	if newest.Mode == Leader {
		format = "two leaders: %s is a stale leader of epoch %d, while %s leads epoch %d"
	}
	return Trouble{StaleLeader, fmt.Sprintf(format, old.Server, old.Epoch(), newest.Server, newest.Epoch()), []Role{old, newest}}
}

// Servers returns the sorted names of the servers with some roles.
func Servers(roles []Role) (names []string) {
	for _, r := range roles {
		names = append(names, r.Server)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
