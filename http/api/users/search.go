package users

import (
	"errors"
	"net/http"
	"slices"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// paramSearch is the query parameter with the start of a name or an email address.
const paramSearch = "search"

// searchUsers responds with one page of the users who have a name or an email address that starts with
// the text in the request.
func (c Config) searchUsers(r *api.Request) error {
	role, err := r.AuthorizeOnUser(session.Principal{Realm: r.Realm}, realm.Reader)
	if err != nil {
		return err
	}
	text := r.Query.Get(paramSearch)
	switch {
	case r.Query.Get("_queryFilter") != "":
		return api.BadRequest("Send either search or _queryFilter, not both")
	case len(text) > identity.MaxNameBytes:
		return api.BadRequest("The search text is too long: use at most 255 bytes")
	}
	size, after, err := api.ParsePaging(r, maxUserPageSize)
	if err != nil {
		return err
	}
	selects, _, err := parseSelection(r)
	if err != nil {
		return err
	}
	var page identity.SearchPage
	if identity.SearchKey(text) != "" { // mere punctuation would be the start of every name
		page, err = c.Service.FindIdentities(r.Context(), r.Realm, text, string(after), size)
	}
	if errors.Is(err, identity.ErrSearchUnsupported) {
		return api.Error{Status: http.StatusConflict, Message: `There are too many users to search by name with this member's memory: use _queryFilter with "username sw" or "mail eq"`}
	}
	if err != nil {
		return err
	}
	page.Users = slices.DeleteFunc(page.Users, func(user identity.Identity) bool { return !selects(user) })
	return writeUserPage(r, page.Users, role, api.PageCookie([]byte(page.Next)))
}
