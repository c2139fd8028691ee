package places

import "context"

// Locate returns the files of programs or absolute paths in an image, by these names. What the
// image lacks is left out.
func (p *Place) Locate(ctx context.Context, image string, names ...string) (map[string]string, error) {
	return p.space.Locate(ctx, image, names...)
}
