package verdicts

import "slices"

// The codes for problems that only a run can notice, and that keep it from passing. runDoubts lists them.
const (
	CodeRunFailed        Code = "run-failed"         // The run failed, or ended at a broken invariant.
	CodeUnfinished       Code = "unfinished"         // The run was interrupted or killed.
	CodeStoppedEarly     Code = "stopped-early"      // The run was stopped at a violation, before its time was over.
	CodeNotRestarted     Code = "not-restarted"      // A node did not restart after a fault.
	CodeNodesDown        Code = "nodes-down"         // Nodes were down at the end with no fault in force, so their data is unknown.
	CodeNeverResumed     Code = "never-resumed"      // The last writes did not succeed, although the cluster had time to recover.
	CodeSettledLate      Code = "settled-late"       // The nodes agreed again, but later than --settle allows.
	CodeStarved          Code = "starved"            // The cluster hardly answered, even without faults.
	CodeScheduleUnplayed Code = "schedule-unplayed"  // A line of the schedule was not carried out.
	CodeFaultMissed      Code = "fault-missed"       // The run was too short to inject or to complete a requested fault.
	CodeFaultUnplayed    Code = "fault-unplayed"     // The simulator did not inject a requested fault.
	CodeFaultLeaked      Code = "fault-leaked"       // A partition did not separate the nodes, or a paused or dead node answered.
	CodeNoFault          Code = "no-fault"           // A requested fault never took effect.
	CodeProxiedCut       Code = "proxied-cut"        // Only proxies, which keep connections open, cut off a leader, and nobody took over.
	CodeLeaderUnchanged  Code = "leader-unchanged"   // Faults that were aimed at the leader did not depose it.
	CodeOldLeaderUnasked Code = "old-leader-unasked" // A living leader was replaced, but no request could have shown that it still acted.
	CodeLeaderSilenced   Code = "leader-silenced"    // Like "old-leader-unasked". Only stored verdicts have it.
	CodeMomentMissed     Code = "moment-missed"      // The race that a trouble needs never happened.
	CodeDoubtfulAnswers  Code = "doubtful-answers"   // Answers may have been misread, so violations are not reported.
)

var runDoubts = []Code{
	CodeRunFailed, CodeUnfinished, CodeStoppedEarly, CodeNotRestarted, CodeNodesDown, CodeNeverResumed, CodeSettledLate, CodeStarved,
	CodeScheduleUnplayed, CodeFaultMissed, CodeFaultUnplayed, CodeFaultLeaked, CodeNoFault, CodeProxiedCut,
	CodeLeaderUnchanged, CodeOldLeaderUnasked, CodeLeaderSilenced, CodeMomentMissed, CodeDoubtfulAnswers,
}

// IsRunDoubt reports whether a note of a run with this code turns a pass into undecided.
func IsRunDoubt(code Code) bool { return slices.Contains(runDoubts, code) }

// The codes for the warnings of a run. Each comment also says why a pass is right despite the warning.
const (
	CodeTmpfsEmptied    Code = "tmpfs-emptied"     // A restart erased a tmpfs or a pod's data. Surviving that is more than was asked; a failure becomes undecided.
	CodeEndedAtFailure  Code = "ended-at-failure"  // A run without a given length ended at a violation. Each fault had had its turn, and the final reads followed.
	CodeGuardsOff       Code = "guards-off"        // Guards of a toy system were switched off on purpose, which only makes a failure more likely.
	CodeRateMissed      Code = "rate-missed"       // The clients did not reach the requested rate. All that they did was checked, and an idle run is "starved".
	CodeTryLoad         Code = "try-load"          // Other settings of the load would test more. This is only advice on another warning or doubt.
	CodeUnsent          Code = "unsent"            // Operations were not sent, because the client could not read the value to compare with. They changed nothing.
	CodeSingleBroker    Code = "single-broker"     // The cluster has a single broker. It cannot have a stale leader, so no fault can have missed one.
	CodeNoRecoverySeen  Code = "no-recovery-seen"  // The last writes failed for no longer than a recovery may take. The final reads still check the data.
	CodeNotBack         Code = "not-back"          // A node was slow to recover after a fault. One that stays away is "nodes-down" or "unsettled".
	CodeShutdownTimeout Code = "shutdown-timeout"  // A node did not shut down in time, and was killed. That is the harsher test of its data.
	CodePowerLossMild   Code = "power-loss-mild"   // A power loss spared unsynced data, or found no write to tear, as a real one may. The node still crashed.
	CodePowerLossHarsh  Code = "power-loss-harsh"  // A power loss left files in a state that is unlikely on ext4. Only a run that does not pass has this.
	CodeLeadersAsSeen   Code = "leaders-as-seen"   // What the system committed is unknown, so a leader counts from when a client first saw it. All answers were checked.
	CodeRecovered       Code = "recovered"         // The history was completed from the nodes' disks. A run that did not reach its end is also "unfinished".
	CodeCausesUnchecked Code = "causes-unchecked"  // The files that explain the causes of anomalies could not be read. No answer depends on them.
	CodeLeftovers       Code = "leftovers"         // The run could not remove some of its data. That was after the history had ended.
	CodeSystemRemark    Code = "system-remark"     // A remark on the system's settings or the run's files. It says what was tested, and hides no finding.
	CodeNotLikeDefaults Code = "not-like-defaults" // The run's topic has other settings than the cluster gives the user's. The answer is about the run's topic.
	CodeAlarm           Code = "alarm"             // The history is the evidence for an alarm of stalemate watch. The watch has failed; a check judges only this excerpt.
)
