package vocab

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A Kind says what the lines of a log are about. Kinds can be combined with |.
type Kind uint8

// The kinds of logs.
const (
	Requests Kind = 1 << iota // operations of a data model, as one line or as a call and a return
	Messages                  // produced and consumed messages
	Locks                     // who got and lost a lock or the lead, also as polled roles
	Polls                     // whom each node named as the leader

	anyKind = Requests | Messages | Locks | Polls
)

// A Role is what a field means.
type Role uint8

// The roles.
const (
	Type Role = iota
	Function
	ID
	Process
	Index
	Call
	Return
	Duration
	Time
	Key
	Scope
	Value
	Input
	Output
	Expected
	New
	Condition
	ExpectedVersion
	Outcome
	Error
	Unknown
	Failed
	Found
	Missing
	Node
	Path
	Version
	Revision
	State
	Follower
	Leader
	Epoch
	Token
	Lease
	Group
	TopicID
	Each
	List

	RoleCount
)

var roleNames = [RoleCount]string{
	Type: "type", Function: "f", ID: "id", Process: "process", Index: "index",
	Call: "call", Return: "return", Duration: "duration", Time: "time",
	Key: "key", Scope: "scope", Value: "value", Input: "input", Output: "output",
	Expected: "expected", New: "new", Condition: "condition", ExpectedVersion: "expected-version",
	Outcome: "outcome", Error: "error", Unknown: "unknown", Failed: "failed", Found: "found", Missing: "missing",
	Node: "node", Path: "path", Version: "version", Revision: "revision",
	State: "role", Follower: "follower", Leader: "leader", Epoch: "epoch",
	Token: "token", Lease: "lease", Group: "group", TopicID: "topic-id", Each: "each", List: "list",
}

// String returns the name that --field takes.
func (r Role) String() string { return roleNames[r] }

// RoleNames lists the names that --field takes, in alphabetical order.
func RoleNames() []string { return slices.Sorted(slices.Values(roleNames[:])) }

// A Test says what the values of a field must be like to have a role. Its text completes "if it has".
type Test string

// The tests. Package infer applies them.
const (
	AnyValues     Test = ""
	SingleValues  Test = "no objects"
	CallWords     Test = "a word for a call"
	FunctionWords Test = "a word for a function"
	OutcomeWords  Test = "a word for success"
	PairingIDs    Test = "the id of an open call in each return"
	Times         Test = "times"
	Lengths       Test = "durations or times"
	Flags         Test = "true or false"
	Numbers       Test = "whole numbers"
	Versions      Test = "whole numbers that change"
	Changing      Test = "values that change"
	NoLabel       Test = "not one value in all lines of a long log"
	Names         Test = "names"
	ChangingNames Test = "names that change"
	ServerNames   Test = "several names for one client"
	NodeNames     Test = "names of nodes"
	Znodes        Test = "paths such as /a"
	RoleWords     Test = "words such as leader and follower"
	Keys          Test = "values that keep each read with its write"
	Amounts       Test = "the amounts of a counter or a bank"
	Payloads      Test = "a different value for each message"
)

// A Rule gives a role to the fields with some names.
type Rule struct {
	Role  Role
	Kinds Kind
	// Names are folded, and the best comes first.
	Names []string
	Test  Test
	// TakesAll is set if all such fields have the role together, as a topic and a partition do. Otherwise a further
	// field has it only if no line has both.
	TakesAll bool
}

func first(role Role, kinds Kind, test Test, names ...string) Rule {
	return Rule{Role: role, Kinds: kinds, Test: test, Names: strings.Fields(strings.Join(names, " "))}
}

func all(role Role, kinds Kind, test Test, names ...string) Rule {
	rule := first(role, kinds, test, names...)
	rule.TakesAll = true
	return rule
}

const (
	clientNames = "process client clientid processid thread threadid threadname worker workerid vu"
	serverNames = "servedby answeredby handledby server serverid servername serveraddr serveraddress serverhost nodeid nodename " +
		"brokerid replica replicaid replicaname memberid endpoint dbhost"
	labelNames = "broker backend upstream instance instanceid"
	hostNames  = "host hostname addr address ip machine target url port"
	valueNames = "value val v"
	topicNames = "topic topicname stream topicpartition tp queue queuename channel partition partitionid part shard"
	flagNames  = "ok isok success succeeded successful acked ack acknowledged confirmed committed applied swapped acquired granted"
)

