// Package clientstatus describes how OAuth clients are doing: a summary of each client's settings,
// its logins per day and its latest refused requests.
//
// Each member records its own requests in its own Recorder, so that a request causes no
// replicated write. A query merges the reports of all members.
package clientstatus

import "time"

// Page is one page of a realm's OAuth clients, sorted by display name.
type Page struct {
	Clients []Status `json:"result"`
	// Total is the number of clients that match the query, on all pages.
	Total int `json:"totalPagedResults"`
	// Next is the cursor of the following page, or empty on the last page.
	Next string `json:"pagedResultsCookie,omitempty"`
	Coverage
}

// Coverage reports which time span and which cluster members the statistics of OAuth clients cover.
type Coverage struct {
	// Since is the time from which all members that responded have recorded their requests.
	Since time.Time `json:"since"`
	// MissingMembers names the members whose requests are not included, because they are down or
	// run an earlier release.
	MissingMembers []string `json:"missingMembers,omitempty"`
}

// Status is the summary of one OAuth client.
type Status struct {
	ID string `json:"id"`
	// Name is the display name, which is the client ID by default.
	Name string `json:"name"`
	// URL is the application's start page, or empty.
	URL             string   `json:"url,omitempty"`
	Logo            string   `json:"logo,omitempty"`
	Public          bool     `json:"public"`
	GrantTypes      []string `json:"grantTypes,omitempty"`
	Redirects       []string `json:"redirects,omitempty"`
	LogoutRedirects []string `json:"logoutRedirects,omitempty"`
	Groups          []string `json:"groups,omitempty"`
	Journey         string   `json:"journey,omitempty"`
	RequireMFA      bool     `json:"requireMfa"`
	// OldSecretExpiry is set while the secret from before a rotation is still accepted.
	OldSecretExpiry time.Time `json:"oldSecretExpiry,omitzero"`
	State           State     `json:"state"`
	Activity
}

// State sums up a client's settings and activity.
type State string

// The states, in order of precedence.
const (
	Disabled State = "disabled"
	// Failing means that a request has been refused since the client's last successful one.
	Failing State = "failing"
	// UsesOldSecret means that the client last authenticated with a secret that is about to expire.
	UsesOldSecret State = "oldSecret"
	Working       State = "working"
	// Unused means that the client has not had a successful request since it was created.
	Unused State = "unused"
	// Idle means that no successful request is on record, but the client is older than the records.
	Idle State = "idle"
)

// Failure returns the latest error that has occurred since the client's last successful request and
// points to a mistake in its configuration. It returns nil if there is none.
func (a Activity) Failure() *Error {
	for i, e := range a.Errors {
		if e.Last.After(a.LastSuccess) && !e.Resolved && !e.isRoutine() {
			return &a.Errors[i]
		}
	}
	return nil
}

// isRoutine reports whether the error also occurs for a client that is set up correctly: a user was
// not allowed to use the client, a device flow has waited for its user, or a refresh token had expired
// or been revoked.
func (e Error) isRoutine() bool {
	return e.Code == "access_denied" || e.Code == "slow_down" || e.Code == "expired_token" || e.Code == "invalid_grant" && e.GrantType == "refresh_token"
}

// DeriveState returns the state of an enabled client that was created at the given time.
func (s Status) DeriveState(created time.Time, coverage Coverage) State {
	switch {
	case s.Failure() != nil:
		return Failing
	case !s.OldSecretExpiry.IsZero() && s.LastOldSecret.After(s.LastCurrentSecret):
		return UsesOldSecret
	case !s.LastSuccess.IsZero():
		return Working
	case created.Before(coverage.Since) || len(coverage.MissingMembers) > 0:
		return Idle
	}
	return Unused
}
