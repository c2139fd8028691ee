package reports

import "testing"

func TestWideAndCombiningCharactersDoNotShiftARow(t *testing.T) {
	table := NewTable("node", "role")
	table.Row("東京一号機", "leader")
	table.Row("zu\u0308rich", "follower") // u, and dots that take no column
	want := "node        role\n" +
		"東京一号機  leader\n" +
		"zu\u0308rich      follower\n"
	if got := table.String(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestLinesWithWideCharactersFitTheWidth(t *testing.T) {
	got := Wrap("東京一号機 and 大阪二号機 lead", TextOptions{Width: 20})
	if want := "東京一号機 and\n大阪二号機 lead\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
