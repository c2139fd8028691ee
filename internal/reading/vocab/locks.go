package vocab

import (
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A LockEvent is what a line says about its instance.
type LockEvent uint8

const (
	TakesLead LockEvent = iota + 1
	GivesUpLead
	// EndsOrFollows gives up the lead if the instance has it. Otherwise it says nothing.
	EndsOrFollows
	WorksAsLeader
	// IsDown is what a poller logs in place of a role.
	IsDown
	// Renews is a holder that has extended its lease; see IsRenewal.
	Renews
)

// Rejoins is the word of an instance that was restarted. If it had the lead, it lost that at some unknown time before.
const Rejoins = "rejoins"

// LockEvents has the meanings of folded words.
var LockEvents = indexByWord(map[LockEvent]string{
	TakesLead: `leads acquire acquired lock locked lockacquired acquiredlock gotlock granted lockgranted obtained leaseacquired acquiredlease
			elected electedleader leaderelected becameleader becomeleader isleader leader leading startedleading onstartedleading promoted won
			wonelection takeleadership tookleadership gainedleadership leadershipgained leadershipacquired acquiredleadership becameprimary becamemaster`,
	GivesUpLead: `resigns release released unlock unlocked lockreleased releasedlock leasereleased releasedlease resign resigned
			lostleadership leadershiplost lostlock locklost lostlease leaselost stoppedleading onstoppedleading stepdown steppeddown steppingdown demoted
			revoked leadershiprevoked relinquished leadershipreleased releasedleadership`,
	EndsOrFollows: `lost expired leaseexpired lockexpired sessionexpired sessionlost follower becamefollower notleader standby
			crash crashed killed died exit exited shutdown stopped ` + Rejoins,
	WorksAsLeader: "works work worked working didwork",
})

// FoldLockWord is like Fold, but shortens a text such as "successfully acquired the lease" or "no quorum, stepping down"
// to its word in LockEvents.
func FoldLockWord(text string) string {
	folded := Fold(text)
	if LockEvents[folded] != 0 {
		return folded
	}
	var found []string
	for clause := range strings.SplitSeq(text, ", ") {
		short := strings.Join(slices.DeleteFunc(lexicon.Words(clause), func(word string) bool { return slices.Contains(lockFillers, word) }), "")
		// "election stopped" and "election leader" are about no instance.
		if event := LockEvents[short]; (event == TakesLead && short != "leader") || event == GivesUpLead || (clause == text && (short == "lost" || short == "expired")) {
			found = append(found, short)
		}
	}
	if len(found) == 0 || (LockEvents[found[0]] == TakesLead && isContending(text)) || slices.ContainsFunc(found, func(word string) bool { return LockEvents[word] != LockEvents[found[0]] }) {
		return folded
	}
	return found[0]
}

// SaysNotHolding reports whether a word of a lock's log is one of an instance that has no lock, such as "waiting"
// or "acquire_failed".
func SaysNotHolding(word string) bool {
	return IsAboutLifecycle(word) || isContending(word)
}

func isContending(text string) bool {
	contending := strings.Fields("wait waiting try trying attempt attempting retry retrying acquiring campaign campaigning restart restarted")
	return lexicon.MayBeFailure(text) || HasAnyWord(text, contending)
}

// SaysLocked reports whether a word for taking is about a lock or a lease, and not about leadership. folded is the word as
// FoldLockWord returns it, which may have dropped "leadership".
func SaysLocked(folded, word string) bool {
	return lockWords.MatchString(folded) && !leadershipWords.MatchString(Fold(word))
}

var (
	lockWords       = regexp.MustCompile(`acquire|lock|granted|obtained`)
	leadershipWords = regexp.MustCompile(`lead|elect`)
	renewalWords    = regexp.MustCompile(`^(successfully)?(the)?(lock|lease|ttl)?(was)?(renew(ed|s|al)?|extend(ed|s)?|refresh(ed)?|keepalive)(the)?(lock|lease|ttl)?(ok|successfully|succeeded)?$`)
)

// IsRenewal reports whether a word says that a holder has extended its lease.
func IsRenewal(word string) bool { return renewalWords.MatchString(Fold(word)) }

// MayBeHeartbeat reports whether a word that is no plain renewal may be one.
func MayBeHeartbeat(word string) bool {
	return lexicon.MayBeRenewal(word) || HasAnyWord(word, strings.Fields("heartbeat ping touch touched alive prolonged"))
}

// The folded names of the fields with a fencing token, and with the length or the end of a lease.
var (
	tokenNames = strings.Fields("fencingtoken fencetoken fence fencing token")
	leaseNames = strings.Fields(`ttl lease leasettl lockttl leaseduration leaselength leasetime leasetimeout expiresin validfor
		expires expiresat expireat expiry expiration expirytime leaseexpiry leaseexpires leaseexpiresat leaseend leaseuntil validuntil`)
)

// LockCircumstances are the folded names of numbers that are hardly ever a token or a lease, even if their values fit.
var LockCircumstances = strings.Fields("pid tid port latency latencyms elapsed elapsedms took tookms wait waitms waitedms attempt attempts retries")

// NamesLease reports whether a field has a usual name for a lease, perhaps with a unit.
func NamesLease(name string) bool {
	return IsCalled(name, leaseNames...) || slices.ContainsFunc(leaseNames, func(usual string) bool {
		rest, ok := strings.CutPrefix(Fold(LastPart(name)), usual)
		return ok && lexicon.Units[rest] != 0
	})
}

// NamesEnd reports whether the name of a lease's field says that it has a time, and not a length.
func NamesEnd(name string) bool { return HasAnyWord(name, []string{"at", "until", "end"}) }

// lockFillers are the words that FoldLockWord leaves out.
var lockFillers = strings.Fields("lock lease mutex leadership election successfully the a was is has been of as for now")
