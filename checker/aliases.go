package checker

import "github.com/stalemate-io/stalemate/internal/verdicts"

type About = verdicts.About

const AboutDivergence = verdicts.AboutDivergence
const AboutEntry = verdicts.AboutEntry
const AboutInvariant = verdicts.AboutInvariant
const AboutLastingLag = verdicts.AboutLastingLag
const AboutLevel = verdicts.AboutLevel
const AboutLog = verdicts.AboutLog
const AboutLostWrites = verdicts.AboutLostWrites
const AboutMetadata = verdicts.AboutMetadata
const AboutOneLeader = verdicts.AboutOneLeader
const AboutOutages = verdicts.AboutOutages
const AboutOverlap = verdicts.AboutOverlap
const AboutP99Staleness = verdicts.AboutP99Staleness
const AboutReads = verdicts.AboutReads
const AboutRun = verdicts.AboutRun
const AboutStaleLeader = verdicts.AboutStaleLeader
const AboutStaleness = verdicts.AboutStaleness
const AboutUntested = verdicts.AboutUntested

type Additions = verdicts.Additions
type Anomaly = verdicts.Anomaly
type Answer = verdicts.Answer

var ApplyImplications = verdicts.ApplyImplications

const AssumeAllTakeovers = verdicts.AssumeAllTakeovers
const AssumeAnswerOrder = verdicts.AssumeAnswerOrder
const AssumeDownIsStopped = verdicts.AssumeDownIsStopped
const AssumeHeldRequest = verdicts.AssumeHeldRequest
const AssumeIsolation = verdicts.AssumeIsolation
const AssumeLeaderOnly = verdicts.AssumeLeaderOnly
const AssumeReturnsFollowing = verdicts.AssumeReturnsFollowing
const AssumeRightfulWrites = verdicts.AssumeRightfulWrites
const AssumeTimelyResignation = verdicts.AssumeTimelyResignation
const AssumeUpToDateFollows = verdicts.AssumeUpToDateFollows

type Assumption = verdicts.Assumption
type Assumptions = verdicts.Assumptions

var AssumptionsNamed = verdicts.AssumptionsNamed
var AssumptionsOfOverlap = verdicts.AssumptionsOfOverlap

const AtLeastOnce = verdicts.AtLeastOnce
const AtMostOnce = verdicts.AtMostOnce
const Causal = verdicts.Causal
const CausalConvergent = verdicts.CausalConvergent

type Class = verdicts.Class

const ClassDivergent = verdicts.ClassDivergent
const ClassLinearizable = verdicts.ClassLinearizable
const ClassOneLeader = verdicts.ClassOneLeader
const ClassOrderedLag = verdicts.ClassOrderedLag
const ClassTwoLeaders = verdicts.ClassTwoLeaders
const ClassUndecided = verdicts.ClassUndecided

type Code = verdicts.Code

