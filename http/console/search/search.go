// Package search is the console's search for users, logins, applications, groups, journeys and settings.
package search

import (
	"embed"
	"fmt"
	"io/fs"
	"net/url"
	"slices"
	"strings"
	"time"

	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/http/console/users"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
)

//go:embed *.html *.css *.js
var files embed.FS

// Screen returns the page with the search results.
func Screen() ui.Screen {
	return ui.Screen{
		Files: []fs.FS{files, logins.Files()},
		Routes: []ui.Route{
			{Params: []string{paramText, paramTree, paramFailed, paramSince, paramUntil}, Get: showSearch, Role: realm.Reader, ShowsUsers: true},
		},
	}
}

// searchResults is the view model of the search page: the filters and the matching users and
// logins.
type searchResults struct {
	TimeRanges []timeRangeLink
	Hidden     map[string]string // other search parameters, which the time range form keeps as hidden fields
	Since      string            // start of the time range, formatted for a datetime-local input
	Until      string
	Objects    []section
	Users      []users.Summary
	Logins     logins.Table
}

// timeRangeLink is a link that repeats the search for a preset time range, such as "Last hour".
type timeRangeLink struct {
	Text, URL   string
	IsLastNight bool // this is the "Last night" link, which the script adjusts to the viewer's time zone
	Selected    bool
}

// Query parameters of the search page.
const (
	paramText   = "q"
	paramTree   = "tree"
	paramRealm  = "in" // the realm of the journey in paramTree, since journey names are unique only per realm
	paramFailed = "failed"
	paramSince  = "since"
	paramUntil  = "until"
	paramAll    = "all" // list all results instead of redirecting to a user whose name matches exactly
)

// maxSearchLogins limits the number of logins in a search result.
const maxSearchLogins = 200

// showSearch shows the logins, users and objects that match the query. If the query is only a term that is
// the name of one user and of nothing else, it redirects to that user's page. Logins are shown even if users cannot
// be searched, and the redirect works even if logins cannot be searched.
func showSearch(r *ui.Request) (err error) {
	query, term := r.Raw.HTTP.URL.Query(), strings.TrimSpace(r.Query(paramText))
	q := logbook.Query{Within: r.RealmPath(), Text: term, Tree: r.Query(paramTree), Realm: r.Query(paramRealm), Failed: r.Query(paramFailed) != "", Limit: maxSearchLogins}
	if network, err := logbook.ParseNetwork(term); err == nil {
		q.Text, q.From = "", network
	}
	if q.Since, err = parseTimeParam(r.Query(paramSince), r.Now()); err == nil {
		q.Until, err = parseTimeParam(r.Query(paramUntil), r.Now())
	}
	if err != nil {
		return ui.Invalid("", "The time range is invalid: "+err.Error())
	}
	found, loginsErr := r.Client.Logins(r.Context(), q)
	results := &searchResults{Hidden: map[string]string{}, Logins: logins.NewTable(r, found)}
	page := ui.Page{Title: searchTitle(len(found), q, term), Template: "search", Data: results}
	if q.Text != "" {
		var exactMatches int
		if results.Users, exactMatches, err = searchUsers(r, term, found); err != nil {
			page.Alert = "Users could not be searched. " + r.Explain(err).Message
		}
		unfiltered := q.Since.IsZero() && q.Until.IsZero() && q.Tree == "" && !q.Failed
		if unfiltered {
			var problems []string
			results.Objects, problems = findObjects(r, term)
			page.Alert = strings.TrimSpace(page.Alert + " " + strings.Join(problems, " "))
		}
		if len(results.Objects) > 0 {
			page.Title = "Results for “" + term + "”"
		}
		if exactMatches == 1 && unfiltered && !query.Has(paramAll) && !hasTitle(results.Objects, term) {
			return r.Redirect(r.URL("", "user", results.Users[0].Name, "realm", results.Users[0].Realm), ui.Notice{})
		}
	}
	if loginsErr != nil && len(results.Objects) == 0 {
		return loginsErr
	}
	if loginsErr != nil {
		page.Alert = strings.TrimSpace(page.Alert + " Logins could not be searched. " + r.Explain(loginsErr).Message)
	}
	results.fillTimeRanges(query, q, r.Now())
	return r.Render(page)
}

// datetimeLocalLayout is the time format of an HTML datetime-local input. Without JavaScript, such
// a time is interpreted as UTC.
const datetimeLocalLayout = "2006-01-02T15:04"

