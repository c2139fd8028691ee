package html

import (
	"math"
	"strconv"
)

// tick is a mark on an axis.
type tick struct {
	At   float64
	Text string
}

// steps returns about n round numbers from 0 to at most top.
func steps(top float64, n int) (out []float64) {
	if top <= 0 || math.IsInf(top, 0) || math.IsNaN(top) {
		return nil
	}
	raw := top / float64(n)
	size := math.Pow(10, math.Floor(math.Log10(raw)))
	for _, m := range []float64{1, 2, 5, 10} {
		if size*m >= raw {
			size *= m
			break
		}
	}
	for i := 0; float64(i)*size <= top*1.0001; i++ {
		out = append(out, float64(i)*size)
	}
	return out
}

// number formats a number on an axis without unnecessary digits.
func number(x float64) string {
	if x >= 1e6 || x > 0 && x < 1e-3 {
		return strconv.FormatFloat(x, 'g', 3, 64)
	}
	return strconv.FormatFloat(math.Round(x*1e6)/1e6, 'f', -1, 64)
}