const CodeAlarm = verdicts.CodeAlarm
const CodeAssumed = verdicts.CodeAssumed
const CodeBoundUndecided = verdicts.CodeBoundUndecided
const CodeBriefElection = verdicts.CodeBriefElection
const CodeCausesUnchecked = verdicts.CodeCausesUnchecked
const CodeChangedType = verdicts.CodeChangedType
const CodeClientsOverlap = verdicts.CodeClientsOverlap
const CodeDeposedController = verdicts.CodeDeposedController
const CodeDoubtfulAnswers = verdicts.CodeDoubtfulAnswers
const CodeFaultLeaked = verdicts.CodeFaultLeaked
const CodeFaultMissed = verdicts.CodeFaultMissed
const CodeFaultUnplayed = verdicts.CodeFaultUnplayed
const CodeFilesUnread = verdicts.CodeFilesUnread
const CodeGuardsOff = verdicts.CodeGuardsOff
const CodeInitialUnused = verdicts.CodeInitialUnused
const CodeInternalError = verdicts.CodeInternalError
const CodeLastLists = verdicts.CodeLastLists
const CodeLateWrite = verdicts.CodeLateWrite
const CodeLeaderSilenced = verdicts.CodeLeaderSilenced
const CodeLeaderUnchanged = verdicts.CodeLeaderUnchanged
const CodeLeadersAsSeen = verdicts.CodeLeadersAsSeen
const CodeLeftovers = verdicts.CodeLeftovers
const CodeLostAsFailed = verdicts.CodeLostAsFailed
const CodeManyPaths = verdicts.CodeManyPaths
const CodeMaybeLost = verdicts.CodeMaybeLost
const CodeMomentMissed = verdicts.CodeMomentMissed
const CodeNeverResumed = verdicts.CodeNeverResumed
const CodeNilReads = verdicts.CodeNilReads
const CodeNoClients = verdicts.CodeNoClients
const CodeNoFault = verdicts.CodeNoFault
const CodeNoFinalAnswer = verdicts.CodeNoFinalAnswer
const CodeNoFinalReads = verdicts.CodeNoFinalReads
const CodeNoNodes = verdicts.CodeNoNodes
const CodeNoOverlap = verdicts.CodeNoOverlap
const CodeNoRecoverySeen = verdicts.CodeNoRecoverySeen
const CodeNodesDown = verdicts.CodeNodesDown
const CodeNotBack = verdicts.CodeNotBack
const CodeNotDecided = verdicts.CodeNotDecided
const CodeNotMeasured = verdicts.CodeNotMeasured
const CodeNotRestarted = verdicts.CodeNotRestarted
const CodeNothingTested = verdicts.CodeNothingTested
const CodeOldLeaderUnasked = verdicts.CodeOldLeaderUnasked
const CodeOpenClass = verdicts.CodeOpenClass
const CodeOpenOrder = verdicts.CodeOpenOrder
const CodeOther = verdicts.CodeOther
const CodePathUntested = verdicts.CodePathUntested
const CodePowerLossHarsh = verdicts.CodePowerLossHarsh
const CodePowerLossMild = verdicts.CodePowerLossMild
const CodePromiseUntested = verdicts.CodePromiseUntested
const CodeProxiedCut = verdicts.CodeProxiedCut
const CodeRateMissed = verdicts.CodeRateMissed
const CodeRecovered = verdicts.CodeRecovered
const CodeRolledBack = verdicts.CodeRolledBack
const CodeRunFailed = verdicts.CodeRunFailed
const CodeScheduleUnplayed = verdicts.CodeScheduleUnplayed
const CodeSearchLimit = verdicts.CodeSearchLimit
const CodeSettledLate = verdicts.CodeSettledLate
const CodeShutdownTimeout = verdicts.CodeShutdownTimeout
const CodeSingleBroker = verdicts.CodeSingleBroker
const CodeSkew = verdicts.CodeSkew
const CodeStarved = verdicts.CodeStarved
const CodeStoppedEarly = verdicts.CodeStoppedEarly
const CodeSystemRemark = verdicts.CodeSystemRemark
const CodeTmpfsEmptied = verdicts.CodeTmpfsEmptied
const CodeTryInitial = verdicts.CodeTryInitial
const CodeTryLoad = verdicts.CodeTryLoad
const CodeTryMerge = verdicts.CodeTryMerge
const CodeTryModel = verdicts.CodeTryModel
const CodeUncheckedWork = verdicts.CodeUncheckedWork
const CodeUnfinished = verdicts.CodeUnfinished
const CodeUnknownNodes = verdicts.CodeUnknownNodes
const CodeUnrecorded = verdicts.CodeUnrecorded
const CodeUnsent = verdicts.CodeUnsent
const CodeUnsettled = verdicts.CodeUnsettled
const CodeVersionsUnused = verdicts.CodeVersionsUnused

type ConditionResult = verdicts.ConditionResult

var ConditionViolated = verdicts.ConditionViolated

type Convergence = verdicts.Convergence
type Crash = verdicts.Crash
type Crowd = verdicts.Crowd
type Cut = verdicts.Cut

const CutByEnd = verdicts.CutByEnd
const CutByFault = verdicts.CutByFault
const CutByHeal = verdicts.CutByHeal

type DeadEnd = verdicts.DeadEnd
type DeposedLeader = verdicts.DeposedLeader
type DoubleWork = verdicts.DoubleWork
type Election = verdicts.Election
type ElectionFindings = verdicts.ElectionFindings
type Elements = verdicts.Elements
type Engine = verdicts.Engine

