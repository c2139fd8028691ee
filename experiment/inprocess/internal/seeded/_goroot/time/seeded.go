package time

// Real monotonic readings are moved about 146 years into the past, so that they are far from the
// readings of the run's clock.
func init() { startNano += 1 << 62 }

// seededAlign makes two times compare by their wall clocks, if their monotonic readings are years apart.
func (t *Time) seededAlign(u *Time) {
	const far = 1 << 58
	if uint64(t.ext-u.ext+far) > 2*far {
		t.stripMono()
	}
}
