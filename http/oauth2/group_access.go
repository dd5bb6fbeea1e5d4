package oauth2

import (
	"encoding/json"
	"fmt"
	"slices"

	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/http/clientstatus"
	"sojourn/internal/realm"
)

// Errors for a user who is in none of the client's allowed groups. They do not name the groups.
var (
	errUserNotAllowed  = newOAuthError("access_denied", "The user is not in a group that may use this application")
	errGrantNotAllowed = newOAuthError(errInvalidGrant.code, errUserNotAllowed.description)
)

// admit reports whether u's current groups allow the use of client c, and records a refusal. Every
// path that issues a code or a token for a user calls it.
func (s *Server) admit(r *api.Request, c *realm.Client, u user) bool {
	if c.AllowedGroups.Allows(u.GroupsAndDNs()) {
		return true
	}
	s.recordRefusal(r, c, clientstatus.Refusal{Code: errUserNotAllowed.code, Reason: errUserNotAllowed.description})
	if s.config.OnAccessDenied != nil {
		s.config.OnAccessDenied(r, c.ID, u.Name, c.AllowedGroups)
	}
	return false
}

// checkGrantAllowed returns an error that matches grant.ErrInvalidToken if the user of g may not use
// client c. It records no refusal, and loads the user only if the client has an access rule.
func (s *Server) checkGrantAllowed(r *api.Request, c *realm.Client, g grant.Grant) error {
	if len(c.AllowedGroups) == 0 {
		return nil
	}
	u, err := s.grantUser(r, g)
	if err == nil && !c.AllowedGroups.Allows(u.GroupsAndDNs()) {
		return grant.InvalidTokenError("the user is in none of the client's allowed groups")
	}
	return err
}

// denyAccess shows the user u a page that says that the client is restricted to other users. With
// prompt=none, which forbids pages, it returns the error for the client instead.
func (f *authorizeFlow) denyAccess(u user) error {
	if f.validated.promptNone {
		return errUserNotAllowed
	}
	f.config.Pages.ShowAccessDenied(f.r, f.client, u.Name, f.resubmitParams())
	return nil
}

// claimedGroups returns those of a user's groups that client c may receive in the groups claim. The
// result is never nil, so that it encodes as a list.
func claimedGroups(groups []string, c *realm.Client) []string {
	return slices.DeleteFunc(append([]string{}, groups...), func(group string) bool { return !c.ClaimGroups.Allows([]string{group}) })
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
	claims["groups"], err = json.Marshal(claimedGroups(groups, c))
	return err
}
