package verdicts

import "testing"

func TestADoubtChangesNoFact(t *testing.T) {
	for _, test := range []struct {
		kept Answer
		code Code
		want Answer
	}{
		{Holds, CodeRunFailed, Undecided},
		{Violated, CodeRunFailed, Violated},
		{Violated, CodeDoubtfulAnswers, Undecided},
	} {
		v := HistoryResult{PathResult: PathResult{Kept: test.kept, Class: ClassOrderedLag, Reason: "lag", Levels: map[Level]Answer{OrderedLag: Holds}}}
		v.Doubt(test.code, "it went wrong")
		if v.Answer() != test.want {
			t.Errorf("%s with the doubt %s gives %s, want %s", test.kept, test.code, v.Answer(), test.want)
		}
		if v.Class != ClassOrderedLag || v.Reason != "lag" || v.Levels[OrderedLag] != Holds {
			t.Errorf("the doubt %s has changed the facts to %+v", test.code, v.PathResult)
		}
	}
}
