package client

import (
	"context"
	"net/url"
	"strings"

	"sojourn/http/wire"
)

// UserQuery selects one page of a realm's users. The zero value selects the first page of all users.
type UserQuery struct {
	// Search is the start of a username, a name or an email address. It requires release 0.4.0, and
	// excludes the other conditions. The error has status 409 if the server cannot search by name.
	Search string
	// A user matches if the username starts with NamePrefix or is one of Names, or if an email address
	// is one of Emails. Together they may have about 3 KiB.
	NamePrefix    string
	Names, Emails []string
	// Only applies in addition to the other conditions. Releases before 0.5.0 ignore it.
	Only wire.UserSelection
	// Cursor is the one that the previous page returned. PageSize zero means the server's maximum.
	Cursor   string
	PageSize int
}

// filter returns the conditions of q other than Search as a query filter.
func (q UserQuery) filter() string {
	var terms []string
	if q.NamePrefix != "" {
		terms = append(terms, "_id sw "+quoteFilterValue(q.NamePrefix))
	}
	for _, name := range q.Names {
		terms = append(terms, "_id eq "+quoteFilterValue(name))
	}
	for _, address := range q.Emails {
		terms = append(terms, "mail eq "+quoteFilterValue(address))
	}
	if len(terms) == 0 {
		return "true"
	}
	return strings.Join(terms, " or ")
}

// withAccountState is the value of the _fields parameter that adds wire.User.Account and StableID to a response.
const withAccountState = "*," + wire.FieldAccount + "," + wire.FieldStableID

// UsersPage returns one page of users with their account states, and the cursor of the next page, which
// is empty after the last.
func (c *Client) UsersPage(ctx context.Context, realm string, q UserQuery) (users []wire.User, next string, err error) {
	query := url.Values{"_fields": {withAccountState}}
	if q.Search != "" {
		query.Set("search", q.Search)
	} else {
		query.Set("_queryFilter", q.filter())
	}
	if q.Only != "" {
		query.Set(wire.ParameterOnly, string(q.Only))
	}
	return fetchPageAt[wire.User](ctx, c, request{path: realmPath(realm) + "/users", query: query, version: usersVersion}, q.Cursor, q.PageSize)
}
