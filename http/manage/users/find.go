package users

import (
	"context"
	"net/http"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// Page is one page of users.
type Page struct {
	Users []wire.User
	// Next is the cursor of the following page, or empty on the last page.
	Next string
	// Limited is true if the server cannot search by name, so that the search has found only usernames
	// and complete email addresses.
	Limited bool
}

// Find returns a page of the users who have a username, a name or an email address that starts with
// text. Empty text finds all users. A size of zero means the server's maximum.
func Find(ctx context.Context, c *client.Client, realmPath, text, cursor string, size int) (page Page, err error) {
	page.Users, page.Next, err = c.UsersPage(ctx, realmPath, client.UserQuery{Search: text, Cursor: cursor, PageSize: size})
	if page.Limited = text != "" && client.IsStatus(err, http.StatusConflict); page.Limited {
		page.Users, page.Next, err = c.UsersPage(ctx, realmPath, client.UserQuery{NamePrefix: text, Emails: []string{text}, Cursor: cursor, PageSize: size})
	}
	return page, err
}
