package oauth2

import (
	"encoding/json"
	"fmt"

	"sojourn/http/api"
	"sojourn/http/clientstatus"
	"sojourn/internal/realm"
)

// Errors for a user who is in none of the client's allowed groups. They do not name the groups.
var (
	errUserNotAllowed  = newOAuthError("access_denied", "The user is not in a group that may use this application")
	errGrantNotAllowed = newOAuthError(errInvalidGrant.code, errUserNotAllowed.description)
)

// recordDenial records that a user was refused a code or token because of the groups of client c.
func (s *Server) recordDenial(r *api.Request, c *realm.Client, username string) {
	s.recordRefusal(r, c, clientstatus.Refusal{Code: errUserNotAllowed.code, Reason: errUserNotAllowed.description})
	if s.config.OnAccessDenied != nil {
		s.config.OnAccessDenied(r, c.ID, username, c.AllowedGroups.Refusal())
	}
}

// denyAccess shows the user a page that says that the client is restricted to other users. With
// prompt=none, which forbids pages, it returns the error for the client instead.
func (f *authorizeFlow) denyAccess(username string) error {
	f.recordDenial(f.r, f.client, username)
	if f.validated.promptNone {
		return errUserNotAllowed
	}
	f.config.Pages.ShowAccessDenied(f.r, f.client, username, f.resubmitParams())
	return nil
}

// limitGroupsClaim reduces the groups claim to the groups that client c is allowed to receive, even
// if a script has set that claim.
func limitGroupsClaim(claims map[string]json.RawMessage, c *realm.Client) (err error) {
	raw, found := claims["groups"]
	if !found || len(c.ClaimGroups) == 0 {
		return nil
	}
	var groups []string
	if json.Unmarshal(raw, &groups) != nil {
		return fmt.Errorf("build claims: client %s has claimGroups, but a script set groups to something other than a list of names", c.ID)
	}
	claims["groups"], err = json.Marshal(c.ClaimGroups.Filter(groups))
	return err
}
