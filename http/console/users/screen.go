// Package users is the console's screen for users: whether a user can sign in and why not, and the
// help desk's actions.
package users

import (
	"embed"
	"io"
	"io/fs"

	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

//go:embed *.html
var files embed.FS

// Screen returns the user pages. random is the source of temporary passwords.
func Screen(random io.Reader) ui.Screen {
	return ui.Screen{
		Files: []fs.FS{files, logins.Files()},
		Routes: []ui.Route{
			{Params: []string{"user"}, Get: showUser, Post: helpDesk{random}.runAction, Role: realm.Reader, ShowsUsers: true},
		},
	}
}
