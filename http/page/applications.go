package page

import (
	"maps"
	"net/url"
	"slices"

	"sojourn/http/wire"
)

// fieldApplication names the application from which somebody takes back what it has.
const fieldApplication = "application"

// applications are those that a user lets have something.
func (p *Pages) applications(v *view, who wire.SessionInfo) (rows []row, ok bool) {
	if v.r.Settings.Provider == nil {
		return nil, true
	}
	var page struct {
		Result []wire.Application `json:"result"`
	}
	ok = p.known(v, who, "/oauth2/applications", url.Values{"_queryFilter": {"true"}}, &page)
	for _, a := range page.Result {
		has := row{What: a.Name, Do: step{Text: v.Say.TakeBack, Post: true, Fields: map[string]string{fieldApplication: a.ID}}}
		for _, scope := range slices.Sorted(maps.Keys(a.Scopes)) {
			if text := v.scope(scope); text != "" {
				has.Facts = append(has.Facts, fact{Text: text})
			}
		}
		has.Facts = append(has.Facts, fact{v.Say.Since, a.Given})
		rows = append(rows, has)
	}
	return rows, ok
}
