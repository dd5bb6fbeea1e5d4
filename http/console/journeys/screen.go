// Package journeys shows a realm's journeys in the console: their list, and each journey as a diagram
// or as a list of nodes, and its history.
package journeys

import (
	"embed"
	"io/fs"

	"sojourn/actors/diagram"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

//go:embed *.html *.css *.js
var files embed.FS

// The paths of the screen's pages.
const (
	listPath     = "/journeys"
	diagramPath  = "/journeys/view"
	outlinePath  = "/journeys/nodes"
	loginsPath   = "/journeys/logins"
	historyPath  = "/journeys/history"
	rollbackPath = "/journeys/rollback"
)

// screen holds what all requests share.
type screen struct{ types *node.Registry }

// Screen returns the Journeys tab.
func Screen() ui.Screen {
	s := screen{types: nodes.Builtin()}
	return ui.Screen{
		Tab: "Journeys", Files: []fs.FS{files, diagram.Styles(), logins.Files()},
		Routes: []ui.Route{
			{Path: listPath, Get: showList, Role: realm.Administrator},
			{Path: diagramPath, Get: s.showDiagram, Role: realm.Administrator},
			{Path: outlinePath, Get: s.showOutline, Role: realm.Administrator},
			{Path: loginsPath, Get: s.showEdgeLogins, Role: realm.Administrator, ShowsUsers: true},
			{Path: historyPath, Get: s.showHistory, Role: realm.Administrator},
			{Path: rollbackPath, Get: s.rollBack, Post: s.rollBack, Role: realm.Administrator},
		},
	}
}
