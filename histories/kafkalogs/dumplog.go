package kafkalogs

import (
	"encoding/json"
	"strconv"
	"strings"
)

// metadataLog reads the output of kafka-dump-log for a metadata log or snapshot.
type metadataLog struct {
	topics map[string]string // name by id
	epoch  int32             // of the batch
	states map[string]State
}

// record is the part of a record's JSON that concerns leadership (KIP-631).
type record struct {
	Type string `json:"type"`
	Data struct {
		Name           string  `json:"name"`
		TopicID        string  `json:"topicId"`
		PartitionID    *int32  `json:"partitionId"`
		Leader         *int32  `json:"leader"`
		LeaderEpoch    *int32  `json:"leaderEpoch"`
		PartitionEpoch *int32  `json:"partitionEpoch"`
		ISR            []int32 `json:"isr"`
	} `json:"data"`
}

// batch records the epoch of the batch that a line begins.
func (m *metadataLog) batch(text string) bool {
	if !strings.Contains(text, "baseOffset: ") {
		return false
	}
	m.epoch = Unknown
	if _, after, ok := strings.Cut(text, "partitionLeaderEpoch: "); ok {
		epoch, _, _ := strings.Cut(after, " ")
		m.epoch = number(epoch)
	}
	return true
}

// entry reads the fact in a record's line. known reports whether it is a record, told
// whether it concerns leadership.
func (m *metadataLog) entry(text string, f *Fact) (known, told bool) {
	_, rest, ok := strings.Cut(text, "| offset: ")
	if !ok {
		return false, false
	}
	number, rest, _ := strings.Cut(rest, " ")
	offset, err := strconv.ParseInt(number, 10, 64)
	if err != nil {
		return false, false
	}
	if after, ok := strings.CutPrefix(rest, "CreateTime: "); ok {
		f.Time, _, _ = strings.Cut(after, " ")
	}
	_, payload, ok := strings.Cut(rest, " payload: ")
	var r record
	if !ok || json.Unmarshal([]byte(payload), &r) != nil || r.Type == "" {
		return true, false
	}
	switch d := r.Data; r.Type {
	case "TOPIC_RECORD":
		if m.topics == nil {
			m.topics, m.states = map[string]string{}, map[string]State{}
		}
		m.topics[d.TopicID] = d.Name
		return true, false
	case "PARTITION_RECORD", "PARTITION_CHANGE_RECORD":
		if d.PartitionID == nil {
			return true, false
		}
		topic, ok := m.topics[d.TopicID]
		if !ok {
			topic = d.TopicID // its record came before this file
		}
		f.Partition = topic + "-" + strconv.Itoa(int(*d.PartitionID))
		was, known := m.states[f.Partition]
		st := State{Leader: valueOr(d.Leader, NoLeader), LeaderEpoch: valueOr(d.LeaderEpoch, 0), PartitionEpoch: valueOr(d.PartitionEpoch, 0), ControllerEpoch: m.epoch, ISR: d.ISR}
		if r.Type == "PARTITION_CHANGE_RECORD" {
			if !known {
				return true, false // a change of something unseen
			}
			st = was
			st.ControllerEpoch = m.epoch
			st.PartitionEpoch++
			if d.ISR != nil {
				st.ISR = d.ISR
			}
			// If the record has a leader, even the same one, the epoch is new.
			if d.Leader != nil {
				st.Leader = *d.Leader
				st.LeaderEpoch++
			}
		}
		if m.states == nil {
			m.topics, m.states = map[string]string{}, map[string]State{}
		}
		m.states[f.Partition], f.TopicID = st, d.TopicID
		f.Kind, f.State, f.Offset, f.ControllerEpoch = Decided, st, offset, m.epoch
		return true, true
	}
	return true, false
}

func valueOr(p *int32, other int32) int32 {
	if p == nil {
		return other
	}
	return *p
}
