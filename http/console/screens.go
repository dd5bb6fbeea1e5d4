package console

import (
	"io"

	"sojourn/http/console/applications"
	"sojourn/http/console/audit"
	"sojourn/http/console/branding"
	"sojourn/http/console/cluster"
	"sojourn/http/console/groups"
	"sojourn/http/console/hosts"
	"sojourn/http/console/journeys"
	"sojourn/http/console/keys"
	"sojourn/http/console/logins"
	"sojourn/http/console/overview"
	"sojourn/http/console/providers"
	"sojourn/http/console/search"
	"sojourn/http/console/settings"
	"sojourn/http/console/signin"
	"sojourn/http/console/ui"
	"sojourn/http/console/users"
	"sojourn/http/console/webhooks"
	"sojourn/http/journeytest"
)

// New returns the console's handler. random is the source of temporary passwords and IDs, and must be safe
// for concurrent use.
func New(cfg ui.Config, random io.Reader, sandbox *journeytest.Runner) (*ui.Handler, error) {
	return ui.NewHandler(cfg, Screens(random, sandbox)...)
}

// Screens returns all screens of the console, in the order of their tabs.
func Screens(random io.Reader, sandbox *journeytest.Runner) []ui.Screen {
	return []ui.Screen{
		overview.Screen(),
		users.Screen(random),
		groups.Screen(),
		hosts.DirectoryScreen(),
		applications.Screen(),
		signin.Screen(),
		journeys.Screen(random, sandbox),
		providers.Screen(),
		branding.Screen(),
		settings.Screen(),
		webhooks.Screen(),
		keys.Screen(),
		audit.Screen(),
		cluster.Screen(),
		hosts.PublicURLScreen(),
		logins.Screen(),
		search.Screen(),
	}
}
