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
// q.Search, even if the server cannot search by name. An empty text finds all users.
func Find(ctx context.Context, c *client.Client, realmPath string, q client.UserQuery) (page Page, err error) {
	page.Users, page.Next, err = c.UsersPage(ctx, realmPath, q)
	if page.Limited = q.Search != "" && client.IsStatus(err, http.StatusConflict); page.Limited {
		q.NamePrefix = q.Search
		q.Emails = []string{q.Search}
		q.Search = ""
		page.Users, page.Next, err = c.UsersPage(ctx, realmPath, q)
	}
	return page, err
}
