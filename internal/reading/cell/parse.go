package cell

import (
	"math"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// Parse returns the value of a cell that is not empty. Numbers other than plain integers stay
// text, so that 007 is not 7, and times keep their digits.
func Parse(text string) (v histories.Value) {
	n := int64(0)
	i := 0
	for ; i < len(text) && text[i]-'0' <= 9; i++ {
		n = 10*n + int64(text[i]-'0')
	}
	if i == len(text) && i < 19 && (text[0] != '0' || i == 1) {
		return histories.Int(n)
	}
	whole := strings.TrimSuffix(text, ".0") // data frames write a column with gaps so
	if digits := strings.TrimPrefix(whole, "-"); vocab.IsDigits(digits) && (digits[0] != '0' || whole == "0") {
		if n, err := strconv.ParseInt(whole, 10, 64); err == nil {
			return histories.Int(n)
		}
	}
	is := func(word string) bool { return len(text) == len(word) && strings.EqualFold(text, word) }
	switch {
	case is("true") || is("false"):
		return histories.Bool(is("true"))
	case is("null") || is("nil") || is("<nil>") || text == `\N`:
		return histories.Nil
	case text[0] == '[' || text[0] == '{':
		if v.UnmarshalJSON([]byte(text)) == nil {
			return v
		}
		if v, err := histories.ParseEDN(text); err == nil {
			return v
		}
	}
	return histories.String(text)
}

// Whole turns a number without a fraction, such as 7.0 or the text 1000.00, into an integer. It returns other values
// as they are.
func Whole(v histories.Value) histories.Value {
	if x, isFloat := v.AsFloat(); isFloat && x == math.Trunc(x) && math.Abs(x) <= largestExactFloat {
		return histories.Int(int64(x))
	}
	text, _ := v.AsString()
	if v.Kind() == histories.NumberKind {
		text = strings.TrimRight(v.EDN(), "NM")
	}
	whole, fraction, hasPoint := strings.Cut(text, ".")
	if !hasPoint || fraction == "" || strings.Trim(fraction, "0") != "" {
		return v
	}
	n, err := strconv.ParseInt(whole, 10, 64)
	if err != nil || strconv.FormatInt(n, 10) != whole {
		return v
	}
	return histories.Int(n)
}
