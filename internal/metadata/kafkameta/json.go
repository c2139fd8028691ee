package kafkameta

import (
	"encoding/json"
	"time"
)

// MarshalText returns the name.
func (s Source) MarshalText() ([]byte, error) { return []byte(s.Name), nil }

// UnmarshalText reads the name. The kind is not in JSON, and stays 0.
func (s *Source) UnmarshalText(name []byte) error {
	s.Name = string(name)
	return nil
}

// differenceJSON is a difference as results and notifications have it.
type differenceJSON struct {
	Item      string   `json:"item"` // The item in words, such as "leader of orders-0".
	Field     Field    `json:"field"`
	Topic     string   `json:"topic,omitempty"`     // The topic that the item belongs to, if any.
	Partition *int32   `json:"partition,omitempty"` // The index of the partition, if the item is about one.
	Broker    *int32   `json:"broker,omitempty"`    // The id of the broker, if the item is its registration.
	Owner     string   `json:"owner,omitempty"`     // Whose setting the item is, such as "client-id=batch".
	Key       string   `json:"key,omitempty"`       // The name of the setting, such as "producer_byte_rate".
	Alias     string   `json:"key_name,omitempty"`  // What the report of a run calls the partition, if it has another name there.
	Class     Class    `json:"class"`
	Reason    string   `json:"reason"`              // Why the difference has its class.
	Seconds   float64  `json:"seconds,omitempty"`   // For how long the difference has been seen.
	Confirmed bool     `json:"confirmed,omitempty"` // It has lasted too long for a healthy cluster, or its proof was seen twice.
	OtherLog  bool     `json:"other_log,omitempty"` // A broker has applied as many records as the others, so it has kept another log.
	Unapplied bool     `json:"unapplied,omitempty"` // A broker knows the right value, but uses another.
	Ignored   bool     `json:"ignored,omitempty"`   // A broker has read a stored config, but ignores it.
	Leader    Source   `json:"leader,omitzero"`     // The broker that the replicas should follow, if they are out of sync.
	Reference Source   `json:"reference"`           // The copy with which the others were compared.
	Differing []Source `json:"differing"`           // The copies that disagree with Reference.
	Values    []Cell   `json:"values"`              // The value of each copy that has one.
}

// MarshalJSON implements json.Marshaler.
func (d Difference) MarshalJSON() ([]byte, error) {
	x := differenceJSON{
		Item: d.Item.String(), Field: d.Item.Field, Topic: d.Item.Topic, Owner: d.Item.Owner, Key: d.Item.Key, Class: d.Class, Reason: d.Reason,
		Seconds: d.For.Round(time.Millisecond).Seconds(), Confirmed: d.IsConfirmed, Reference: d.Reference, Differing: d.Differing, Values: d.Cells,
		Alias: d.Item.Alias, OtherLog: d.HasOtherLog, Unapplied: d.IsUnapplied, Ignored: d.IsIgnored, Leader: d.Leader,
	}
	if d.Item.Field.isOfPartition() {
		x.Partition = &d.Item.Number
	}
	if d.Item.Field == FieldBroker {
		x.Broker = &d.Item.Number
	}
	return json.Marshal(x)
}

// UnmarshalJSON lets programs load a saved report.
func (d *Difference) UnmarshalJSON(text []byte) error {
	var x differenceJSON
	if err := json.Unmarshal(text, &x); err != nil {
		return err
	}
	*d = Difference{
		Item: Item{Field: x.Field, Topic: x.Topic, Owner: x.Owner, Key: x.Key, Alias: x.Alias}, Cells: x.Values, Reference: x.Reference, Differing: x.Differing,
		Class: x.Class, Reason: x.Reason, For: time.Duration(x.Seconds * float64(time.Second)), IsConfirmed: x.Confirmed, HasOtherLog: x.OtherLog,
		IsUnapplied: x.Unapplied, IsIgnored: x.Ignored, Leader: x.Leader,
	}
	if x.Partition != nil {
		d.Item.Number = *x.Partition
	}
	if x.Broker != nil {
		d.Item.Number = *x.Broker
	}
	return nil
}
