package kafkameta

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"
)

// UnmarshalText reads the name. The kind is not in JSON, and stays 0.
func (s *Source) UnmarshalText(name []byte) error {
	s.Name = string(name)
	return nil
}

// UnmarshalJSON reads what MarshalJSON wrote, so that programs can load a saved report. The kinds of the copies and the
// names of settings are lost.
func (d *Difference) UnmarshalJSON(text []byte) error {
	var x struct {
		Item      string   `json:"item"`
		Field     Field    `json:"field"`
		Topic     string   `json:"topic"`
		Partition int32    `json:"partition"`
		Class     Class    `json:"class"`
		Reason    string   `json:"reason"`
		Seconds   float64  `json:"seconds"`
		Confirmed bool     `json:"confirmed"`
		Reference Source   `json:"reference"`
		Differing []Source `json:"differing"`
		Values    []Cell   `json:"values"`
	}
	err := json.Unmarshal(text, &x)
	if err != nil {
		return err
	}
	*d = Difference{
		Item: Item{Field: x.Field, Topic: x.Topic, Number: x.Partition}, Cells: x.Values, Reference: x.Reference, Differing: x.Differing,
		Class: x.Class, Reason: x.Reason, For: time.Duration(x.Seconds * float64(time.Second)), IsConfirmed: x.Confirmed,
	}
	if x.Field != FieldBroker {
		return nil
	}
	id, err := strconv.ParseInt(strings.TrimPrefix(x.Item, d.Item.prefix()), 10, 32)
	d.Item.Number = int32(id)
	return err
}
