package own

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"
)

// outlineKeys are the keys whose values a run keeps. They say what was promised, and can hold no secret.
var outlineKeys = []string{"name", "workload", "reads", "writes", "leader-only"}

// outlineOf returns the entries of a document that have one of the outlineKeys, without their comments.
func outlineOf(document *yaml.Node) *yaml.Node {
	outline := &yaml.Node{Kind: yaml.MappingNode}
	for i := 0; i+1 < len(document.Content); i += 2 {
		if slices.Contains(outlineKeys, document.Content[i].Value) {
			outline.Content = append(outline.Content, bareCopy(document.Content[i]), bareCopy(document.Content[i+1]))
		}
	}
	return outline
}

// bareCopy returns a node without comments, anchors and aliases.
func bareCopy(n *yaml.Node) *yaml.Node {
	n = meant(n)
	bare := &yaml.Node{Kind: n.Kind, Value: n.Value}
	for _, child := range n.Content {
		bare.Content = append(bare.Content, bareCopy(child))
	}
	return bare
}

// keepOutline writes the outline of the file to the files of the nodes, under the file's name.
func (c *cluster) keepOutline() error {
	outline, err := yaml.Marshal(c.outline)
	if err != nil {
		return err
	}
	text := fmt.Appendf(nil, "# A part of %q. Its commands and requests are left out, since they may have secrets.\n%s", c.path, outline)
	return errors.Join(os.MkdirAll(c.dir, 0o755), os.WriteFile(filepath.Join(c.finalDir(), filepath.Base(c.path)), text, 0o644))
}
