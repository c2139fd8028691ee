package kafkacompare

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file finds what makes the next step of a migration unsafe, or keeps the migration from going on. The rules follow
// KRaftMigrationDriver, ClusterControlManager, ActivationRecordsGenerator and KafkaConfig of Kafka 3.9.

// The kinds of hazards that a wrong step of a migration causes.
const (
	// EarlyFinalization means that a controller lacks the migration flag while brokers still use ZooKeeper. Its election would finalize the migration.
	EarlyFinalization HazardKind = "early-finalization"
	// ForeignController means that a controller in --controllers has another cluster id than the brokers, which use ZooKeeper.
	ForeignController HazardKind = "foreign-controller"
	// MixedAuthorizers means that during a migration some brokers have an authorizer and others have none.
	MixedAuthorizers HazardKind = "mixed-authorizers"
)

// registrationTime is how long a broker or a controller that has just started may need to register.
const registrationTime = 15 * time.Second

func blocker(text, explanation string) *problem {
	return &problem{Hazard: Hazard{Text: text, Explanation: explanation}}
}

// awaitsCopy reports whether controllers are ready to begin a migration, as far as their log shows.
func (v *migrationView) awaitsCopy() bool { return v.log != nil && v.log.migration == preMigration }

// hasUsableQuorum reports whether the controllers wait to copy the metadata, or have copied it and still write to ZooKeeper.
func (v *migrationView) hasUsableQuorum() bool {
	return v.awaitsCopy() || (v.log != nil && v.phase.writesToBoth())
}

// controllersWithFlag returns the names of the controllers that have the migration flag, or that lack it. For a voter that
// does not answer, it takes the registration in the log.
func (v *migrationView) controllersWithFlag(hasFlag bool) (names []string) {
	isAnswering := map[int32]bool{}
	for _, node := range v.controllerNodes {
		isAnswering[node.id] = true
	}
	for _, node := range v.controllerNodes {
		// The log names an unidentified controller better, unless it has no registrations.
		isNamedByLog := node.id == unknownID && v.voters != nil && len(v.log.controllers) > 0
		if node.hasFlag == hasFlag && !isNamedByLog {
			names = append(names, node.name)
		}
	}
	for _, voter := range v.voters {
		registration, isRegistered := v.log.controllers[voter.id]
		if isRegistered && !isAnswering[voter.id] && registration.hasFlag == hasFlag {
			names = append(names, controllerName(voter.id))
		}
	}
	slices.Sort(names)
	return names
}

func (v *migrationView) findEarlyFinalization() *problem {
	unflagged := v.controllersWithFlag(false)
	if v.phase != PhaseHybrid || unflagged == nil {
		return nil
	}
	text := fmt.Sprintf("%s %s=true, although %s ZooKeeper", withVerb(unflagged, "lacks", "lack"), migrationFlag, v.members.where(member.mayUseZooKeeper).with("still uses", "still use"))
	explanation := "As soon as such a controller is elected, it finalizes the migration. That cannot be undone, and brokers with ZooKeeper then get no more metadata."
	return &problem{Hazard: Hazard{Kind: EarlyFinalization, Text: text, Nodes: unflagged, Explanation: explanation}, urgency: alarmsAtOnce}
}

func (v *migrationView) brokersWhoseConfig(matches func(*nodeConfig) bool) members {
	return v.members.where(func(m member) bool { return m.config() != nil && matches(m.config()) })
}

func (v *migrationView) controllersWhoseConfig(matches func(*nodeConfig) bool) (names []string) {
	for _, node := range v.controllerNodes {
		if node.config != nil && matches(node.config) {
			names = append(names, node.name)
		}
	}
	return names
}

func hasAuthorizer(c *nodeConfig) bool   { return c.authorizer != "" }
func lacksAuthorizer(c *nodeConfig) bool { return c.authorizer == "" }

