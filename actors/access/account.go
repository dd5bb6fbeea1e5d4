package access

import (
	"github.com/google/uuid"

	"sojourn/actors/account"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// checkAccount returns Allowed if the account is active and still owns the session or grant.
func (req *Request) checkAccount(user *identity.Identity) Outcome {
	switch {
	case user.Name == "" && (req.Settings.ProfileRequired || req.sessionHadAccount()),
		user.Disabled(req.Settings.Lockout),
		req.Rule.RefusesLocked && account.IsBlocked(*user, req.Now):
		return Inactive
	case req.Session == nil:
		if IsGrantRevoked(req.Grant, user, SubjectID(req.Grant.Realm, req.Grant.Username, user)) {
			return Revoked
		}
	case account.IsSessionRevoked(*user, req.Session.Properties):
		if account.ReplacedSince(*user, *req.Session) {
			return Replaced
		}
		return Revoked
	}
	return Allowed
}

// sessionHadAccount reports whether the request's session was created for a stored account.
func (req *Request) sessionHadAccount() bool {
	return req.Session != nil && (req.Session.Properties[session.PropertyAccount] != "" || isLDAPSession(req.Session))
}

func isLDAPSession(sess *session.Session) bool {
	return sess.Properties[session.PropertyPasswordChange] != ""
}

// IsGrantRevoked reports whether g was issued to an earlier account with the same name, or before the
// user's grants were last revoked. id is the user's SubjectID.
func IsGrantRevoked(g *grant.Grant, user *identity.Identity, id string) bool {
	return g.RevokedBy(id, user.Revocation()) || g.UserID == "" && !user.MatchesAccountRef("", g.GrantedAt)
}

// SubjectID returns the stable ID by which applications know a user, or "" if an LDAP directory hides
// it. If user is the zero value, the ID is derived from the name and cannot collide with an account's.
func SubjectID(r realm.Name, name string, user *identity.Identity) string {
	if user.Name != "" {
		return user.StableID()
	}
	return uuid.NewSHA1(uuid.NameSpaceURL, []byte("sojourn:no-profile:"+string(r.Key())+"\x00"+identity.Key(name))).String()
}
