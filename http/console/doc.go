// Package console is the admin console at /am/operate, in which administrators run a realm and
// support staff help users. This package lists the screens. Each screen is a separate package,
// built with the toolkit in package ui.
//
// # Design rules
//
// The console contains no business logic. A screen calls the REST API with the viewer's credentials,
// through the same client as the command line, so it can show and do only what the viewer's role
// allows. Tasks that take several API calls are in the packages under http/manage, which the
// commands use too.
//
// Any member can serve any request: the console stores nothing between requests. Pages are rendered
// on the server and work without JavaScript.
//
// Automatic refreshes do not reset the session's idle time. An unattended screen is signed out like
// any other browser, and displays a notice.
package console