func (v *migrationView) findMixedAuthorizers() *problem {
	with := v.brokersWhoseConfig(hasAuthorizer)
	without := v.brokersWhoseConfig(lacksAuthorizer)
	if len(with) == 0 || len(without) == 0 || !v.isUnderWay() {
		return nil
	}
	text := fmt.Sprintf("%s no authorizer.class.name, but %s one", without.with("has", "have"), with.with("has", "have"))
	hazard := Hazard{Kind: MixedAuthorizers, Text: text, Nodes: without.names(), Explanation: "A broker without an authorizer ignores all ACLs, and lets every client do everything."}
	return &problem{Hazard: hazard, urgency: alarmsIfLasting}
}

// findLostAuthorizer finds ACLs that are in force with ZooKeeper, and would not be with KRaft.
func (v *migrationView) findLostAuthorizer() *problem {
	const needed = "With KRaft, brokers and controllers need org.apache.kafka.metadata.authorizer.StandardAuthorizer, or another authorizer that does not use ZooKeeper."
	if !v.hasUsableQuorum() {
		return nil
	}
	readsZooKeeper := func(c *nodeConfig) bool { return c.isKRaft && c.authorizer == zooKeeperAuthorizer }
	if names := append(v.brokersWhoseConfig(readsZooKeeper).names(), v.controllersWhoseConfig(readsZooKeeper)...); len(names) > 0 {
		return blocker(withVerb(names, "uses", "use")+" KRaft, but with the authorizer "+zooKeeperAuthorizer+", which keeps its ACLs in ZooKeeper", needed)
	}
	guarded := v.brokersWhoseConfig(hasAuthorizer)
	if names := v.controllersWhoseConfig(lacksAuthorizer); names != nil && len(guarded) > 0 {
		return blocker(withVerb(names, "has", "have")+" no authorizer.class.name, but the brokers have one",
			"Brokers pass requests such as DeleteTopics on to the controller, which would allow them all. "+needed)
	}
	unguarded := v.brokersWhoseConfig(lacksAuthorizer)
	// If a broker with ZooKeeper has no authorizer either, the ACLs were not in force before the migration.
	isLostOnTheWay := len(guarded) == 0 && len(unguarded) > 0 && !unguarded.hasZooKeeperBroker()
	if isLostOnTheWay && len(v.log.aclCounts) > 0 {
		return blocker(fmt.Sprintf("the cluster has %s, but %s no authorizer.class.name", english.Count(len(v.log.aclCounts), "ACL"), unguarded.with("has", "have")), needed)
	}
	return nil
}

// findMissingEncoderSecret cannot compare the secrets, since Kafka shows only whether one is set.
func (v *migrationView) findMissingEncoderSecret() *problem {
	encrypting := v.brokersWhoseConfig(func(c *nodeConfig) bool { return c.hasEncryptedConfigs })
	lacking := v.controllersWhoseConfig(func(c *nodeConfig) bool { return !c.hasEncoderSecret })
	if !v.awaitsCopy() || len(encrypting) == 0 || lacking == nil {
		return nil
	}
	return blocker(fmt.Sprintf("%s password.encoder.secret, but %s encrypted passwords in ZooKeeper", withVerb(lacking, "lacks", "lack"), encrypting.with("has", "have")),
		"The controller would copy the encrypted texts as if they were the passwords.")
}

func (v *migrationView) findForeignControllers() *problem {
	var addresses []string
	for _, view := range v.controllers {
		if isBrokenStore(view.err) {
			addresses = append(addresses, "the controller at "+view.address)
		}
	}
	if addresses == nil || !v.phase.isGovernedByZooKeeper() {
		return nil
	}
	hazard := Hazard{
		Kind: ForeignController, Text: withVerb(addresses, "has", "have") + " another cluster id than the brokers, which have " + v.options.ClusterID,
		Explanation: "No broker can register there. The controllers of a migration need the brokers' cluster id. If these belong to another cluster, correct --controllers.",
	}
	return &problem{Hazard: hazard, urgency: alarmsIfLasting}
}