const EngineAuto = verdicts.EngineAuto
const EngineFast = verdicts.EngineFast
const EnginePorcupine = verdicts.EnginePorcupine
const EngineVersions = verdicts.EngineVersions
const EngineWindowed = verdicts.EngineWindowed

var Engines = verdicts.Engines

type Episode = verdicts.Episode

const EpisodeContradiction = verdicts.EpisodeContradiction
const EpisodeDeposedLeader = verdicts.EpisodeDeposedLeader
const EpisodeFormerLeader = verdicts.EpisodeFormerLeader

type EpisodeKind = verdicts.EpisodeKind

const EpisodeLag = verdicts.EpisodeLag
const EpisodeRolledBack = verdicts.EpisodeRolledBack
const EpisodeTwoLeaders = verdicts.EpisodeTwoLeaders
const Eventual = verdicts.Eventual

type Evidence = verdicts.Evidence

const EvidenceClaimed = verdicts.EvidenceClaimed
const EvidenceCutOff = verdicts.EvidenceCutOff
const EvidenceLeaderOnly = verdicts.EvidenceLeaderOnly
const EvidencePaused = verdicts.EvidencePaused
const ExactlyOnce = verdicts.ExactlyOnce

type Facts = verdicts.Facts
type Failover = verdicts.Failover
type Fault = verdicts.Fault

const Fenced = verdicts.Fenced

type Fencing = verdicts.Fencing

var Fewer = verdicts.Fewer
var FewestFirst = verdicts.FewestFirst

type Final = verdicts.Final

const FitsNoOrder = verdicts.FitsNoOrder

type HistoryResult = verdicts.HistoryResult

const Holds = verdicts.Holds

type Incident = verdicts.Incident

var IsRunDoubt = verdicts.IsRunDoubt
var IsolationLevels = verdicts.IsolationLevels

type Kind = verdicts.Kind

const KindAbortedMessage = verdicts.KindAbortedMessage
const KindAbortedRead = verdicts.KindAbortedRead
const KindConflict = verdicts.KindConflict
const KindDirtyUpdate = verdicts.KindDirtyUpdate
const KindDualLeader = verdicts.KindDualLeader
const KindDuplicate = verdicts.KindDuplicate
const KindDuplicateElements = verdicts.KindDuplicateElements
const KindFork = verdicts.KindFork
const KindFracturedRead = verdicts.KindFracturedRead
const KindFutureRead = verdicts.KindFutureRead
const KindGarbage = verdicts.KindGarbage
const KindIncompatibleOrder = verdicts.KindIncompatibleOrder
const KindInconsistentOffsets = verdicts.KindInconsistentOffsets
const KindIntNonmonotonicPoll = verdicts.KindIntNonmonotonicPoll
const KindIntNonmonotonicSend = verdicts.KindIntNonmonotonicSend
const KindIntPollSkip = verdicts.KindIntPollSkip
const KindIntermediateRead = verdicts.KindIntermediateRead
const KindInternal = verdicts.KindInternal
const KindLogFailed = verdicts.KindLogFailed
const KindLogLost = verdicts.KindLogLost
const KindLogTwice = verdicts.KindLogTwice
const KindLogUnwritten = verdicts.KindLogUnwritten
const KindLogVersion = verdicts.KindLogVersion
const KindLongFork = verdicts.KindLongFork
const KindLost = verdicts.KindLost
const KindLostCommit = verdicts.KindLostCommit
const KindLostUpdate = verdicts.KindLostUpdate
const KindLostWrite = verdicts.KindLostWrite
const KindManySnapshots = verdicts.KindManySnapshots
const KindMisorderedAppends = verdicts.KindMisorderedAppends
const KindMissedWatch = verdicts.KindMissedWatch
const KindNonmonotonicPoll = verdicts.KindNonmonotonicPoll
const KindNonmonotonicSend = verdicts.KindNonmonotonicSend
const KindNotLinearizable = verdicts.KindNotLinearizable
const KindOffsetReused = verdicts.KindOffsetReused
const KindOrphan = verdicts.KindOrphan
const KindOverlap = verdicts.KindOverlap
const KindOvertaken = verdicts.KindOvertaken
const KindPartialWrite = verdicts.KindPartialWrite
const KindPhantom = verdicts.KindPhantom
const KindPollCycle = verdicts.KindPollCycle
const KindPollSkip = verdicts.KindPollSkip
const KindPrecommittedRead = verdicts.KindPrecommittedRead
const KindReadCycle = verdicts.KindReadCycle
const KindReadSkew = verdicts.KindReadSkew
const KindRegress = verdicts.KindRegress
const KindReorderedSend = verdicts.KindReorderedSend
const KindRolledBack = verdicts.KindRolledBack
const KindSkew = verdicts.KindSkew
const KindStale = verdicts.KindStale
const KindStuck = verdicts.KindStuck
const KindTooStale = verdicts.KindTooStale
const KindTwoLeaders = verdicts.KindTwoLeaders
const KindUnconverged = verdicts.KindUnconverged
const KindUndeleted = verdicts.KindUndeleted
const KindUnfenced = verdicts.KindUnfenced
const KindUnseen = verdicts.KindUnseen
const KindUnsent = verdicts.KindUnsent
const KindVersionConflict = verdicts.KindVersionConflict
const KindWriteCycle = verdicts.KindWriteCycle
const KindWriteSkew = verdicts.KindWriteSkew

