package html

import _ "embed"

// The page's own style and scripts, one file per topic; the scripts are one program,
// in this order.
var (
	//go:embed assets/style.css
	style string
	//go:embed assets/data.js
	dataScript string
	//go:embed assets/lanes.js
	lanesScript string
	//go:embed assets/story.js
	storyScript string
	//go:embed assets/draw.js
	drawScript string
	//go:embed assets/view.js
	viewScript string
	//go:embed assets/events.js
	eventsScript string
	//go:embed assets/then.js
	thenScript string
	//go:embed assets/messages.js
	messagesScript string
	//go:embed assets/panels.js
	panelsScript string
	//go:embed assets/main.js
	mainScript string
)

var script = "'use strict';\n(() => {\n" + dataScript + lanesScript + storyScript + drawScript + viewScript + eventsScript + thenScript + messagesScript + panelsScript + mainScript + "})();\n"