func (v *migrationView) findMissingControllers() *problem {
	const fate = "A broker with the migration enabled shuts down if it cannot register within initial.broker.registration.timeout.ms."
	if v.controllers.areAllAbsent() && v.phase.isGovernedByZooKeeper() {
		if flagged := v.members.inMode(kafkameta.ModeMigrating); len(flagged) > 0 && !v.isRolledBack() && !v.hasLeftoverZnode() {
			return blocker(flagged.with("has", "have")+" the migration enabled, but nothing listens at the controllers' addresses", fate)
		}
		return nil
	}
	var missing []string
	for _, voter := range v.voters {
		if voter.isGone || voter.isBehind {
			missing = append(missing, controllerName(voter.id))
		}
	}
	if missing != nil {
		return blocker(withVerb(missing, "does", "do")+" not keep up with the metadata log",
			"The copy begins only when all voters have registered, and each later step needs the whole quorum.")
	}
	isWithoutLeader := func(view controllerView) bool { return view.hasAnswered() || isRefused(view.err) }
	hasNoLeader := len(v.controllers) > 0 && len(v.controllers.leaders()) == 0 && xslices.Count(v.controllers, isWithoutLeader) == len(v.controllers)
	if hasNoLeader && v.phase.isGovernedByZooKeeper() {
		found := blocker("the KRaft controllers have not elected a leader", fate)
		found.patience = registrationTime
		return found
	}
	if leaders := v.controllers.leaders(); len(leaders) > 1 && v.phase.isGovernedByZooKeeper() {
		return blocker("the KRaft controllers do not form one quorum: several of them lead", "Controllers that were each formatted with --standalone never join.")
	}
	return nil
}

func (v *migrationView) findUnflaggedControllers() *problem {
	unflagged := v.controllersWithFlag(false)
	if !v.awaitsCopy() || unflagged == nil {
		return nil
	}
	return blocker(withVerb(unflagged, "lacks", "lack")+" "+migrationFlag+"=true", "The copy begins only when every controller has it.")
}

func (v *migrationView) findSharedIDs() *problem {
	if !v.awaitsCopy() {
		return nil
	}
	ids := append(slices.Collect(maps.Keys(v.log.controllers)), v.activeController.leader)
	for _, voter := range v.voters {
		ids = append(ids, voter.id)
	}
	shared := v.members.where(func(m member) bool { return slices.Contains(ids, m.id) })
	if len(shared) == 0 {
		return nil
	}
	return blocker(shared.with("has", "have")+" the same id as a controller",
		"With KRaft, brokers and controllers share one range of ids. The controller needs another node.id, and must be formatted again.")
}

// findOtherZooKeeper does not compare the servers' names, since one server may have several.
func (v *migrationView) findOtherZooKeeper() *problem {
	const danger = "A controller copies whatever it finds at its zookeeper.connect, and writes there from then on."
	if v.zooKeeper == nil || !v.hasUsableQuorum() {
		return nil
	}
	for _, node := range v.controllerNodes {
		usesZooKeeper := node.hasFlag && node.config != nil && node.config.zooKeeperConnect != ""
		if usesZooKeeper && ChrootOf(node.config.zooKeeperConnect) != v.options.Chroot {
			return blocker(fmt.Sprintf("%s has zookeeper.connect=%s, but the cluster's znodes are below %s/", node.name, node.config.zooKeeperConnect, v.options.Chroot), danger)
		}
	}
	if v.zooKeeper.hasMigration || !v.awaitsCopy() || !v.activeController.supported.ZkMigrationReady {
		return nil
	}
	text := controllerName(v.activeController.leader) + " has not created /migration in the brokers' ZooKeeper, so it uses another one, or cannot write there"
	if node := xslices.Find(v.controllerNodes, func(n controllerNode) bool { return n.id == v.activeController.leader }); node.config != nil {
		text += "; it has zookeeper.connect=" + node.config.zooKeeperConnect
	}
	found := blocker(text, danger)
	found.patience = retryTimeout
	return found
}