var Kinds = verdicts.Kinds

type LastingLag = verdicts.LastingLag
type LeaderBasis = verdicts.LeaderBasis
type LeaderChange = verdicts.LeaderChange
type LeaderFindings = verdicts.LeaderFindings

const Leading = verdicts.Leading

type Level = verdicts.Level

var Levels = verdicts.Levels

const LevelsCommand = verdicts.LevelsCommand
const Linearizable = verdicts.Linearizable

type Link = verdicts.Link

var LongerOverlapFirst = verdicts.LongerOverlapFirst

const LongestElection = verdicts.LongestElection

type LongestOutage = verdicts.LongestOutage
type LossDecision = verdicts.LossDecision
type LossEvidence = verdicts.LossEvidence

const LossNone = verdicts.LossNone
const LossProven = verdicts.LossProven

type LossStatus = verdicts.LossStatus

const LossSuspected = verdicts.LossSuspected
const LossUnknown = verdicts.LossUnknown

type Lost = verdicts.Lost
type Majority = verdicts.Majority

const MajorityNo = verdicts.MajorityNo
const MajorityUnknown = verdicts.MajorityUnknown
const MajorityYes = verdicts.MajorityYes
const MaxEpisodes = verdicts.MaxEpisodes
const MaxUnseenOverlapMS = verdicts.MaxUnseenOverlapMS
const MaybeFenced = verdicts.MaybeFenced
const MinPlausibleElection = verdicts.MinPlausibleElection

type Missing = verdicts.Missing

const MissingCompared = verdicts.MissingCompared
const MissingEpoch = verdicts.MissingEpoch
const MissingLeader = verdicts.MissingLeader
const MissingNames = verdicts.MissingNames
const MissingNode = verdicts.MissingNode
const MissingRole = verdicts.MissingRole
const MissingShard = verdicts.MissingShard
const MissingStaleness = verdicts.MissingStaleness
const MissingTakeover = verdicts.MissingTakeover
const MissingTimes = verdicts.MissingTimes
const MissingWrite = verdicts.MissingWrite
const MonotonicReads = verdicts.MonotonicReads
const MonotonicWrites = verdicts.MonotonicWrites
const NoAssumptions = verdicts.NoAssumptions
const None = verdicts.None

type NotRestarted = verdicts.NotRestarted
type Note = verdicts.Note

var ObjectLevels = verdicts.ObjectLevels

const OfCoordination = verdicts.OfCoordination
const OfMessages = verdicts.OfMessages
const OfObjects = verdicts.OfObjects
const OfTransactions = verdicts.OfTransactions

type OpenRead = verdicts.OpenRead
type OrderStep = verdicts.OrderStep

const OrderedLag = verdicts.OrderedLag
const OrdinaryOverlap = verdicts.OrdinaryOverlap

type Outage = verdicts.Outage
type OutageFault = verdicts.OutageFault

var OutageLength = verdicts.OutageLength

type OutageLimit = verdicts.OutageLimit
type Outcomes = verdicts.Outcomes
type OverlapBound = verdicts.OverlapBound

var OverlapLength = verdicts.OverlapLength
var ParseLevel = verdicts.ParseLevel
var PathName = verdicts.PathName

