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

// search is what was looked for, and what was found.
type search struct {
	Spans  []span
	Hidden map[string]string // what the form for times has beside them
	Since  string            // as the field has it
	Until  string
	People []person
	Logins []logbook.Login
}

// span is a stretch of time that one click chooses.
type span struct {
	Text, URL string
	Night     bool // the script makes it that of the reader's clock
	Chosen    bool
}

// What an address may say of a search.
const (
	paramText   = "q"
	paramTree   = "tree"
	paramRealm  = "in" // of the tree: each realm may have one of that name
	paramFailed = "failed"
	paramSince  = "since"
	paramUntil  = "until"
	paramAll    = "all" // also what a name alone does not lead to
)

// wanted reports whether an address asks for a search.
func wanted(query url.Values) bool {
	return slices.ContainsFunc([]string{paramText, paramTree, paramFailed, paramSince, paramUntil}, func(name string) bool {
		return strings.TrimSpace(query.Get(name)) != ""
	})
}

// Bounds of what a search shows.
const (
	mostLogins = 200
	mostPeople = 20
)

// search finds logins and people. The name of a user leads to that one.
func (v *view) search(query url.Values) int {
	text := strings.TrimSpace(query.Get(paramText))
	q := logbook.Query{Text: text, Tree: query.Get(paramTree), Realm: query.Get(paramRealm), Failed: query.Get(paramFailed) != "", Limit: mostLogins}
	address := false
	if network, err := logbook.ParseNetwork(text); err == nil {
		q.Text, q.From, address = "", network, true
	}
	s := &search{Hidden: map[string]string{}}
	v.Main, v.Search = "search", s
	var err error
	if q.Since, err = readTime(query.Get(paramSince), v.r.Now); err == nil {
		q.Until, err = readTime(query.Get(paramUntil), v.r.Now)
	}
	if err != nil {
		v.Title, v.Alert = "Invalid time range", err.Error()
		return http.StatusBadRequest
	}
	s.Logins = list[logbook.Login](v.visitor, within(v.Home(), "realm-config/sojourn/logins"), q.Values())
	untold := v.Silent()
	if text != "" && !address {
		var called int
		s.People, called = v.people(text, s.Logins)
		plain := q.Since.IsZero() && q.Until.IsZero() && q.Tree == "" && !q.Failed
		if called == 1 && plain && !query.Has(paramAll) {
			return v.redirect(s.People[0].URL())
		}
	}
	if untold {
		return v.untold()
	}
	s.times(query, q, v.r.Now)
	v.Title = found(len(s.Logins), q, text)
	return http.StatusOK
}

// untold says that there may be what was looked for.
func (v *view) untold() int {
	v.Main, v.Title, v.Sub = "notice", "Logins cannot be loaded right now.", "Try again in a moment."
	return http.StatusServiceUnavailable
}

// fieldTime is how browsers send a time that somebody has chosen: without script it is meant in UTC.
const fieldTime = "2006-01-02T15:04"

