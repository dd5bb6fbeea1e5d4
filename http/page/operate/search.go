package operate

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"sojourn/http/logbook"
	"sojourn/internal/realm"
)

// searchResults is the view model of the search page: the filters and the matching users and
// logins.
type searchResults struct {
	TimeRanges []timeRangeLink
	Hidden     map[string]string // other search parameters, which the time range form keeps as hidden fields
	Since      string            // start of the time range, formatted for a datetime-local input
	Until      string
	Users      []userDetails
	Logins     []logbook.Login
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

// isSearchQuery reports whether query contains a search term or filter.
func isSearchQuery(query url.Values) bool {
	return slices.ContainsFunc([]string{paramText, paramTree, paramFailed, paramSince, paramUntil}, func(name string) bool {
		return strings.TrimSpace(query.Get(name)) != ""
	})
}

// Limits on the number of search results.
const (
	maxSearchLogins = 200
	maxSearchUsers  = 20
)

// showSearch fills v with the logins and users that match query, and returns the HTTP status. If
// the query is only a term that is exactly one user's name, it redirects to that user's page.
func (v *view) showSearch(query url.Values) int {
	term := strings.TrimSpace(query.Get(paramText))
	q := logbook.Query{Text: term, Tree: query.Get(paramTree), Realm: query.Get(paramRealm), Failed: query.Get(paramFailed) != "", Limit: maxSearchLogins}
	isNetwork := false
	if network, err := logbook.ParseNetwork(term); err == nil {
		q.Text, q.From, isNetwork = "", network, true
	}
	s := &searchResults{Hidden: map[string]string{}}
	v.Template, v.Search = "search", s
	var err error
	if q.Since, err = parseTimeParam(query.Get(paramSince), v.r.Now); err == nil {
		q.Until, err = parseTimeParam(query.Get(paramUntil), v.r.Now)
	}
	if err != nil {
		v.Title, v.Alert = "Invalid time range", err.Error()
		return http.StatusBadRequest
	}
	s.Logins = fetchList[logbook.Login](v.viewer, realmPath(v.HomeRealm(), "realm-config/sojourn/logins"), q.Values())
	unavailable := v.IsIncomplete()
	if term != "" && !isNetwork {
		var exactMatches int
		s.Users, exactMatches = v.searchUsers(term, s.Logins)
		unfiltered := q.Since.IsZero() && q.Until.IsZero() && q.Tree == "" && !q.Failed
		if exactMatches == 1 && unfiltered && !query.Has(paramAll) {
			return v.redirect(s.Users[0].URL())
		}
	}
	if unavailable {
		return v.showLoginsUnavailable()
	}
	s.fillTimeRanges(query, q, v.r.Now)
	v.Title = searchTitle(len(s.Logins), q, term)
	return http.StatusOK
}

// showLoginsUnavailable fills v with a notice that the login history cannot be loaded, instead of
// an empty result, and returns status 503.
func (v *view) showLoginsUnavailable() int {
	v.Template, v.Title, v.Subtitle = "notice", "Logins cannot be loaded right now.", "Try again in a moment."
	return http.StatusServiceUnavailable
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
	for _, name := range []string{paramText, paramTree, paramRealm, paramFailed, paramAll} {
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

// searchUsers returns the users of the viewer's realm whose username, full name or email address
// contains the search term. Exact username matches come first, and exactMatches is their number.
// Exact matches are also looked up in each realm where one of the given logins used that name.
func (v *view) searchUsers(term string, logins []logbook.Login) (users []userDetails, exactMatches int) {
	realms := []realm.Name{v.HomeRealm()}
	for _, l := range logins {
		if realmName := realm.Name(l.Realm); strings.EqualFold(l.User, term) && !slices.Contains(realms, realmName) {
			realms = append(realms, realmName)
		}
	}
	for _, realmName := range realms {
		if user, status := v.fetchUser(realmName, term); status == http.StatusOK {
			users = append(users, user)
		}
	}
	exactMatches = len(users)
	for _, user := range v.findSimilarUsers(v.HomeRealm(), term, exactMatches > 0) {
		if !slices.ContainsFunc(users, func(other userDetails) bool { return other.Name == user.Name && other.Realm == user.Realm }) {
			users = append(users, user)
		}
	}
	return users, exactMatches
}

// findSimilarUsers returns up to maxSearchUsers users of a realm whose username, full name or email
// address contains term. That query reads all users. If term is a known username or email address, it
// therefore returns only what the indexes hold: users with that address, or whose name starts with term.
func (v *view) findSimilarUsers(realmName realm.Name, term string, isUsername bool) []userDetails {
	quoted := `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(term) + `"`
	find := func(comparisons ...string) []userDetails {
		filter := strings.Join(comparisons, " "+quoted+" or ") + " " + quoted
		query := url.Values{"_queryFilter": {filter}, "_pageSize": {fmt.Sprint(maxSearchUsers)}}
		return fetchList[userDetails](v.viewer, realmPath(realmName, "users"), query)
	}
	if isUsername {
		return find("mail eq", "username sw")
	}
	if strings.Contains(term, "@") {
		if users := find("mail eq"); len(users) > 0 {
			return users
		}
	}
	return find("username co", "cn co", "mail co")
}

// showLogin fills v with the step-by-step history of the login with the given ID, and returns the
// HTTP status.
func (v *view) showLogin(id string) int {
	found := fetchList[logbook.Login](v.viewer, realmPath(v.HomeRealm(), "realm-config/sojourn/logins"), logbook.Query{ID: id, Limit: 1}.Values())
	if v.IsIncomplete() {
		return v.showLoginsUnavailable()
	}
	if len(found) == 0 {
		v.Title = "No member has a record of this login."
		return http.StatusNotFound
	}
	l := &found[0]
	v.Template, v.Login = "login", l
	v.Title = "Somebody"
	if l.User != "" {
		v.Title = l.User
	}
	v.Title += ": " + string(l.Outcome)
	if l.Reason != "" {
		v.Title += ", " + l.Reason
	}
	return http.StatusOK
}

// loginTable is the argument of the template that renders a table of logins.
type loginTable struct {
	View      *view
	ShowUsers bool // show the user column, because the logins belong to different users
	Logins    []logbook.Login
}

// LoginTable returns the template data for a table of logins with a user column. UserLoginTable
// does the same without the column, for the logins of one user.
func (v *view) LoginTable(logins []logbook.Login) loginTable { return loginTable{v, true, logins} }

func (v *view) UserLoginTable(logins []logbook.Login) loginTable { return loginTable{v, false, logins} }
