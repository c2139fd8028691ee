package html

import "github.com/stalemate-io/stalemate/internal/verdicts"

// outage is an outage with its times in microseconds.
type outage struct {
	Text     string
	From, To int64
}

func newOutages(v *verdicts.Verdict) (list []outage) {
	for _, o := range v.Outages[:min(len(v.Outages), maxListed)] {
		if o.FromMS != nil && o.ToMS != nil {
			list = append(list, outage{o.Text, int64(*o.FromMS * 1000), int64(*o.ToMS * 1000)})
		}
	}
	return list
}
