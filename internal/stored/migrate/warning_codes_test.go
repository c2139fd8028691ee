package migrate

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// released has a warning of each form that b33a7ff, 148db75 and 49b386f could store.
var released = map[histories.Code][]string{
	histories.CodeCutOff: {
		`the text ends before the ']' that closes the history; everything before was read`,
		"the last event is cut off; everything before it was read",
		"the compressed file is cut off; everything before the cut was read",
		"there is no closing line, so the history may be cut off; everything found was read",
		"the last line has no line end, so it may be cut off",
	},
	histories.CodeMiscounted: {
		"the closing line tells of 4 events but there are 3; some are missing or too many",
		"the closing line says 4 events, but there are 3; some are missing or extra",
	},
	histories.CodeNoProcess:     {"no event names a process; all are taken for those of one client"},
	histories.CodeLooksKeyed:    {"every value looks like [key value], and all count as values of one register; try --keyed"},
	histories.CodeTimeBackwards: {"time runs backwards once, first at line 3; the order of the events stands"},
	histories.CodeProcessReused: {"a process goes on after an unknown outcome 2 times, first at line 9; it counts as a new process from there"},
	histories.CodeOtherAnswer:   {"an ok has another value than what was invoked once, first at line 2; it is taken for an answer, and what was invoked for what was written"},
	histories.CodeStrayInfo:     {"a process reports info with nothing invoked once, first at event 0; ignored"},

	verdicts.CodeInternalError: {
		"some anomalies are not shown: internal error: nil map; please report this history",
		"some episodes are not shown: internal error: nil map; please report this history",
	},
	verdicts.CodeNotMeasured: {"staleness not measured on every key: a value is written twice", "staleness not measured of every read: why"},
	verdicts.CodeOpenOrder: {
		"the order of some writes is open, as there are no versions; each lag and number of versions is the least it can have been",
		"the order of some writes is open, as there are no versions; the real lags and numbers of versions may be higher",
	},
	verdicts.CodeBoundUndecided: {"the bound on staleness is not decided: in some orders of the writes a read was too stale"},
	verdicts.CodeNoOverlap:      {"no two operations overlapped in time, so this verdict says little; record several clients at once"},
	verdicts.CodeLateWrite:      {"1 read returned the value of a write of unknown outcome, which must have taken effect late, after other writes: a; b"},
	verdicts.CodeVersionsUnused: {
		"the model counter does not check versions",
		"the versions in steps are not checked: lists show the order of their appends themselves",
		"the client returned versions, which the model set does not check",
	},
	verdicts.CodeInitialUnused: {"the model mine has no Start, so it does not use the initial value"},
	verdicts.CodeTryInitial: {
		"values were read that were never written: if every key held 0 at first, the verdict is linearizable; try --initial '0'",
		"values were read that were never written, perhaps left by an earlier run: if the keys held them at first, the verdict is linearizable; try --initial first-read",
		"if every key held 0 at first, the verdict is linearizable; try --initial 0",
	},
	verdicts.CodeTryModel: {
		"to see which elements were lost and which came twice, try --model message-queue",
		"only the order in which elements were dequeued is wrong; if the system does not promise the oldest first, try --model unordered-queue",
	},
	verdicts.CodeNoFinalReads: {"without final reads, an ephemeral node that never goes is found only if other answers show that its session has ended"},
	verdicts.CodeMaybeLost:    {"a final read missed a write; that counts as lost only if every node returned the key at the end, and none had the write"},
	verdicts.CodeRolledBack:   {"the first lost write is that of 7, acknowledged in event 4; the read in event 9 shows that it was rolled back to 5. More may be lost"},
	verdicts.CodeLostAsFailed: {"lost writes count as failed: a read that returned one returned a value that was never committed"},
	verdicts.CodeLastLists:    {"the system's own log cannot be read; the final lists of all nodes are used instead"},

	verdicts.CodeRunFailed:     {"the run failed: node n1 ended by itself (exit status 1)", "the run failed: /x could not be removed: busy"},
	verdicts.CodeUnsettled:     {"the system had not settled before the final reads"},
	verdicts.CodeNoFinalAnswer: {"no node answered the final reads", "b2 answered none of the final reads over the path broker"},
	verdicts.CodeNotRestarted:  {"n1 did not restart after kill: it did not serve within 30s"},
	verdicts.CodeNeverResumed:  {"writes never resumed: none of 9 succeeded from 2.0 s to 9.0 s, although no fault was in force for 6.0 s of that time; let writers follow the leader"},
	verdicts.CodeScheduleUnplayed: {
		"the schedule was not carried out in full: line 2 was never triggered",
		"the schedule was not carried out in full: n1 did not restart after kill",
	},
	verdicts.CodeNoFault: {
		"no fault took effect: it met no traffic; choose other faults, or make the nodes use only the addresses and folders that stalemate gives them",
		"no fault was injected, although --faults kill was requested; use a longer --time",
		"the run was stopped before its first fault; let it run for longer",
	},
	verdicts.CodeFaultMissed:     {"the fault kill was never injected: in 5s there was time for only 1; use a longer --time"},
	verdicts.CodeRateMissed:      {"the rate of 900 operations per second was not reached: 50 per second completed while no fault was active, and 7 started late because their client was busy; use more --clients"},
	verdicts.CodeUnsent:          {"9 of 20 operations were not sent, because the client could not read the value to compare with"},
	verdicts.CodeLeaderUnchanged: {"the leader never changed under pause-leader, so no deposed leader was tested; if the system elects leaders, use a longer --fault-for or --time"},
	verdicts.CodeNoRecoverySeen:  {"none of the last 4 writes succeeded, from 7.0 s to 9.5 s, so the run does not show that the system recovers; use a longer --time or --fault-rest"},
	verdicts.CodeStoppedEarly:    {"the run was stopped after 2.1s of 30s, because a promise was broken"},
	verdicts.CodeLeadersAsSeen: {
		"a leader counts from when a client was first told of it, since nobody says what the system committed: each lag is the least it can have been, and a change that no client was told of is not judged",
		"what the system committed is not known, so a leader counts from when a client first saw it: real lags may be longer, and changes that no client saw are not checked",
	},
	verdicts.CodeRecovered: {
		"the run ended before its history was complete; it was completed by what the nodes left on their disks",
		"the run ended before its history was complete; the rest was recovered from the disks of the nodes",
	},
	verdicts.CodeCausesUnchecked: {"the causes of anomalies are unknown: no trace", "the causes of anomalies are those of the stored verdict: no trace"},
	verdicts.CodeLeftovers:       {"the topic stalemate-x could not be removed: timeout; try again with: stalemate clean --store store"},
	verdicts.CodeSystemRemark:    {"the verdict is about a topic with replication factor 3, min.insync.replicas=2 (from the cluster) and unclean.leader.election.enable=false (from the cluster)"},
	verdicts.CodeAlarm:           {"alarm of stalemate watch: n1 answered none of the final reads over the path get"},
	verdicts.CodeOther:           {"", "anything else"},
}

func TestReleasedWarningsGetTheirCodes(t *testing.T) {
	doubts := []histories.Code{
		verdicts.CodeRunFailed, verdicts.CodeUnsettled, verdicts.CodeNoFinalAnswer, verdicts.CodeNotRestarted,
		verdicts.CodeNeverResumed, verdicts.CodeScheduleUnplayed, verdicts.CodeNoFault,
	}
	for code, texts := range released {
		for i, n := range notesOf(texts, nil) {
			if n.Code != code || n.Text != texts[i] {
				t.Errorf("%q: got %v, want the code %s", texts[i], n, code)
			}
		}
		if got := wasDoubt(code); got != slices.Contains(doubts, code) {
			t.Errorf("wasDoubt(%s) = %v", code, got)
		}
	}
}

func TestAStoredCodeCountsWhateverTheWording(t *testing.T) {
	stored := []histories.Note{{Code: verdicts.CodeSystemRemark, Text: "the run failed: says the system"}}
	if got := notesOf(histories.Texts(stored), stored); !slices.Equal(got, stored) {
		t.Errorf("got %v", got)
	}
}
