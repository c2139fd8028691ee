package kafkacompare

import (
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// The types of records that change what is compared, or that group other records. Kafka describes them in
// metadata/src/main/resources/common/metadata.
const (
	registerBrokerRecord   = 0
	unregisterBrokerRecord = 1
	topicRecord            = 2
	partitionRecord        = 3
	configRecord           = 4
	partitionChangeRecord  = 5
	fenceBrokerRecord      = 7
	unfenceBrokerRecord    = 8
	removeTopicRecord      = 9
	featureLevelRecord     = 12
	quotaRecord            = 14
	brokerChangeRecord     = 17
	aclRecord              = 18
	removeACLRecord        = 19
	migrationStateRecord   = 21
	beginTransactionRecord = 23
	endTransactionRecord   = 24
	abortTransactionRecord = 25
	controllerRecord       = 27
)

// maxRecordVersions has the newest version of each type of record up to Kafka 4.4. The types without a name are
// never decoded. Among them are SCRAM credentials (11, 22) and delegation tokens (10, 26).
var maxRecordVersions = map[uint32]uint32{
	registerBrokerRecord: 4, unregisterBrokerRecord: 0, topicRecord: 0, partitionRecord: 2, configRecord: 0, partitionChangeRecord: 2,
	fenceBrokerRecord: 0, unfenceBrokerRecord: 0, removeTopicRecord: 0, quotaRecord: 0, brokerChangeRecord: 3, aclRecord: 0,
	removeACLRecord: 0, migrationStateRecord: 0, beginTransactionRecord: 0, endTransactionRecord: 0, abortTransactionRecord: 0,
	featureLevelRecord: 0, controllerRecord: 0, 10: 0, 11: 0, 15: 0, 20: 0, 22: 0, 26: 0, 28: 0, 29: 0,
}

// migrationState is the value of the last ZkMigrationStateRecord.
type migrationState int8

const (
	neverMigrated migrationState = 0
	migrating     migrationState = 1
	preMigration  migrationState = 2
	postMigration migrationState = 3
)

// logState is the result of applying the records of the metadata log.
type logState struct {
	*kafkameta.Log
	migration migrationState
	// hasBegun is false until the first controller has written the records with which every log begins.
	hasBegun bool
	// usesZooKeeper says for each broker whether it used ZooKeeper when it last registered.
	usesZooKeeper map[int32]bool
	// controllers is empty before the metadata version 3.7.
	controllers map[int32]controllerRegistration
	since       waitingSince
	// acls has each rule by its id. Two ids may stand for the same rule, so aclCounts says how many do.
	acls      map[[16]byte]kafkameta.Item
	aclCounts map[kafkameta.Item]int
	// transaction holds the changes of an open transaction until it ends. It is nil outside of one.
	transaction []pendingChange
}

type pendingChange struct {
	offset int64
	apply  func()
}

// controllerRegistration is what a controller said of itself when it last started.
type controllerRegistration struct {
	hasFlag   bool
	addresses []string
}

func newLogState() *logState {
	return &logState{
		Log: kafkameta.NewLog(logSource.Name), since: newWaitingSince(), acls: map[[16]byte]kafkameta.Item{}, aclCounts: map[kafkameta.Item]int{},
		usesZooKeeper: map[int32]bool{}, controllers: map[int32]controllerRegistration{},
	}
}

// isOfNewCluster reports whether the log has begun without a migration.
func (s *logState) isOfNewCluster() bool { return s.hasBegun && s.migration == neverMigrated }

// controllerAt returns the controller that has registered an address, or unknownID.
func (s *logState) controllerAt(address string) int32 {
	for id, registration := range s.controllers {
		if slices.Contains(registration.addresses, address) {
			return id
		}
	}
	return unknownID
}

// skipRecord passes a record that changes nothing, such as one of Raft's own.
func (s *logState) skipRecord(offset int64) {
	if s.transaction == nil {
		s.Advance(offset)
	}
}

// applyRecord applies the value of one record. An error never quotes the record, which may hold a secret.
func (s *logState) applyRecord(offset int64, value []byte) error {
	r := &kbin.Reader{Src: value}
	frameVersion := r.Uvarint()
	recordType := r.Uvarint()
	version := r.Uvarint()
	maxVersion, isKnown := maxRecordVersions[recordType]
	if r.Ok() && (frameVersion != 1 || !isKnown || version > maxVersion) {
		return unusableError{fmt.Errorf("record %d has type %d and version %d, which this stalemate does not know; it knows the records of Kafka 3.3 to 4.4",
			offset, recordType, version)}
	}
	change := s.decode(recordType, version, r)
	if !r.Ok() {
		return unusableError{fmt.Errorf("record %d of type %d and version %d ends too early", offset, recordType, version)}
	}
	switch {
	case recordType == beginTransactionRecord:
		s.transaction = []pendingChange{}
	case recordType == endTransactionRecord:
		for _, pending := range s.transaction {
			s.Advance(pending.offset)
			pending.apply()
		}
		s.transaction = nil
	case recordType == abortTransactionRecord:
		s.transaction = nil
	case change != nil && s.transaction != nil:
		s.transaction = append(s.transaction, pendingChange{offset, change})
	case change != nil:
		s.Advance(offset)
		change()
	}
	s.skipRecord(offset)
	return nil
}

// decode returns a function that applies a record, or nil if the record changes nothing that is compared. It reads only
// as far as it needs to.
func (s *logState) decode(recordType, version uint32, r *kbin.Reader) func() {
	switch recordType {
	case topicRecord:
		name := r.CompactString()
		id := kafkameta.FormatTopicID(r.Uuid())
		return func() { s.CreateTopic(name, id) }
	case removeTopicRecord:
		id := kafkameta.FormatTopicID(r.Uuid())
		return func() { s.removeTopic(id) }
	case partitionRecord:
		return s.decodePartition(r)
	case partitionChangeRecord:
		return s.decodePartitionChange(r)
	case registerBrokerRecord:
		return s.decodeRegistration(version, r)
	case unregisterBrokerRecord:
		id := r.Int32()
		return func() {
			s.UnregisterBroker(id)
			s.noteBroker(id)
		}
	case fenceBrokerRecord, unfenceBrokerRecord:
		id := r.Int32()
		return func() { s.setFenced(id, recordType == fenceBrokerRecord) }
	case brokerChangeRecord:
		return s.decodeBrokerChange(r)
	case configRecord:
		return s.decodeConfig(r)
	case quotaRecord:
		return s.decodeQuota(r)
	case aclRecord:
		return s.decodeACL(r)
	case removeACLRecord:
		id := r.Uuid()
		return func() { s.removeACL(id) }
	case featureLevelRecord:
		return func() { s.hasBegun = true }
	case controllerRecord:
		return s.decodeController(r)
	case migrationStateRecord:
		state := migrationState(r.Int8())
		return func() { s.migration = state }
	}
	return nil
}

// readBrokerIDs returns nil only for a null array.
func readBrokerIDs(r *kbin.Reader) []int32 {
	length := r.CompactArrayLen()
	if length < 0 {
		return nil
	}
	ids := make([]int32, length)
	for i := range ids {
		ids[i] = r.Int32()
	}
	return ids
}

// readTaggedFields reads the optional fields at the end of a structure, and calls each for them unless it is nil.
func readTaggedFields(r *kbin.Reader, each func(tag uint32, field *kbin.Reader)) {
	for count := r.Uvarint(); count > 0 && r.Ok(); count-- {
		tag := r.Uvarint()
		field := &kbin.Reader{Src: r.Span(int(r.Uvarint()))}
		if each != nil {
			each(tag, field)
		}
		if !field.Ok() {
			r.Span(-1) // fails the whole record
		}
	}
}

func (s *logState) decodePartition(r *kbin.Reader) func() {
	p := kafkameta.NewPartition(r.Int32())
	topicID := kafkameta.FormatTopicID(r.Uuid())
	p.Replicas = readBrokerIDs(r)
	p.ISR = readBrokerIDs(r)
	removing := readBrokerIDs(r)
	adding := readBrokerIDs(r)
	p.Leader = r.Int32()
	p.LeaderEpoch = r.Int32()
	p.PartitionEpoch = r.Int32()
	return func() {
		s.SetPartition(topicID, p)
		s.notePartition(topicID, p.Index, adding, removing)
	}
}

func (s *logState) decodePartitionChange(r *kbin.Reader) func() {
	const (
		isrTag         = 0
		leaderTag      = 1
		replicasTag    = 2
		removingTag    = 3
		addingTag      = 4
		noLeaderChange = -2
	)
	var adding, removing []int32
	change := kafkameta.NewPartition(r.Int32())
	topicID := kafkameta.FormatTopicID(r.Uuid())
	readTaggedFields(r, func(tag uint32, field *kbin.Reader) {
		switch tag {
		case isrTag:
			change.ISR = readBrokerIDs(field)
		case leaderTag:
			change.Leader = field.Int32()
		case replicasTag:
			change.Replicas = readBrokerIDs(field)
		case removingTag:
			removing = readBrokerIDs(field)
		case addingTag:
			adding = readBrokerIDs(field)
		}
	})
	if change.Leader == noLeaderChange {
		change.Leader = kafkameta.Unknown
	}
	return func() {
		s.ChangePartition(topicID, change)
		s.notePartition(topicID, change.Index, adding, removing)
	}
}

func (s *logState) decodeRegistration(version uint32, r *kbin.Reader) func() {
	id := r.Int32()
	usesZooKeeper := version >= 2 && r.Bool()
	r.Uuid()  // incarnation
	r.Int64() // broker epoch
	registration := kafkameta.Registration{Addresses: readEndpoints(r)}
	for range r.CompactArrayLen() { // features, each with a name and two versions
		r.CompactString()
		r.Int16()
		r.Int16()
		readTaggedFields(r, nil)
	}
	r.CompactNullableString() // rack
	registration.IsFenced = r.Bool()
	return func() {
		s.RegisterBroker(id, registration)
		s.usesZooKeeper[id] = usesZooKeeper
		s.noteBroker(id)
	}
}

// readEndpoints returns host:port by the name of the listener.
func readEndpoints(r *kbin.Reader) map[string]string {
	addresses := map[string]string{}
	for range r.CompactArrayLen() {
		listener := r.CompactString()
		host := r.CompactString()
		addresses[listener] = joinAddress(host, int32(r.Uint16()))
		r.Int16() // security protocol
		readTaggedFields(r, nil)
	}
	return addresses
}

func (s *logState) decodeController(r *kbin.Reader) func() {
	id := r.Int32()
	r.Uuid() // incarnation
	registration := controllerRegistration{hasFlag: r.Bool()}
	registration.addresses = slices.Collect(maps.Values(readEndpoints(r)))
	return func() { s.controllers[id] = registration }
}

func (s *logState) decodeBrokerChange(r *kbin.Reader) func() {
	const fencedTag = 0
	id := r.Int32()
	r.Int64()       // broker epoch
	var fenced int8 // 1 fences, -1 unfences, and 0 changes something else
	readTaggedFields(r, func(tag uint32, field *kbin.Reader) {
		if tag == fencedTag {
			fenced = field.Int8()
		}
	})
	if fenced == 0 {
		return nil
	}
	return func() { s.setFenced(id, fenced > 0) }
}
