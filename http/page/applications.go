package page

import (
	"maps"
	"net/url"
	"slices"

	"sojourn/http/wire"
)

// fieldApplication is the form field that identifies the OAuth client whose access the user
// revokes.
const fieldApplication = "application"

// applicationRows returns the account page's rows for the OAuth clients to which the user has
// granted access. If ok is false, an error page or a redirect has already been written.
func (p *Pages) applicationRows(v *view, user wire.SessionInfo) (rows []row, ok bool) {
	if v.r.Settings.Provider == nil {
		return nil, true
	}
	var page struct {
		Result []wire.Application `json:"result"`
	}
	ok = p.getUserResource(v, user, "/oauth2/applications", url.Values{"_queryFilter": {"true"}}, &page)
	for _, app := range page.Result {
		appRow := row{Label: app.Name, Action: action{Text: v.Locale.RevokeAccess, Post: true, Fields: map[string]string{fieldApplication: app.ID}}}
		for _, scope := range slices.Sorted(maps.Keys(app.Scopes)) {
			if description := v.scopeDescription(scope); description != "" {
				appRow.Details = append(appRow.Details, rowDetail{Text: description})
			}
		}
		appRow.Details = append(appRow.Details, rowDetail{v.Locale.Since, app.Given})
		rows = append(rows, appRow)
	}
	return rows, ok
}