// readTime reads a time, or how long ago that was.
func readTime(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if ago, err := time.ParseDuration(text); err == nil {
		return now.Add(-ago), nil
	}
	for _, form := range []string{time.RFC3339, fieldTime} {
		if at, err := time.Parse(form, text); err == nil {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is not a time such as 2026-03-01T12:00", text)
}

// times offers stretches of time for the same search.
func (s *search) times(query url.Values, q logbook.Query, now time.Time) {
	for _, name := range []string{paramText, paramTree, paramRealm, paramFailed, paramAll} {
		if query.Get(name) != "" {
			s.Hidden[name] = query.Get(name)
		}
	}
	if !q.Since.IsZero() {
		s.Since = q.Since.UTC().Format(fieldTime)
	}
	if !q.Until.IsZero() {
		s.Until = q.Until.UTC().Format(fieldTime)
	}
	since, until := lastNight(now)
	for _, one := range []struct {
		text, since, until string
		night              bool
	}{
		{text: "Any time"},
		{text: "Last hour", since: "1h"},
		{"Last night", since.Format(time.RFC3339), until.Format(time.RFC3339), true},
		{text: "Last 7 days", since: "168h"},
		{text: "Last 30 days", since: "720h"},
	} {
		to := url.Values{}
		for name, value := range s.Hidden {
			to.Set(name, value)
		}
		if one.since != "" {
			to.Set(paramSince, one.since)
		}
		if one.until != "" {
			to.Set(paramUntil, one.until)
		}
		s.Spans = append(s.Spans, span{one.text, "?" + to.Encode(), one.night, query.Get(paramSince) == one.since && query.Get(paramUntil) == one.until})
	}
}

// The night begins in the evening and ends in the morning.
const (
	evening = 18
	morning = 8
)

// lastNight is the latest that has begun.
func lastNight(now time.Time) (since, until time.Time) {
	now = now.UTC()
	since = time.Date(now.Year(), now.Month(), now.Day(), evening, 0, 0, 0, time.UTC)
	if since.After(now) {
		since = since.AddDate(0, 0, -1)
	}
	return since, since.Add((24 - evening + morning) * time.Hour)
}

// found says how many logins there are.
func found(n int, q logbook.Query, text string) string {
	what := "login"
	if q.Failed {
		what = "failed login"
	}
	var count string
	switch n {
	case 0:
		count = "No " + what + "s"
	case 1:
		count = "One " + what
	case mostLogins:
		count = fmt.Sprintf("The latest %d %ss", n, what)
	default:
		count = fmt.Sprintf("%d %ss", n, what)
	}
	if q.Tree != "" {
		count += " with journey " + q.Tree
	}
	if q.Realm != "" {
		count += " in " + q.Realm
	}
	switch {
	case q.From.IsValid():
		count += " from " + text
	case text != "":
		count += " for “" + text + "”"
	}
	return count
}

// people are the users whose name, full name or mail address has a text in it. Those who are called so
// come first, from all realms where somebody has logged in by that name: called says how many.
func (v *view) people(text string, seen []logbook.Login) (all []person, called int) {
	realms := []realm.Name{v.Home()}
	for _, l := range seen {
		if in := realm.Name(l.Realm); strings.EqualFold(l.User, text) && !slices.Contains(realms, in) {
			realms = append(realms, in)
		}
	}
	for _, in := range realms {
		if one, status := v.user(in, text); status == http.StatusOK {
			all = append(all, one)
		}
	}
	called = len(all)
	for _, one := range v.similar(v.Home(), text) {
		if !slices.ContainsFunc(all, func(other person) bool { return other.Name == one.Name && other.Realm == one.Realm }) {
			all = append(all, one)
		}
	}
	return all, called
}

func (v *view) similar(in realm.Name, text string) []person {
	quoted := `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text) + `"`
	parts := []string{}
	for _, name := range []string{"username", "cn", "mail"} {
		parts = append(parts, name+" co "+quoted)
	}
	query := url.Values{"_queryFilter": {strings.Join(parts, " or ")}, "_pageSize": {fmt.Sprint(mostPeople)}}
	return list[person](v.visitor, within(in, "users"), query)
}

// login shows one login, step by step.
func (v *view) login(id string) int {
	found := list[logbook.Login](v.visitor, within(v.Home(), "realm-config/sojourn/logins"), logbook.Query{ID: id, Limit: 1}.Values())
	if v.Silent() {
		return v.untold()
	}
	if len(found) == 0 {
		v.Title = "No member has a record of this login."
		return http.StatusNotFound
	}
	l := &found[0]
	v.Main, v.Login = "login", l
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

// logins are what a table shows of them.
type logins struct {
	View   *view
	Names  bool // they are of several users
	Logins []logbook.Login
}

// Listed are logins of anybody, ListedOf those of one user.
func (v *view) Listed(all []logbook.Login) logins   { return logins{v, true, all} }
func (v *view) ListedOf(all []logbook.Login) logins { return logins{v, false, all} }