type PathResult = verdicts.PathResult

const PrefixConsistent = verdicts.PrefixConsistent

type Quote = verdicts.Quote

const QuoteFatal = verdicts.QuoteFatal

type QuoteKind = verdicts.QuoteKind

const QuoteRare = verdicts.QuoteRare
const QuoteStepDown = verdicts.QuoteStepDown
const QuoteTakeOver = verdicts.QuoteTakeOver
const Reaction = verdicts.Reaction
const ReadAtomic = verdicts.ReadAtomic
const ReadCommitted = verdicts.ReadCommitted
const ReadUncommitted = verdicts.ReadUncommitted
const ReadYourWrites = verdicts.ReadYourWrites
const Reads = verdicts.Reads

type Recorder = verdicts.Recorder

const RecorderOfBuiltInSystem = verdicts.RecorderOfBuiltInSystem
const RecorderOfExperimentFile = verdicts.RecorderOfExperimentFile
const RecorderOfGoTest = verdicts.RecorderOfGoTest
const RecorderOfUser = verdicts.RecorderOfUser

type RecordsBehind = verdicts.RecordsBehind

var Remedy = verdicts.Remedy

const RemedyAfterRestart = verdicts.RemedyAfterRestart
const RemedyDeclareLeaderOnly = verdicts.RemedyDeclareLeaderOnly
const RemedyRecordLeaders = verdicts.RemedyRecordLeaders
const RemedyRecordResignations = verdicts.RemedyRecordResignations
const RepeatableRead = verdicts.RepeatableRead

type Requirement = verdicts.Requirement

const Sequential = verdicts.Sequential
const Serializable = verdicts.Serializable

type Service = verdicts.Service

var SessionGuarantees = verdicts.SessionGuarantees

type Share = verdicts.Share

const SnapshotIsolation = verdicts.SnapshotIsolation

type Spread = verdicts.Spread
type Staleness = verdicts.Staleness
type StalenessBounds = verdicts.StalenessBounds
type Stall = verdicts.Stall
type Status = verdicts.Status

const StatusBroken = verdicts.StatusBroken
const StatusMet = verdicts.StatusMet
const StatusNotChecked = verdicts.StatusNotChecked
const StatusOtherSystem = verdicts.StatusOtherSystem

type Step = verdicts.Step

const StrictSerializable = verdicts.StrictSerializable
const StrongPrefixConsistent = verdicts.StrongPrefixConsistent
const StrongReadCommitted = verdicts.StrongReadCommitted
const StrongReadUncommitted = verdicts.StrongReadUncommitted
const StrongSessionPrefixConsistent = verdicts.StrongSessionPrefixConsistent
const StrongSessionReadAtomic = verdicts.StrongSessionReadAtomic
const StrongSessionReadCommitted = verdicts.StrongSessionReadCommitted
const StrongSessionReadUncommitted = verdicts.StrongSessionReadUncommitted
const StrongSessionSerializable = verdicts.StrongSessionSerializable
const StrongSessionSnapshotIsolation = verdicts.StrongSessionSnapshotIsolation
const StrongSnapshotIsolation = verdicts.StrongSnapshotIsolation

type Subject = verdicts.Subject

const SuffixOfProcess = verdicts.SuffixOfProcess
const SuffixOfRealTime = verdicts.SuffixOfRealTime

var SuspectedLoss = verdicts.SuspectedLoss

type Takeover = verdicts.Takeover
type Tenure = verdicts.Tenure
type Term = verdicts.Term
type Tested = verdicts.Tested
type TestedFault = verdicts.TestedFault
type TestedTrouble = verdicts.TestedTrouble

const TimeUnitAdvice = verdicts.TimeUnitAdvice
const Together = verdicts.Together
const UncheckedWorkText = verdicts.UncheckedWorkText
const Undecided = verdicts.Undecided
const Unfenced = verdicts.Unfenced

type Unfinished = verdicts.Unfinished
type Verdict = verdicts.Verdict
type Verification = verdicts.Verification

const Violated = verdicts.Violated

type WithLog = verdicts.WithLog
type Within = verdicts.Within
type Witness = verdicts.Witness

var Worse = verdicts.Worse

const Writes = verdicts.Writes
const WritesFollowReads = verdicts.WritesFollowReads
