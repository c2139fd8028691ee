package histories

import "testing"

// The JSON of etcd has revisions as strings, and some encoders write every number with a point.
func TestTokensAndEpochsAreReadHoweverTheyAreWritten(t *testing.T) {
	for _, test := range []struct {
		written Value
		want    Version
	}{{Int(7), At(7)}, {Float(7), At(7)}, {String("7"), At(7)}, {Float(7.5), Version{}}, {String("seven"), Version{}}} {
		leads := Leads("a1", Version{}, 0)
		leads.Extra = append(leads.Extra, Field{fieldEpoch, test.written})
		works := Works("a1", Version{}, 0)
		works.Extra = append(works.Extra, Field{FieldToken, test.written})
		h := History{Faults: []Event{leads, works}}
		if epoch, token := h.RoleReports()[0].Epoch, h.Work()[0].Token; epoch != test.want || token != test.want {
			t.Errorf("%v is epoch %v and token %v, want %v", test.written, epoch, token, test.want)
		}
	}
}
