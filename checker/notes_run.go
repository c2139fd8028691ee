package checker

// The codes for problems that only a run can notice. The first group are doubts, and the second
// group are warnings.
const (
	CodeRunFailed        Code = "run-failed"        // The run failed, or ended at a broken invariant.
	CodeUnfinished       Code = "unfinished"        // The run was interrupted or killed.
	CodeNotRestarted     Code = "not-restarted"     // A node did not restart after a fault.
	CodeNeverResumed     Code = "never-resumed"     // The last writes did not succeed, although the cluster had time to recover.
	CodeStarved          Code = "starved"           // The cluster hardly answered, even without faults.
	CodeScheduleUnplayed Code = "schedule-unplayed" // A line of the schedule was not carried out.
	CodeFaultLeaked      Code = "fault-leaked"      // A partition did not separate the nodes, or a paused or dead node answered.
	CodeNoFault          Code = "no-fault"          // No requested fault took effect.
	CodeProxiedCut       Code = "proxied-cut"       // Only proxies, which keep connections open, cut off a leader, and nobody took over.
	CodeDoubtfulAnswers  Code = "doubtful-answers"  // Answers may have been misread, so violations are not reported.
	CodeMomentMissed     Code = "moment-missed"     // The race that a trouble needs never happened. In the simulator this is only a warning.
	CodeTmpfsEmptied     Code = "tmpfs-emptied"     // A restart erased a tmpfs or a pod's data. In a run that passes this is only a warning.

	CodeFaultMissed     Code = "fault-missed"     // The run was too short to inject or to complete a requested fault.
	CodeFaultUnplayed   Code = "fault-unplayed"   // The simulator did not inject a requested fault.
	CodeGuardsOff       Code = "guards-off"       // Guards of a toy system were switched off.
	CodeRateMissed      Code = "rate-missed"      // The clients did not reach the requested rate of operations.
	CodeTryLoad         Code = "try-load"         // Other settings of the load would test more, and the text says which.
	CodeUnsent          Code = "unsent"           // Operations were not sent, because the client could not read the value to compare with.
	CodeLeaderUnchanged Code = "leader-unchanged" // Faults that were aimed at the leader did not depose it.
	CodeLeaderSilenced  Code = "leader-silenced"  // The run's own write kept an old leader from answering.
	CodeSingleBroker    Code = "single-broker"    // The cluster has a single broker, so it cannot have a stale leader.
	CodeNoRecoverySeen  Code = "no-recovery-seen" // The last writes failed, and the run ended too soon to show whether the system recovers.
	CodeSettledLate     Code = "settled-late"     // The nodes agreed again, but later than --settle allows.
	CodeNotBack         Code = "not-back"         // A node had not recovered in time after a fault.
	CodeShutdownTimeout Code = "shutdown-timeout" // A node did not shut down in time when it was asked to.
	CodeNodesDown       Code = "nodes-down"       // Nodes were down at the end, with no fault in force.
	CodePowerLossMild   Code = "power-loss-mild"  // A power loss spared unsynced data, or found no write to tear.
	CodePowerLossHarsh  Code = "power-loss-harsh" // A power loss left files in a state that is unlikely on ext4.
	CodeStoppedEarly    Code = "stopped-early"    // The run was stopped before its time was over.
	CodeLeadersAsSeen   Code = "leaders-as-seen"  // What the system committed is unknown, so a leader counts from when a client first saw it.
	CodeRecovered       Code = "recovered"        // The run ended early, and the rest of its history was recovered from the nodes' disks.
	CodeCausesUnchecked Code = "causes-unchecked" // The files that explain the causes of anomalies could not be read.
	CodeLeftovers       Code = "leftovers"        // The run could not remove some of the data that it had created.
	CodeSystemRemark    Code = "system-remark"    // The driver of the system has a remark about the run.
	CodeAlarm           Code = "alarm"            // The history is the evidence for an alarm of stalemate watch.
)
