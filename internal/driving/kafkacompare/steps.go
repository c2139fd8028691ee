package kafkacompare

import (
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file names the next step of Kafka's guide to the migration, and what is missing to tell whether it is safe.

// plan says how a migration goes on.
type plan struct {
	// next is zero if there is no step. back is the next step of a rollback, or zero if there is none or it is next.
	next, back kafkameta.Step
	// isOptional means that nothing shows that the user wants to migrate, so the step must not decide the result.
	isOptional bool
	// missingEvidence keeps the step from being called safe. unchecked names what a step that is called safe still depends on.
	missingEvidence, unchecked []string
}

// isUnderWay reports whether a migration has begun and has a step left, or whether the user has asked about one by naming controllers.
func (v *migrationView) isUnderWay() bool {
	switch v.phase {
	case PhaseKRaft:
		return false
	case PhaseFinalized:
		return v.hasAbandonedZooKeeper || v.controllersWithFlag(true) != nil
	case PhaseHybrid, PhaseDualWrite:
		return true
	}
	namesControllers := v.options.Controllers != nil && v.phase != PhaseUnknown
	return namesControllers || v.members.hasMode(kafkameta.ModeMigrating)
}

func (v *migrationView) hasNextStep() bool {
	return v.isUnderWay() || (v.zooKeeper != nil && v.phase.isGovernedByZooKeeper())
}

// isRolledBack reports whether the brokers that have the migration enabled are left from a rollback. Deleting /controller has
// then caused an election after they all registered. A broker that got the flag too early has registered after the last election.
func (v *migrationView) isRolledBack() bool {
	z := v.zooKeeper
	flagged := v.members.inMode(kafkameta.ModeMigrating)
	hasOnlyZooKeeper := z != nil && v.log == nil && v.phase == PhaseZooKeeper
	if !hasOnlyZooKeeper || len(flagged) == 0 {
		return false
	}
	isNewer := func(m member) bool { return z.registeredAt[m.id] > z.electedAt }
	return !z.hasMigration && !z.isClaimedByKRaft() && !slices.ContainsFunc(flagged, isNewer)
}

func (v *migrationView) makePlan() plan {
	if !v.hasNextStep() {
		return plan{}
	}
	p := plan{next: v.findNextStep(), back: v.findStepBack(), isOptional: !v.isUnderWay()}
	if p.back == p.next {
		p.back = kafkameta.Step{}
	}
	if p.next.Kind == "" {
		p.missingEvidence = []string{"the controllers are not ready for a migration"}
		return p
	}
	p.missingEvidence = v.findMissingEvidence(p.next.Kind)
	if !p.isOptional {
		p.unchecked = v.describeUncheckedPoints(p.next.Kind)
	}
	return p
}

func restartStep(kind kafkameta.StepKind, node, how string) kafkameta.Step {
	return kafkameta.Step{Kind: kind, Node: node, Text: "restart " + node + " " + how}
}

// findNextStep returns zero if the guide has no step for this state.
func (v *migrationView) findNextStep() kafkameta.Step {
	const withoutMigration = "without " + migrationFlag + " and zookeeper.connect"
	flaggedControllers := v.controllersWithFlag(true)
	switch {
	case v.phase == PhaseFinalized && flaggedControllers == nil:
		return kafkameta.Step{Kind: kafkameta.RetireZooKeeper, Text: "shut down ZooKeeper, if nothing else uses it"}
	case v.phase == PhaseFinalized:
		return restartStep(kafkameta.Finalize, flaggedControllers[0], withoutMigration)
	case v.phase == PhaseDualWrite:
		step := restartStep(kafkameta.Finalize, "the controllers", "one at a time "+withoutMigration)
		step.Node = ""
		if flaggedControllers != nil {
			step = restartStep(kafkameta.Finalize, flaggedControllers[0], withoutMigration)
		}
		step.Text = "finalize the migration, which cannot be undone: " + step.Text
		return step
	case v.phase == PhaseHybrid:
		return v.moveBrokerStep()
	case v.isRolledBack():
		return v.findStepBack()
	case v.log != nil && !v.awaitsCopy(), isBrokenStore(v.idleLogErr): // these controllers are in the way of new ones
		return kafkameta.Step{}
	case v.needsControllers():
		return v.startControllersStep()
	}
	if unflagged := v.members.inMode(kafkameta.ModeZooKeeper); len(unflagged) > 0 {
		return enableMigrationStep(unflagged[0])
	}
	return kafkameta.Step{Kind: kafkameta.AwaitCopy, Text: "wait until the controller has copied the metadata, before any broker moves to KRaft"}
}

// needsControllers reports whether no controllers are seen that could take over the cluster.
func (v *migrationView) needsControllers() bool {
	if v.options.Controllers != nil {
		return v.controllers.areAllAbsent()
	}
	return v.phase == PhaseZooKeeper && !v.members.hasMode(kafkameta.ModeMigrating)
}

func (v *migrationView) startControllersStep() kafkameta.Step {
	settings := "the cluster id " + v.options.ClusterID
	if told := v.brokersWhoseConfig(func(c *nodeConfig) bool { return parseProtocolVersion(c.protocolVersion) >= minVersionForMigration }); len(told) > 0 {
		settings += fmt.Sprint(" and the release version ", parseProtocolVersion(told[0].config().protocolVersion))
	}
	text := "format the KRaft controllers with " + settings + ", and start them with " + migrationFlag + "=true, the brokers' zookeeper.connect, and node ids that no broker has"
	return kafkameta.Step{Kind: kafkameta.StartControllers, Text: text}
}

func enableMigrationStep(broker member) kafkameta.Step {
	step := restartStep(kafkameta.EnableMigration, broker.Name, "with "+migrationFlag+"=true and the settings of the controllers' quorum")
	if config := broker.config(); config != nil && config.hasGeneratedID {
		step.Text += fmt.Sprintf(", and with broker.id=%d, which reserved.broker.max.id must allow", broker.id)
	}
	return step
}

func (v *migrationView) moveBrokerStep() kafkameta.Step {
	left := v.members.where(func(m member) bool { return m.mayUseZooKeeper() && m.id != unknownID })
	if len(left) == 0 {
		return kafkameta.Step{Kind: kafkameta.MoveBroker, Text: "restart the next broker as a KRaft broker, with its id as node.id"}
	}
	step := restartStep(kafkameta.MoveBroker, left[0].Name, fmt.Sprintf("as a KRaft broker, with process.roles=broker and node.id=%d", left[0].id))
	if config := left[0].config(); config != nil && config.authorizer == zooKeeperAuthorizer {
		step.Text += ", and with StandardAuthorizer in place of AclAuthorizer"
	}
	if config := left[0].config(); config != nil && config.hasControlPlaneListener {
		step.Text += ", and without control.plane.listener.name"
	}
	return step
}

// findStepBack follows the table for reverting in Kafka's guide.
func (v *migrationView) findStepBack() kafkameta.Step {
	withKRaft := v.members.where(func(m member) bool { return v.phase.writesToBoth() && m.mayUseKRaft() })
	flagged := v.members.inMode(kafkameta.ModeMigrating)
	z := v.zooKeeper
	switch {
	case v.phase == PhaseFinalized, v.phase == PhaseUnknown:
		return kafkameta.Step{}
	case v.phase.writesToBoth() && v.controllersWithFlag(false) != nil:
		unflagged := v.controllersWithFlag(false)[0]
		return restartStep(kafkameta.RestoreController, unflagged, "with "+migrationFlag+"=true and zookeeper.connect, before it is elected")
	case len(withKRaft) > 0 && v.log == nil && !v.migrationMoves: // the migration may be finalized
		return kafkameta.Step{}
	case len(withKRaft) > 0:
		how := fmt.Sprintf("with broker.id=%d, zookeeper.connect and %s=true, and without process.roles", withKRaft[0].id, migrationFlag)
		return restartStep(kafkameta.ReturnBroker, withKRaft[0].Name, how)
	case v.phase.writesToBoth() && !v.controllers.areAllAbsent():
		return kafkameta.Step{Kind: kafkameta.StopControllers, Text: "stop all KRaft controllers for good, and then at once delete the znodes /controller and /migration"}
	case z != nil && v.log == nil && z.isClaimedByKRaft():
		return kafkameta.Step{Kind: kafkameta.DeleteZnodes, Text: "once all KRaft controllers are stopped for good, delete the znodes /controller and /migration"}
	case z != nil && v.log == nil && z.isCopiedToLog():
		return kafkameta.Step{Kind: kafkameta.DeleteZnodes, Text: "once all KRaft controllers are stopped for good, delete the znode /migration"}
	case len(flagged) > 0 && (v.awaitsCopy() || v.log == nil):
		return restartStep(kafkameta.DisableMigration, flagged[0].Name, "without "+migrationFlag+" and the settings of the controllers' quorum")
	case v.log != nil:
		return kafkameta.Step{Kind: kafkameta.StopControllers, Text: "stop all KRaft controllers for good"}
	}
	return kafkameta.Step{}
}

// findMissingEvidence says which flag or permission a step needs. It leaves out a node that does not answer, which the
// comparison reports.
func (v *migrationView) findMissingEvidence(step kafkameta.StepKind) []string {
	var missing []string
	if v.phase != PhaseFinalized {
		missing = slices.Concat(v.findMissingFlags(step), v.findUnreadConfigs())
	}
	if v.idleLogErr != nil && !v.controllers.areAllAbsent() {
		missing = append(missing, "the metadata log was not read: "+v.idleLogErr.Error())
	}
	if v.hasMigratingControllers() && v.voters == nil {
		missing = append(missing, "the voters of the quorum were not read; that needs the ACL Describe on the cluster for the controllers' login")
	}
	if step == kafkameta.AwaitCopy && missing == nil {
		return []string{"the controller has not ended the copy of the metadata"}
	}
	return xslices.ConvertAll(missing, func(text string) string { return "the next step cannot be judged: " + text })
}

func (v *migrationView) findMissingFlags(step kafkameta.StepKind) (missing []string) {
	var flags []string
	if v.options.ConnectZooKeeper == nil {
		flags = append(flags, "--zookeeper")
	}
	if v.options.Controllers == nil && step != kafkameta.StartControllers {
		flags = append(flags, "--controllers")
	}
	if flags != nil {
		missing = append(missing, "give "+english.List(flags))
	}
	if v.options.Topics != nil {
		missing = append(missing, "leave out --topics, because the step depends on all topics")
	}
	return missing
}

func (v *migrationView) findUnreadConfigs() (missing []string) {
	const denied = " were not read; that needs the ACL DescribeConfigs on the cluster"
	if untold := v.members.where(func(m member) bool { return m.session != nil && m.config() == nil }); len(untold) > 0 {
		missing = append(missing, "the configs of "+untold.String()+denied)
	}
	if unread := v.members.where(func(m member) bool { return m.session == nil && m.usesZooKeeper() }); len(unread) > 0 {
		missing = append(missing, unread.with("uses", "use")+" ZooKeeper, but gave no metadata")
	}
	for _, node := range v.controllerNodes {
		switch {
		case isDenial(node.configErr):
			missing = append(missing, "the configs of "+node.name+denied+" for the controllers' login")
		case node.configErr != nil && !isAnyOf(node.configErr, errUnsupported, errUnidentified):
			missing = append(missing, fmt.Sprintf("the configs of %s were not read: %v", node.name, node.configErr))
		}
	}
	return missing
}

// describeUncheckedPoints names what no request shows about a step.
func (v *migrationView) describeUncheckedPoints(step kafkameta.StepKind) (texts []string) {
	if step == kafkameta.RetireZooKeeper {
		return []string{"for the next step, whether other programs use this ZooKeeper"}
	}
	texts = []string{"for the next step, the settings with which a node will start, and whether each topic can spare a replica during a restart"}
	if step == kafkameta.StartControllers && v.controllers.areAllAbsent() {
		texts = append(texts, "whether controllers were started: nothing listens at their addresses, which is also so while they cannot reach ZooKeeper")
	}
	if step == kafkameta.MoveBroker || step == kafkameta.Finalize {
		texts = append(texts, "for the next step, whether super.users, logins and plugins are the same with KRaft, and whether any tool still writes to ZooKeeper")
	}
	var unread []string
	for _, voter := range v.voters {
		isRead := func(node controllerNode) bool { return node.id == voter.id && node.config != nil }
		if !slices.ContainsFunc(v.controllerNodes, isRead) {
			unread = append(unread, controllerName(voter.id))
		}
	}
	if unread != nil {
		reason := "give --controllers all controllers, at the addresses that they have registered"
		if slices.ContainsFunc(v.controllerNodes, func(node controllerNode) bool { return errors.Is(node.configErr, errUnsupported) }) {
			reason = "that needs Kafka 3.7"
		}
		texts = append(texts, fmt.Sprintf("for the next step, the configs of %s; %s", english.List(unread), reason))
	}
	return texts
}
