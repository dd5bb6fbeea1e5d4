package console

import (
	"io"

	"sojourn/http/console/cluster"
	"sojourn/http/console/logins"
	"sojourn/http/console/overview"
	"sojourn/http/console/search"
	"sojourn/http/console/ui"
	"sojourn/http/console/users"
)

// New returns the console's handler. random is the source of temporary passwords, and must be safe
// for concurrent use.
func New(cfg ui.Config, random io.Reader) (*ui.Handler, error) {
	return ui.NewHandler(cfg, Screens(random)...)
}

// Screens returns all screens of the console, in the order of their tabs.
func Screens(random io.Reader) []ui.Screen {
	return []ui.Screen{
		overview.Screen(),
		users.Screen(random),
		cluster.Screen(),
		logins.Screen(),
		search.Screen(),
	}
}
