package histories

import "testing"

func TestEachPairReturnsWhatAMapWasMadeOf(t *testing.T) {
	values := []Value{
		Nil, Bool(true), Int(0), Int(-7), Int(1 << 62), Float(1.5), String(""), String("a b, c}"), String(`"\`), String("é\n"),
		Keyword("a"), Keyword("a/b-c"), symbol("nil?"), symbol("-"), char(','), char('}'), List(Int(1), Int(2)), Set(), Map(),
		Map(Pair{Int(1), Int(2)}, Pair{Int(3), Nil}), tagged("t", Int(1)),
	}
	for _, key := range values {
		for _, value := range values {
			got := map[Value]Value{}
			m := Map(Pair{key, value}, Pair{String("m"), key})
			ok := EachPair(m, func(key, value Value) { got[key] = value })
			_, hasKey := got[key]
			isRight := hasKey && got[key] == value && got[String("m")] == key
			if !ok || len(got) != 2 || !isRight {
				t.Errorf("%v: got %v, %v", m, got, ok)
			}
		}
	}
}
