// Package users is the console's screen for users: the list, a user's page with the help desk's
// actions, the forms that change a user, and the import of a file.
package users

import (
	"embed"
	"io"
	"io/fs"

	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

//go:embed *.html *.css *.js
var files embed.FS

// screen holds what the routes need in addition to the request.
type screen struct {
	random io.Reader
}

// Screen returns the user pages. random is the source of temporary passwords.
func Screen(random io.Reader) ui.Screen {
	s := screen{random}
	form := func(path string, handle func(*ui.Request) error) ui.Route {
		return ui.Route{Path: path, Get: handle, Post: handle, Role: realm.Administrator}
	}
	importStep := func(path string, handle func(*ui.Request) error, maxBytes int64) ui.Route {
		return ui.Route{Path: path, Get: showUpload, Post: handle, Role: realm.Administrator, MaxBodyBytes: maxBytes}
	}
	return ui.Screen{
		Tab: "Users", Files: []fs.FS{files, logins.Files()},
		Routes: []ui.Route{
			{Path: "/users", Get: listUsers, Role: realm.Reader},
			{Params: []string{"user"}, Get: showUser, Post: s.runAction, Role: realm.Reader, ShowsUsers: true},
			form("/users/add", s.addUser),
			form("/users/invite", inviteNewUser),
			form("/users/invite-all", inviteAll),
			{Path: "/users/selected", Get: returnToList, Post: runBulkAction, Role: realm.Administrator},
			form("/users/edit", withUser(editProfile)),
			form("/users/rename", withUser(renameUser)),
			form("/users/role", withUser(changeRole)),
			form("/users/groups", withUser(changeGroups)),
			form("/users/disable", withUser(disableUser)),
			form("/users/delete", withUser(deleteUser)),
			importStep("/users/import", uploadFile, maxUploadBytes),
			importStep("/users/import/preview", confirmImport, maxStateBytes),
			importStep("/users/import/run", continueImport, maxStateBytes),
		},
	}
}
