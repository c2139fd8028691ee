package histories

import "slices"

// A node may say with each answer whether it leads. That is an observation, and no change of leader:
// the checker infers the elections from all answers together.

// Role is what a node took itself for when it answered.
type Role uint8

// The roles. The zero value says that the answer did not tell.
const (
	UnknownRole Role = iota
	LeaderRole
	FollowerRole
)

// RoleAnswer is what a node said about who leads, in its answer to one operation.
type RoleAnswer struct {
	Role Role
	// Leader is the node that it took for the leader, or "".
	Leader string
	// Epoch is the system's number for the term that the node knew, if it told one.
	Epoch Version
	// IsOfKey is set if the answer is about the leader of the operation's key, and not of the cluster.
	IsOfKey bool
}

// The fields of a completion that hold a RoleAnswer.
const (
	fieldSaidRole   = "said-role"
	fieldSaidLeader = "said-leader"
	fieldSaidEpoch  = "said-epoch"
	fieldSaidOfKey  = "said-of-key"
)

// roleNames has the values of the field said-role, by Role.
var roleNames = []string{LeaderRole: "leader", FollowerRole: "follower"}

// IsRoleAnswerField reports whether an additional field of a completion is one of [RoleAnswer.Fields].
func IsRoleAnswerField(name string) bool {
	return name == fieldSaidRole || name == fieldSaidLeader || name == fieldSaidEpoch || name == fieldSaidOfKey
}

// Fields returns what records the answer in Event.Extra of an operation's completion.
func (a RoleAnswer) Fields() (fields []Field) {
	if a.Role != UnknownRole {
		fields = append(fields, Field{fieldSaidRole, String(roleNames[a.Role])})
	}
	if a.Leader != "" {
		fields = append(fields, Field{fieldSaidLeader, String(a.Leader)})
	}
	if epoch, known := a.Epoch.Get(); known {
		fields = append(fields, Field{fieldSaidEpoch, Int(epoch)})
	}
	if a.IsOfKey {
		fields = append(fields, Field{fieldSaidOfKey, Bool(true)})
	}
	return fields
}

// roleTable stores the RoleAnswer of each completion, because Operation has no room for it.
type roleTable struct {
	// byPosition has, for each position in the history, 1 + the index into answers, or 0 if the event
	// has no answer. It ends at the last event that has one.
	byPosition []int32
	answers    []RoleAnswer
	index      map[RoleAnswer]int32 // from an answer to 1 + its index into answers
	// lastFields are the additional fields of the last event with an answer. The next event often has the same.
	lastFields []Field
}

// recordEvent stores the answer of e, if it has one. Positions must increase from call to call.
func (t *roleTable) recordEvent(e *Event, position int32) {
	if e.Type != Invoke && slices.Equal(e.Extra, t.lastFields) {
		t.setAnswer(position, t.byPosition[len(t.byPosition)-1])
		return
	}
	role, _ := e.extraField(fieldSaidRole).Name()
	leader, _ := e.extraField(fieldSaidLeader).Name()
	epoch := e.numberField(fieldSaidEpoch)
	saysNothing := role == "" && leader == "" && epoch == Version{}
	if e.Type == Invoke || saysNothing {
		return
	}
	a := RoleAnswer{
		Role:    Role(max(0, slices.Index(roleNames, role))),
		Leader:  leader,
		Epoch:   epoch,
		IsOfKey: e.extraField(fieldSaidOfKey) == Bool(true),
	}
	if t.index == nil {
		t.index = map[RoleAnswer]int32{}
	}
	if t.index[a] == 0 {
		t.answers = append(t.answers, a)
		t.index[a] = int32(len(t.answers))
	}
	t.lastFields = append(t.lastFields[:0], e.Extra...)
	t.setAnswer(position, t.index[a])
}

func (t *roleTable) setAnswer(position, number int32) {
	if int(position) >= cap(t.byPosition) { // append would grow a large table by only a quarter, and so copy it often
		t.byPosition = slices.Grow(t.byPosition, int(position)+1)
	}
	t.byPosition = t.byPosition[:position+1]
	t.byPosition[position] = number
}

// HasRoleAnswers reports whether any answer says who leads, or in which epoch.
func (h *History) HasRoleAnswers() bool { return len(h.roles.answers) > 0 }

// RoleAnswerOf returns what the node of an operation said about who leads. If the node only named a
// leader, Role says whether it named itself.
//
// The result is the zero value if the operation names no node, or got no answer: after a timeout, a
// client can only log what it believed before. A node that refuses a request as a follower did answer.
// Any other refusal does not count, since it may be such a belief too, unless the operation was Declined.
func (h *History) RoleAnswerOf(op *Operation) RoleAnswer {
	t := &h.roles
	if op.Node == 0 || op.Completed < 0 || int(op.Completed) >= len(t.byPosition) || t.byPosition[op.Completed] == 0 {
		return RoleAnswer{}
	}
	a := t.answers[t.byPosition[op.Completed]-1]
	switch {
	case a.Role != UnknownRole || a.Leader == "":
	case a.Leader == h.Nodes[op.Node]:
		a.Role = LeaderRole
	default:
		a.Role = FollowerRole
	}
	if a.Role != FollowerRole && !op.IsAnswered() {
		return RoleAnswer{}
	}
	return a
}