// Rules is the table of standard names. A field gets the role of the first rule that fits it. A role that is not in
// the table needs --field.
var Rules = []Rule{
	first(Type, anyKind, CallWords, "type kind event eventtype phase stage outcome status"),
	first(Function, anyKind, FunctionWords, "f op operation optype function action method command cmd event eventtype query statement sql verb kind type msg message"),
	first(Process, Requests, SingleValues, clientNames),
	first(Process, Messages, SingleValues, "producer producerid consumer consumerid member memberid", clientNames, "instance pod container"),
	first(ID, anyKind, PairingIDs, "id opid operationid callid requestid reqid op"),
	first(Index, Requests, Numbers, "index"),

	first(Call, anyKind, Times, "call calltime start starttime invoke invoketime begin begintime started startedat startts starttimestamp tstart tsstart sentat"),
	first(Return, anyKind, Times, "return returntime end endtime complete completetime finish ret finishtime ended endedat finished finishedat completedat endts endtimestamp tend tsend"),
	first(Duration, Requests|Messages|Locks, Lengths, "duration elapsed latency took dur lat rtt elapsedtime responsetime requesttime timetaken"),
	first(Time, anyKind, Times, "time timestamp ts t at when date datetime asctime polledat polltime loggedat observedat eventtime createdat", Fold(CollectorTime)),

	all(Unknown, anyKind, Flags, "unknown timedout istimeout timeout"),
	all(Error, anyKind, AnyValues, "error err errno errorcode errmsg errormessage exception rc exitcode"),
	all(Outcome, anyKind, SingleValues, "outcome status statuscode httpstatus code", flagNames),
	all(Outcome, Messages|Locks|Polls, SingleValues, "result"),
	first(Outcome, anyKind, OutcomeWords, "type kind"),
	first(Found, Requests, Flags, "found exists isfound present hasvalue"),
	first(Missing, Requests, Flags, "missing notfound absent isnil isnull"),

	first(Key, Requests, AnyValues, "key k keyname register reg znode"),
	first(Key, Requests, Znodes, "path node"),
	first(Key, Requests, Names, "lock counter queue"),
	first(Path, Requests, Names, "path"),
	first(Expected, Requests, AnyValues, "expected expect expectedvalue old oldvalue from fromaccount src cmp compare"),
	first(New, Requests, AnyValues, "new newvalue to toaccount dst"),
	first(ExpectedVersion, Requests, Numbers, "expectedversion ifversion"),
	first(Version, Requests, Versions, "version"),
	first(Node, Requests, Names, "node", serverNames),
	first(Node, Requests, ChangingNames, labelNames),
	first(Node, Requests, ServerNames, hostNames),
	first(Leader, Requests, NodeNames, "leader leaderid leadername currentleader primary master"),
	first(State, Requests|Locks, RoleWords, "role noderole serverrole replicarole brokerrole instancerole hostrole dbrole raftrole replicationrole",
		"state nodestate serverstate zkserverstate raftstate mode servermode"),
	first(State, Requests|Locks, Flags, "isleader isprimary ismaster iswritableprimary leader primary master"),
	first(Follower, Requests|Locks, Flags, "isfollower isreplica isslave issecondary isstandby inrecovery isinrecovery pgisinrecovery follower replica standby"),
	first(Epoch, Requests|Locks|Polls, Numbers, "leaderepoch leaderterm term raftterm currentterm epoch"),
	first(Group, Requests|Messages, Names, lexicon.ConsumerGroupNames...),
	first(Input, Requests, Amounts, "amount delta by"),
	first(Output, Requests, AnyValues, "output result response outputvalue returnvalue readvalue returned balances"),
	first(Value, Requests, NoLabel, valueNames, "arg argument steps"),
	first(Input, Requests, AnyValues, "input request inputvalue"),
	first(Key, Requests, Keys, "rowid row rowkey pk primarykey id docid documentid recordid objectid itemid entityid account accountid acct userid item object entity document doc resource uri url name keyid"),

	first(Version, Messages, Numbers, "offset"),
	all(Key, Messages, SingleValues, topicNames),
	first(Value, Messages, Payloads, valueNames, "messageid msgid jobid taskid eventid jid message payload msg data body id job task uuid seq sequence key"),
	first(Output, Messages, Payloads, "output"),

	first(Token, Locks, Changing, "fencingtoken fencetoken fence fencing token"),
	first(Lease, Locks, Lengths, "ttl lease leasettl lockttl leaseduration leaselength leasetime leasetimeout expiresin validfor",
		"expires expiresat expireat expiry expiration expirytime leaseexpiry leaseexpires leaseexpiresat leaseend leaseuntil validuntil"),
	first(Node, Locks, ChangingNames, "instance instanceid holder owner identity member participant node nodeid nodename server serverid replica", clientNames,
		"pod podname container host hostname candidate app service who name source pid id addr address endpoint url port"),
	all(Key, Locks, SingleValues, "lock lockname lockpath lockid lockkey lease leasename election resource key path znode"),
	first(Value, Locks, Flags, "value val"),

	first(Leader, Polls, Names, "leader leaderid leadername currentleader primary master"),
	first(Node, Polls, SingleValues, "node", labelNames, serverNames, "askedbroker queriedbroker asked observer reporter source member bootstrap pod container", hostNames),
	all(Key, Polls, SingleValues, "cluster group key range resource", topicNames),
	first(TopicID, Polls, AnyValues, "topicid topicuuid"),

	first(List, anyKind, AnyValues, "operations ops history events entries"),
}

// Rank returns the index of a field's name among the rule's names, or -1. The name of a time may end in its unit.
func (r Rule) Rank(name string) int {
	folded := Fold(LastPart(name))
	whole := Fold(name) // a point may be a separator too, as in group.id
	mayHaveUnit := r.Test == Times || r.Test == Lengths
	return slices.IndexFunc(r.Names, func(standard string) bool {
		unit, hasName := strings.CutPrefix(folded, standard)
		isWithUnit := mayHaveUnit && lexicon.Units[unit] != 0
		return (hasName && (unit == "" || isWithUnit)) || whole == standard
	})
}

// HasStandardName reports whether a field has a standard name for a role, in any kind of log.
func HasStandardName(name string, role Role) bool {
	return slices.ContainsFunc(Rules, func(r Rule) bool { return r.Role == role && r.Rank(name) >= 0 })
}
