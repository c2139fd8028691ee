package shorten

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestLabelsShowWhereTextsDiffer(t *testing.T) {
	const state = `{"controller_epoch":3,"leader":1,"version":1,"leader_epoch":4,"isr":`
	const host = "zookeeper-headless.kafka.svc.cluster.local:"
	for _, c := range []struct {
		width       int
		texts, want []string
	}{
		{10, []string{"red", "blue"}, []string{"red", "blue"}},
		{10, []string{"first of the two", "second of the two"}, []string{"first of …", "second of…"}},
		{40, []string{state + "[1,2,3]}", state + "[1]}"}, []string{`{"controlle…ader_epoch":4,"isr":[1,2,3]}`, `{"controller…leader_epoch":4,"isr":[1]}`}},
		{22, []string{host + "2182", host + "2183"}, []string{"zookeep….local:2182", "zookeep….local:2183"}},
		{26, []string{"/brokers/topics/orders/partitions/0/state", "/brokers/topics/orders/partitions/1/state"}, []string{"/broke…/partitions/0/state", "/broke…/partitions/1/state"}},
	} {
		labels := Among(c.texts, c.width)
		for n, text := range c.texts {
			if got := labels.Of(text); got != c.want[n] {
				t.Errorf("%s has the label %s, want %s", text, got, c.want[n])
			}
		}
	}
}

func TestATextOutsideTheSetShowsItsDifferenceToo(t *testing.T) {
	start := strings.Repeat("same ", 20)
	if got := Among([]string{start + "red"}, 20).Of(start + "blue"); !strings.HasSuffix(got, " blue") {
		t.Errorf("got %q", got)
	}
}

// similarTexts returns small changes of one text, since unrelated texts would already differ at the beginning.
func similarTexts(r *rand.Rand) []string {
	alphabets := []string{"a", "ab", "01 ,", "äöü/", "日本語。", "😀😁x", "a…#12"}
	alphabet := []rune(alphabets[r.IntN(len(alphabets))])
	randomText := func(length int) (text []rune) {
		for range length {
			text = append(text, alphabet[r.IntN(len(alphabet))])
		}
		return text
	}
	family := [][]rune{randomText(r.IntN(120))}
	for range r.IntN(30) {
		parent := family[r.IntN(len(family))]
		from := r.IntN(len(parent) + 1)
		to := min(from+r.IntN(3), len(parent))
		family = append(family, slices.Concat(parent[:from], randomText(r.IntN(3)), parent[to:]))
	}
	var texts []string
	for _, text := range family {
		texts = append(texts, string(text))
	}
	return texts
}

func TestDifferentTextsGetDifferentLabels(t *testing.T) {
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 0))
		width := 5 + r.IntN(60)
		texts := similarTexts(r)
		texts = append(texts, Among(texts, width).Of(texts[0])) // a text may look like the label of another
		labels := Among(texts, width)
		slices.Reverse(texts)
		reversed := Among(texts, width)
		textOf := map[string]string{}
		for _, text := range texts {
			label := labels.Of(text)
			other, isTaken := textOf[label]
			switch {
			case isTaken && other != text:
				t.Fatalf("seed %d: %q and %q both have the label %q", seed, text, other, label)
			case !utf8.ValidString(label), utf8.RuneCountInString(label) > width:
				t.Fatalf("seed %d: %q is no valid label of width %d", seed, label, width)
			case utf8.RuneCountInString(text) <= width && label != text:
				t.Fatalf("seed %d: %q fits, but has the label %q", seed, text, label)
			case reversed.Of(text) != label:
				t.Fatalf("seed %d: the label of %q depends on the order", seed, text)
			}
			textOf[label] = text
		}
	}
}

func TestBrokenTextsGetValidLabels(t *testing.T) {
	start := strings.Repeat("\x80é", 30)
	texts := []string{"\xff", "\xfe", start + "\xc3", start + "\xc3\xa4", start + "\xc3\xb6", start}
	labels := Among(texts, 12)
	seen := map[string]bool{}
	for _, text := range texts {
		label := labels.Of(text)
		if seen[label] || !utf8.ValidString(label) {
			t.Errorf("%q has the label %q", text, label)
		}
		seen[label] = true
	}
}

func TestToBytesSplitsNoCharacter(t *testing.T) {
	for maxBytes, want := range map[int]string{12: "東京一号", 11: "東京…", 9: "東京…", 8: "東…"} {
		if got := ToBytes("東京一号", maxBytes); got != want {
			t.Errorf("at most %d bytes: got %q, want %q", maxBytes, got, want)
		}
	}
}