// parseTimeParam parses s as an absolute time, or as a duration such as "1h" that is subtracted
// from the current time, now. An empty string yields the zero time.
func parseTimeParam(s string, now time.Time) (time.Time, error) {
	if s == "" {
		return time.Time{}, nil
	}
	if ago, err := time.ParseDuration(s); err == nil {
		return now.Add(-ago), nil
	}
	for _, layout := range []string{time.RFC3339, datetimeLocalLayout} {
		if at, err := time.Parse(layout, s); err == nil {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is not a time such as 2026-03-01T12:00", s)
}

// fillTimeRanges fills in the time range form, and the links that repeat the search for preset
// ranges such as "Last hour".
func (s *searchResults) fillTimeRanges(query url.Values, q logbook.Query, now time.Time) {
	for _, name := range []string{paramText, paramTree, paramRealm, paramFailed, paramAll, "realm"} {
		if query.Get(name) != "" {
			s.Hidden[name] = query.Get(name)
		}
	}
	if !q.Since.IsZero() {
		s.Since = q.Since.UTC().Format(datetimeLocalLayout)
	}
	if !q.Until.IsZero() {
		s.Until = q.Until.UTC().Format(datetimeLocalLayout)
	}
	since, until := lastNight(now)
	for _, preset := range []struct {
		text, since, until string
		night              bool
	}{
		{text: "Any time"},
		{text: "Last hour", since: "1h"},
		{"Last night", since.Format(time.RFC3339), until.Format(time.RFC3339), true},
		{text: "Last 7 days", since: "168h"},
		{text: "Last 30 days", since: "720h"},
	} {
		params := url.Values{}
		for name, value := range s.Hidden {
			params.Set(name, value)
		}
		if preset.since != "" {
			params.Set(paramSince, preset.since)
		}
		if preset.until != "" {
			params.Set(paramUntil, preset.until)
		}
		s.TimeRanges = append(s.TimeRanges, timeRangeLink{preset.text, "?" + params.Encode(), preset.night, query.Get(paramSince) == preset.since && query.Get(paramUntil) == preset.until})
	}
}

// Hours of the day at which the "Last night" range starts and ends.
const (
	nightStartHour = 18
	nightEndHour   = 8
)

// lastNight returns the start and end of the most recent night (18:00 to 08:00 UTC), which may
// still be in progress at the given time.
func lastNight(now time.Time) (since, until time.Time) {
	now = now.UTC()
	since = time.Date(now.Year(), now.Month(), now.Day(), nightStartHour, 0, 0, 0, time.UTC)
	if since.After(now) {
		since = since.AddDate(0, 0, -1)
	}
	return since, since.Add((24 - nightStartHour + nightEndHour) * time.Hour)
}

// searchTitle returns the heading of a search that found total logins, such as "3 failed logins
// with journey Login".
func searchTitle(total int, q logbook.Query, term string) string {
	noun := "login"
	if q.Failed {
		noun = "failed login"
	}
	var count string
	switch total {
	case 0:
		count = "No " + noun + "s"
	case 1:
		count = "One " + noun
	case maxSearchLogins:
		count = fmt.Sprintf("The latest %d %ss", total, noun)
	default:
		count = fmt.Sprintf("%d %ss", total, noun)
	}
	if q.Tree != "" {
		count += " with journey " + q.Tree
	}
	if q.Realm != "" {
		count += " in " + q.Realm
	}
	switch {
	case q.From.IsValid():
		count += " from " + term
	case term != "":
		count += " for “" + term + "”"
	}
	return count
}

// searchUsers returns the users of the selected realm that match the search term. Exact username
// matches come first, and exactMatches is their number. Exact matches are also looked up in each
// realm where one of the given logins used that name.
func searchUsers(r *ui.Request, term string, found []logbook.Login) (matches []users.Summary, exactMatches int, err error) {
	realms := []string{r.RealmPath()}
	for _, login := range found {
		if strings.EqualFold(login.User, term) && !slices.Contains(realms, login.Realm) {
			realms = append(realms, login.Realm)
		}
	}
	for _, realmPath := range realms {
		if user, err := r.Client.User(r.Context(), realmPath, term); err == nil {
			matches = append(matches, users.Summary{User: user})
		}
	}
	exactMatches = len(matches)
	similar, err := users.Find(r, term)
	for _, user := range similar {
		if !slices.ContainsFunc(matches, func(other users.Summary) bool { return other.Name == user.Name && other.Realm == user.Realm }) {
			matches = append(matches, user)
		}
	}
	return matches, exactMatches, err
}
