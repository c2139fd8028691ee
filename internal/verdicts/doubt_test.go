package verdicts

import "testing"

func TestADoubtLeavesAProvenClass(t *testing.T) {
	for before, want := range map[Class]Class{
		ClassDivergent:    ClassDivergent,
		ClassTwoLeaders:   ClassTwoLeaders,
		ClassLinearizable: ClassUndecided,
	} {
		v := HistoryResult{
			PathResult: PathResult{Kept: Holds, Class: before},
			WithLog:    &WithLog{Kept: Holds, Class: before},
		}
		v.Doubt(CodeRunFailed, "it failed")
		if v.Class != want || v.WithLog.Class != want {
			t.Errorf("%s became %s, and %s with the log; want %s", before, v.Class, v.WithLog.Class, want)
		}
	}
}
