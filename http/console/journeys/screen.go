// Package journeys is the console's journey editor. It shows each journey with its counts and history, and
// lets administrators change a draft of it, try the draft and publish it.
//
// An edit is a form that is sent to the diagram's URL:
//
//	editDraft     loads the stored draft (draft.go), and checks that the form was made from it
//	edit.apply    changes the journey with a draft.Editor, and commits it as one step
//	saveDraft     stores the draft under If-Match
//	showEditor    draws the result after a redirect, with a side panel for the selected node
//
// The other tabs of a journey load it with loadView (view.go): yaml.go edits it as text, try*.go and
// stored_tests.go run it in the sandbox, review.go and publish.go publish it, and traffic*.go and history.go show
// its counts and versions. import.go turns a file into drafts, and state.go changes a journey without one.
//
// Every page works without a script. canvas.js and editor.js send the same requests without leaving the page.
package journeys

import (
	"embed"
	"io"
	"io/fs"
	"sync"

	"sojourn/actors/diagram"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/http/journeytest"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

//go:embed *.html *.css *.js
var files embed.FS

// The paths of the screen's pages.
const (
	listPath     = "/journeys"
	createPath   = "/journeys/new"
	deletePath   = "/journeys/delete"
	diagramPath  = "/journeys/view"
	scriptPath   = "/journeys/script"
	discardPath  = "/journeys/discard"
	outlinePath  = "/journeys/nodes"
	loginsPath   = "/journeys/logins"
	historyPath  = "/journeys/history"
	rollbackPath = "/journeys/rollback"
)

// screen holds what all requests share.
type screen struct {
	types         *node.Registry
	random        io.Reader
	drafts        *draftDecoder
	listedDrafts  *draftSummaries
	sandbox       *journeytest.Runner
	loadLanguages func() (*language.Languages, error)
}

// Screen returns the Journeys tab. random is the source of IDs, and must be safe for concurrent use. sandbox
// runs test logins.
func Screen(random io.Reader, sandbox *journeytest.Runner) ui.Screen {
	s := screen{types: nodes.Builtin(), random: random, drafts: new(draftDecoder), listedDrafts: new(draftSummaries), sandbox: sandbox, loadLanguages: sync.OnceValues(language.Load)}
	return ui.Screen{
		Tab: "Journeys", Files: []fs.FS{files, diagram.Styles(), logins.Files()},
		Routes: []ui.Route{
			{Path: listPath, Get: s.showList, Role: realm.Administrator},
			{Path: createPath, Get: s.createJourney, Post: s.createJourney, Role: realm.Administrator},
			{Path: importPath, Get: s.importJourneys, Post: s.importJourneys, Role: realm.Administrator, MaxBodyBytes: tree.MaxFileSize},
			{Path: enablePath, Get: enableJourney, Post: enableJourney, Role: realm.Administrator},
			{Path: disablePath, Get: disableJourney, Post: disableJourney, Role: realm.Administrator},
			{Path: makeDefaultPath, Get: makeDefault, Post: makeDefault, Role: realm.Administrator},
			{Path: deletePath, Get: s.deleteJourney, Post: s.deleteJourney, Role: realm.Administrator},
			{Path: diagramPath, Get: s.showDiagram, Post: s.editDraft, Role: realm.Administrator},
			{Path: scriptPath, Get: s.editScript, Post: s.editScript, Role: realm.Administrator, MaxBodyBytes: 3 * realm.MaxDocumentBytes},
			{Path: discardPath, Get: s.discardDraft, Post: s.discardDraft, Role: realm.Administrator},
			{Path: outlinePath, Get: s.showOutline, Role: realm.Administrator},
			{Path: yamlPath, Get: s.showYAML, Post: s.applyYAML, Role: realm.Administrator, MaxBodyBytes: 3 * realm.MaxDocumentBytes},
			{Path: downloadPath, Get: s.downloadJourney, Role: realm.Administrator},
			{Path: loginsPath, Get: s.showEdgeLogins, Role: realm.Administrator, ShowsUsers: true},
			{Path: tryPath, Get: s.tryJourney, Post: s.tryJourney, Role: realm.Administrator},
			{Path: testsPath, Get: s.editTests, Post: s.editTests, Role: realm.Administrator, MaxBodyBytes: realm.MaxDocumentBytes},
			{Path: testsDownloadPath, Get: s.downloadTests, Role: realm.Administrator},
			{Path: publishPath, Get: s.showReview, Post: s.publishDraft, Role: realm.Administrator},
			{Path: rebasePath, Post: s.rebaseDraft, Role: realm.Administrator},
			{Path: historyPath, Get: s.showHistory, Role: realm.Administrator},
			{Path: rollbackPath, Get: s.rollBack, Post: s.rollBack, Role: realm.Administrator},
		},
	}
}