func (v *migrationView) findUnknownListener() *problem {
	if v.zooKeeper == nil || !v.hasUsableQuorum() {
		return nil
	}
	for _, node := range v.controllerNodes {
		if node.config == nil || node.config.interBrokerListener == "" {
			continue
		}
		lacking := v.members.where(func(m member) bool {
			addresses := v.zooKeeper.Brokers[m.id].Addresses
			return len(addresses) > 0 && addresses[node.config.interBrokerListener] == ""
		})
		if len(lacking) > 0 {
			return blocker(fmt.Sprintf("%s would reach the brokers through the listener %s, which %s", node.name, node.config.interBrokerListener, lacking.with("lacks", "lack")),
				"The controller refuses to register such a broker. It needs the same inter.broker.listener.name as the brokers.")
		}
	}
	return nil
}

func (v *migrationView) findUnusableVersion() *problem {
	withZooKeeper := v.brokersWhoseConfig(func(c *nodeConfig) bool { return !c.isKRaft && c.protocolVersion != "" })
	if len(withZooKeeper) == 0 {
		return nil
	}
	versionOf := func(m member) metadataVersion { return parseProtocolVersion(m.config().protocolVersion) }
	// describe names the first of some brokers, and the others with the same version.
	describe := func(some members) string {
		same := some.where(func(m member) bool { return versionOf(m) == versionOf(some[0]) })
		return same.with("has", "have") + " inter.broker.protocol.version=" + some[0].config().protocolVersion
	}
	const advice = "Kafka's guide asks for Kafka 3.9 with inter.broker.protocol.version=3.9 on all brokers, before the migration begins."
	if old := withZooKeeper.where(func(m member) bool { return versionOf(m) < minVersionForMigration }); len(old) > 0 && v.phase.isGovernedByZooKeeper() {
		return blocker(fmt.Sprintf("%s, but a migration needs at least %s", describe(old), minVersionForMigration), advice)
	}
	if old := withZooKeeper.where(func(m member) bool { return m.config().logFolders > 1 && versionOf(m) < minVersionForSeveralFolders }); len(old) > 0 {
		return blocker(fmt.Sprintf("%s, but a migration with several log folders needs at least %s", describe(old), minVersionForSeveralFolders), advice)
	}
	expected := versionOf(withZooKeeper[0])
	reference := fmt.Sprintf("%s has %s", withZooKeeper[0].Name, expected)
	if v.hasUsableQuorum() && finalizedMetadataVersion(v.activeController.supported) > 0 {
		expected = finalizedMetadataVersion(v.activeController.supported)
		reference = fmt.Sprint("the controllers have the metadata version ", expected)
	}
	if others := withZooKeeper.where(func(m member) bool { return versionOf(m) != expected }); len(others) > 0 {
		return blocker(describe(others)+", but "+reference, "A controller registers a broker with ZooKeeper only if these versions are equal.")
	}
	return nil
}

// findOtherVoters compares only ids, since one controller may have several addresses.
func (v *migrationView) findOtherVoters() *problem {
	if v.voters == nil || !v.hasUsableQuorum() {
		return nil
	}
	ids := xslices.ConvertAll(v.voters, func(each voter) int32 { return each.id })
	wrong := v.members.where(func(m member) bool {
		usesQuorum := m.Mode != kafkameta.ModeZooKeeper && m.config() != nil && m.config().voters != ""
		return usesQuorum && !slices.Equal(m.config().voterIDs(), ids)
	})
	if len(wrong) == 0 {
		return nil
	}
	text := fmt.Sprintf("%s has controller.quorum.voters=%s, but the quorum consists of %s", wrong[0].Name, wrong[0].config().voters, english.List(xslices.ConvertAll(ids, controllerName)))
	return blocker(text, "A broker cannot follow a controller that its voters leave out.")
}

// isDown reports whether a broker does not answer, and nothing that was read counts it as alive.
func (v *migrationView) isDown(m member) bool {
	isAliveInStore := m.ZooKeeper == kafkameta.Registered || m.Log == kafkameta.Registered
	if m.Mode != kafkameta.ModeUnknown || m.session != nil || isAliveInStore {
		return false
	}
	if v.log != nil || (v.zooKeeper != nil && v.phase.isGovernedByZooKeeper()) {
		return true
	}
	// Brokers with ZooKeeper also list those that a KRaft controller has fenced.
	return !slices.ContainsFunc(v.members, func(other member) bool { return other.lists(m) })
}

