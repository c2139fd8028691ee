package html

import "embed"

// The page's own style and scripts, one file per topic.
var (
	//go:embed assets/style.css
	style string
	//go:embed assets/*.js
	scriptFiles embed.FS
)

// The scripts are one program, in this order.
var script = joinScripts("data", "address", "lanes", "story", "draw", "view", "selection", "events", "then", "messages", "panels", "timeline", "main")

func joinScripts(names ...string) string {
	program := []byte("'use strict';\n(() => {\n")
	for _, name := range names {
		text, err := scriptFiles.ReadFile("assets/" + name + ".js")
		if err != nil {
			panic(err)
		}
		program = append(program, text...)
	}
	return string(program) + "})();\n"
}
