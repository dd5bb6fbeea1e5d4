package clientstatus

import (
	"cmp"
	"slices"
	"time"
)

const (
	// Days is the number of days for which logins are counted.
	Days = 14
	// MaxErrors limits the distinct errors that are retained for a client.
	MaxErrors = 8
)

// Activity describes the recent requests of one OAuth client.
type Activity struct {
	// Logins counts the grants that were issued on each day in UTC, ending with today. Refreshes do
	// not count.
	Logins [Days]int `json:"logins"`
	// LastSuccess is the time of the last successful token or introspection request.
	LastSuccess time.Time `json:"lastSuccess,omitzero"`
	// LastOldSecret and LastCurrentSecret are the times at which the client last used each of its
	// secrets. They are recorded only while both are valid.
	LastOldSecret     time.Time `json:"lastOldSecret,omitzero"`
	LastCurrentSecret time.Time `json:"lastCurrentSecret,omitzero"`
	// Errors lists the latest refusals, newest first.
	Errors []Error `json:"errors,omitempty"`
}

// A Refusal describes why a request was refused. Anyone can send a request in a client's name, so
// its text must not be trusted.
type Refusal struct {
	// Endpoint is the endpoint's path relative to the issuer, such as "authorize".
	Endpoint  string `json:"endpoint"`
	GrantType string `json:"grantType,omitempty"`
	// Code is the OAuth error code, such as "invalid_client".
	Code   string `json:"code"`
	Reason string `json:"reason"`
	// RedirectURI is the redirect URI or post-logout redirect URI that is not registered, if that
	// is the reason. A long URI is cut off with "…".
	RedirectURI string `json:"redirectUri,omitempty"`
}

// IsLogout reports whether the request was sent to the logout endpoint.
func (r Refusal) IsLogout() bool { return r.Endpoint == "connect/endSession" }

// Error counts the requests that were refused in the same way.
type Error struct {
	Refusal
	Count int       `json:"count"`
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
	// Resolved is true if RedirectURI has since been registered.
	Resolved bool `json:"resolved,omitempty"`
}

// TotalLogins returns the number of logins on all days.
func (a Activity) TotalLogins() (total int) {
	for _, n := range a.Logins {
		total += n
	}
	return total
}

// Add merges the activity that another member has recorded into a.
func (a *Activity) Add(other Activity) {
	for day, n := range other.Logins {
		a.Logins[day] += n
	}
	a.LastSuccess = latest(a.LastSuccess, other.LastSuccess)
	a.LastOldSecret = latest(a.LastOldSecret, other.LastOldSecret)
	a.LastCurrentSecret = latest(a.LastCurrentSecret, other.LastCurrentSecret)
	for _, e := range other.Errors {
		a.Errors = addError(a.Errors, e)
	}
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// addError adds e to a list that is sorted newest first, and keeps the list within MaxErrors.
func addError(list []Error, e Error) []Error {
	if i := slices.IndexFunc(list, func(known Error) bool { return known.Refusal == e.Refusal }); i >= 0 {
		known := &list[i]
		known.Count, known.Last = known.Count+e.Count, latest(known.Last, e.Last)
		if e.First.Before(known.First) {
			known.First = e.First
		}
	} else {
		list = slices.Insert(list, 0, e)
	}
	slices.SortStableFunc(list, func(a, b Error) int { return b.Last.Compare(a.Last) })
	if len(list) > MaxErrors {
		i := chooseErrorToDrop(list)
		list = slices.Delete(list, i, i+1)
	}
	return list
}

// chooseErrorToDrop returns the index of the error to remove from a full list. Among the errors with
// the most common error code, it picks the least frequent one, and the oldest in a tie. A flood of
// invented redirect URIs therefore displaces neither other kinds of error nor a URI that is refused
// again and again. The newest error stays.
func chooseErrorToDrop(list []Error) int {
	perCode := map[string]int{}
	for _, e := range list {
		perCode[e.Code]++
	}
	drop := 1
	for i := 2; i < len(list); i++ {
		if cmp.Or(perCode[list[i].Code]-perCode[list[drop].Code], list[drop].Count-list[i].Count) >= 0 {
			drop = i
		}
	}
	return drop
}