func (v *migrationView) findMissingBrokers() *problem {
	down := v.members.where(func(m member) bool {
		isNeeded := v.topicsOf[m.id] != nil || (m.isLoggedWithZooKeeper && v.phase.writesToBoth())
		return isNeeded && v.isDown(m)
	})
	if len(down) == 0 || v.phase == PhaseFinalized {
		return nil
	}
	var sentences []string
	for _, m := range down[:min(len(down), maxNamesInSentence)] {
		sentences = append(sentences, m.Name+", which is not running, but "+v.describeNeedFor(m))
	}
	if v.phase.writesToBoth() {
		return blocker("the next step must wait for "+strings.Join(sentences, "; and for "),
			"A broker must keep its id when it moves to KRaft. One that still uses ZooKeeper cannot return once the migration is finalized.")
	}
	return blocker("the migration waits for "+strings.Join(sentences, "; and for "),
		"The copy begins only when every broker in an assignment has registered with the migration enabled. A KRaft broker cannot start before the copy has ended.")
}

// describeNeedFor says why a broker that is down cannot be ignored.
func (v *migrationView) describeNeedFor(down member) string {
	topics := v.topicsOf[down.id]
	var text string
	switch {
	case topics == nil:
		text = "used ZooKeeper when it last registered"
	case len(topics) == 1:
		text = "has a replica of topic " + topics[0]
	case len(topics) <= maxTopicsNamed:
		text = "has replicas of the topics " + english.List(topics)
	default:
		text = "has replicas of " + strings.Join(topics[:maxTopicsNamed], ", ") + " and more topics"
	}
	if v.log == nil {
		return text
	}
	registrations := v.log.Copy().Brokers
	successors := v.members.where(func(m member) bool {
		return m.Log == kafkameta.Registered && maps.Equal(registrations[m.id].Addresses, registrations[down.id].Addresses)
	})
	if len(successors) > 0 {
		text += fmt.Sprintf(" (%s has its address now)", successors[0].Name)
	}
	return text
}

func (v *migrationView) findUnfinishedChanges() *problem {
	switch {
	case v.phase == PhaseFinalized:
	case v.deletions != nil:
		return blocker("the deletion of "+english.List(abbreviateNames(v.deletions))+" has not ended",
			"The copy leaves out a topic that is being deleted, even if its replicas still exist.")
	case v.reassignments != nil:
		return blocker("the reassignment of "+english.List(abbreviateNames(v.reassignments))+" has not ended",
			"Its new replicas are not in sync, and each step of a migration restarts a node.")
	}
	return nil
}

func (v *migrationView) findUnjoinedBrokers() *problem {
	unjoined := v.members.where(func(m member) bool {
		mustJoin := m.Mode == kafkameta.ModeMigrating || (m.usesZooKeeper() && v.phase.writesToBoth())
		return mustJoin && m.id != unknownID && m.Log != kafkameta.Registered
	})
	if len(unjoined) == 0 || !v.hasUsableQuorum() {
		return nil
	}
	text := unjoined.with("runs", "run") + " with ZooKeeper, but the KRaft controller has no live registration from there"
	if config := unjoined[0].config(); config != nil && config.voters != "" {
		text += fmt.Sprintf("; %s has controller.quorum.voters=%s", unjoined[0].Name, config.voters)
	}
	found := blocker(text, "The broker does not reach the controller, or is refused; its log says which. It shuts down after initial.broker.registration.timeout.ms.")
	found.patience = registrationTime
	return found
}

func (v *migrationView) findUnfinishedCopy() *problem {
	isReady := func(m member) bool { return m.Mode == kafkameta.ModeMigrating && m.Log == kafkameta.Registered }
	needed := v.members.where(func(m member) bool { return m.usesZooKeeper() || v.topicsOf[m.id] != nil })
	if !v.awaitsCopy() || len(needed.where(isReady)) < len(needed) {
		return nil
	}
	found := blocker("all brokers have the migration enabled, but the controller has not ended the copy of the metadata",
		"Move no broker to KRaft before it has. The active controller's log says what it waits for.")
	found.patience = v.options.MaxDelay
	return found
}
